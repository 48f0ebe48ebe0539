package testenv

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"
)

// Patience is the minimum timeout for anything that a test waits for: a start, a stop, a reply or a condition. It only
// bounds a hang, so it is many times what a busy machine needs.
const Patience = time.Minute

// The pause between two polls grows with the time waited so far and with the cost of a poll, so that a short wait ends
// promptly and a long wait leaves the CPU to the processes under test.
const (
	pauseShare = 20 // The pause is at least the time waited so far divided by pauseShare.
	pauseLooks = 4  // The pause is at least pauseLooks times the duration of the last poll.
	pauseMin   = 2 * time.Millisecond
	pauseMax   = 200 * time.Millisecond
)

// Poll calls obstacle until it returns nil. Once limit has passed or ctx has ended, Poll returns obstacle's error
// instead. The last call always begins after the deadline, because an earlier call may have used up all of the time.
func Poll(ctx context.Context, limit time.Duration, obstacle func() error) error {
	return poll(ctx, limit, pauseMin, pauseMax, obstacle)
}

// PollEvery is like Poll with a fixed pause between calls, for measurements and for expensive checks.
func PollEvery(ctx context.Context, limit, pause time.Duration, obstacle func() error) error {
	return poll(ctx, limit, pause, pause, obstacle)
}

func poll(ctx context.Context, limit, shortest, longest time.Duration, obstacle func() error) error {
	began := time.Now()
	for {
		waited, ended := time.Since(began), ctx.Err()
		err := obstacle()
		switch {
		case err == nil:
			return nil
		case ended != nil:
			return fmt.Errorf("%w (%w)", err, ended)
		case waited >= limit:
			return err
		}
		look := time.Since(began) - waited
		// The next iteration notices that ctx has ended.
		_ = Pause(ctx, min(max(waited/pauseShare, look*pauseLooks, shortest), longest))
	}
}

// Pause sleeps for d, or until ctx ends. It is for pacing a load or a measurement; tests poll instead.
func Pause(ctx context.Context, d time.Duration) error {
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(d):
		return nil
	}
}

var errUnmet = errors.New("the condition does not hold")

// Until adapts a condition to [Poll].
func Until(cond func() bool) (obstacle func() error) {
	return func() error {
		if !cond() {
			return errUnmet
		}
		return nil
	}
}

// Eventually polls cond until it holds, and fails the test if limit passes first. The parameter what describes the
// condition in the failure message. A limit below [Patience] is raised to Patience.
func Eventually(t testing.TB, limit time.Duration, what string, cond func() bool) {
	t.Helper()
	limit = max(limit, Patience)
	// t.Context would not do: it is already canceled when a cleanup function polls.
	if Poll(context.Background(), limit, Until(cond)) != nil {
		t.Fatalf("%s: not within %v", what, limit)
	}
}
