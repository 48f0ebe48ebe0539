package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"sync"
	"syscall"
	"time"

	"valkey/testenv"
	"valkey/testenv/ha"
	"valkey/testenv/traffic"
)

// pauses measures how long a client of a front port that keeps sessions waits when a strict primary's machine fails.
func pauses(ctx context.Context, o options) error {
	crash := ha.Options{DownAfter: 30 * time.Second, SentinelLines: crashAfterLine}
	return errors.Join(
		measurePause(ctx, o, "pause-kill", crash, syscall.SIGKILL),
		measurePause(ctx, o, "pause-freeze", ha.Options{DownAfter: o.downAfter}, syscall.SIGSTOP),
	)
}

// measurePause sends signal to the primary and to one sentinel, which is the group's leader in every other round. For
// SIGSTOP, down-after is subtracted from the figures.
func measurePause(ctx context.Context, o options, title string, of ha.Options, signal syscall.Signal) error {
	dir, err := os.MkdirTemp("", "valkey-ha-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir) //nolint:errcheck // a temporary folder that stays does no harm
	of.Servers, of.Sentinels = o.ours, o.ours
	of.Strict, of.Shipped = true, true
	s := &side{name: "ours", figures: map[string][]float64{}}
	if s.fleet, err = ha.Create(dir, of); err != nil {
		return err
	}
	defer s.fleet.Kill(syscall.SIGKILL, s.fleet.All()...) //nolint:errcheck // they may have ended
	err = s.fleet.Start(s.fleet.All()...)
	for n := 0; n < o.rounds && err == nil; n++ {
		err = s.pauseRound(ctx, signal, n%2 == 1)
	}
	if err != nil {
		return fmt.Errorf("%s: %w\n%s", title, err, logs(s.fleet))
	}
	report(title, []*side{s})
	return nil
}

func (s *side) pauseRound(ctx context.Context, signal syscall.Signal, withLeader bool) error {
	f := s.fleet
	old, err := s.healthy(ctx)
	if err != nil {
		return err
	}
	sentinel, known := f.Leader()
	if !known {
		return errors.New("the sentinels have no leader")
	}
	row := "2 with the leader, ms"
	if !withLeader {
		row = "1 with another sentinel, ms"
		sentinel = f.Sentinels[(slices.Index(f.Sentinels, sentinel)+1)%len(f.Sentinels)]
	}
	if _, err := ha.Ask(old, time.Second, "DEL", ha.WriteKey); err != nil {
		return err
	}
	client := frontClient{addr: f.Front.Addr}
	defer client.close()
	w := traffic.StartWriter(ha.WriteKey, traffic.FlatOut, client.append)
	stop := sync.OnceFunc(w.Stop)
	defer stop()
	// The random delay lets the fault hit periodic timers at any phase.
	if err := testenv.Pause(ctx, warmUp+rand.N(time.Second)); err != nil {
		return err
	}
	at := time.Now()
	if err := errors.Join(syscall.Kill(old.PID, signal), syscall.Kill(sentinel.PID, signal)); err != nil {
		return err
	}
	var detection time.Duration
	if signal == syscall.SIGSTOP {
		detection = f.Options.DownAfter
	}
	if err := errors.Join(testenv.Pause(ctx, detection+warmUp), w.Await(ctx)); err != nil {
		return err
	}
	stop()
	lost, err := w.Lost(f.Front.Get)
	if err != nil {
		return err
	}
	s.add(row, ms(w.Gap(at)-detection))
	s.add("3 acknowledged writes lost", float64(lost))
	if err := f.Kill(syscall.SIGKILL, old, sentinel); err != nil {
		return err
	}
	return f.Start(old, sentinel)
}

// frontClient is a client of the front port. Its timeout is far longer than any pause, and it reconnects after an
// error.
type frontClient struct {
	addr string
	// conn is nil until the first write, and after an error.
	conn *testenv.Client
}

func (c *frontClient) append(key, value string) (err error) {
	if c.conn == nil {
		if c.conn, err = testenv.Dial(c.addr); err != nil {
			return err
		}
	}
	if _, err = c.conn.Ask(failoverMax, "APPEND", key, value); err != nil {
		c.close()
	}
	return err
}

func (c *frontClient) close() {
	if c.conn != nil {
		c.conn.Close()
		c.conn = nil
	}
}
