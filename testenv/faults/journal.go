package main

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"

	"valkey/testenv/traffic"
)

const (
	journalPace = 20 * time.Millisecond
	twinSuffix  = ":twin"
)

// journal is a client that appends each number to a key and its twin in one transaction, and never repeats one.
type journal struct {
	*traffic.Writer
	client *redis.Client
	// sent has the time of each number, from 1 on. Read it only after stop.
	sent []time.Time
}

func startJournal(ctx context.Context, key string, client *redis.Client) *journal {
	j := &journal{client: client}
	j.Writer = traffic.StartWriter(key, journalPace, func(key, value string) error {
		j.sent = append(j.sent, time.Now())
		both := client.TxPipeline()
		both.Append(ctx, key, value)
		both.Append(ctx, key+twinSuffix, value)
		_, err := both.Exec(ctx)
		return err
	})
	return j
}

func (j *journal) stop() {
	_ = j.client.Close() // This ends a call that waits. It fails only the second time.
	j.Stop()
}

// testimony is what is known of a journal without the archive.
type testimony struct {
	key   string
	sent  []time.Time
	acked []traffic.Write
	// final is the fleet's value at the end of the trial.
	final string
}

// check returns an error unless the fleet can have committed this value and its twin as the state at end.
func (t testimony) check(value, twin string, end time.Time) error {
	if value != twin {
		return errors.New("a transaction is torn")
	}
	held := map[int]bool{}
	for text := range strings.FieldsFuncSeq(value, func(r rune) bool { return r == ',' }) {
		n, err := strconv.Atoi(text)
		switch {
		case err != nil || n < 1 || n > len(t.sent):
			return fmt.Errorf("%q was never sent", text)
		case held[n]:
			return fmt.Errorf("write %d is there twice", n)
		case t.sent[n-1].After(end):
			return fmt.Errorf("write %d was sent %v later", n, t.sent[n-1].Sub(end))
		}
		held[n] = true
	}
	for _, w := range t.acked {
		if w.At.Before(end) && !held[w.N] {
			return fmt.Errorf("write %d is missing, and was acknowledged %v earlier", w.N, end.Sub(w.At))
		}
	}
	if !strings.HasPrefix(t.final, value) {
		return errors.New("the fleet has gone on from another state")
	}
	return nil
}
