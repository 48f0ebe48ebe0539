//go:build e2e

package ha_test

import (
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"valkey/testenv"
)

var (
	crowdFailovers = flag.Int("failovers", 3, "planned failovers under the crowd of kept sessions")
	crowdSize      = flag.Int("sessions", 80, "connections of that crowd")
)

// crowd is many sessions, each of which checks that it sees every step exactly once.
type crowd struct {
	f keptFleet
	// pace is the interval between two steps of an active session.
	pace   time.Duration
	ending atomic.Bool
	// longest is the duration of the slowest request since the last failover, in nanoseconds.
	longest atomic.Int64
	steps   atomic.Int64

	// round counts the completed failovers.
	round atomic.Int64
	// arrived is incremented by each pair of sessions when it completes its first step after a failover.
	arrived atomic.Int64
}

// step performs a session's n-th step, counting from 1. Both sessions of a pair have the same key.
type step func(c *testenv.Client, key string, n int) error

// expect sends requests in one piece, and compares their replies.
func (w *crowd) expect(c *testenv.Client, requests string, replies ...any) error {
	began := time.Now()
	err := expectUntimed(c, requests, replies...)
	took := int64(time.Since(began))
	for old := w.longest.Load(); took > old && !w.longest.CompareAndSwap(old, took); {
		old = w.longest.Load()
	}
	return err
}

// anyReply is an expected reply that matches anything but an error.
type anyReply struct{}

func expectUntimed(c *testenv.Client, requests string, replies ...any) error {
	if err := c.Send([]byte(requests)); err != nil {
		return err
	}
	for _, want := range replies {
		got, err := c.Read()
		if _, failed := got.(testenv.Error); err != nil || failed {
			return errors.Join(fmt.Errorf("%q: got %v, want %v", requests, got, want), err)
		}
		if want != (anyReply{}) && fmt.Sprint(got) != fmt.Sprint(want) {
			return fmt.Errorf("%s: %q: got %v, want %v", testenv.LostData, requests, got, want)
		}
	}
	return nil
}

const counterScript = "return redis.call('INCR', KEYS[1])"

// pairs returns the steps of the two sessions for each kind of work, such as a publisher and its subscriber. The first
// session sets the pace.
func (w *crowd) pairs(sha string) [][2]step {
	return [][2]step{{
		func(c *testenv.Client, key string, n int) error {
			return w.expect(c, fmt.Sprintf("PUBLISH %s %d\n", key, n), anyReply{})
		},
		func(c *testenv.Client, key string, n int) error {
			return expectUntimed(c, "", fmt.Sprintf("[message %s %d]", key, n))
		},
	}, {
		func(c *testenv.Client, key string, n int) error {
			return w.expect(c, fmt.Sprintf("RPUSH %s %d\n", key, n), anyReply{})
		},
		func(c *testenv.Client, key string, n int) error {
			return expectUntimed(c, "BLPOP "+key+" 60\n", fmt.Sprintf("[%s %d]", key, n))
		},
	}, {
		func(c *testenv.Client, key string, n int) error {
			return w.expect(c, fmt.Sprintf("INCR %[1]s\nGET %[1]s\nINCR %[1]s\n", key), 2*n-1, 2*n-1, 2*n)
		},
		func(c *testenv.Client, key string, n int) error {
			return w.expect(c, fmt.Sprintf("EVALSHA %s 1 %s:script\n", sha, key), n)
		},
	}, {
		func(c *testenv.Client, key string, n int) error {
			if n%2 == 1 {
				return w.expect(c, "MULTI\nINCR "+key+"\n", "OK", "QUEUED")
			}
			return w.expect(c, "INCR "+key+"\nEXEC\n", "QUEUED", fmt.Sprintf("[%d %d]", n-1, n))
		},
		func(c *testenv.Client, key string, _ int) error {
			return w.expect(c, "CLIENT GETNAME\nACL WHOAMI\n", key, "app")
		},
	}}
}

// runPair repeats a pair of steps, one on each client, until the test ends. The second client's step starts earlier, so
// that it waits in the server for the first client's.
func (w *crowd) runPair(pair [2]step, first, second *testenv.Client, key string) {
	var seen int64
	for n := 1; !w.ending.Load(); n++ {
		round := w.round.Load()
		done := make(chan error, 1)
		go func() { done <- pair[1](second, key, n) }()
		<-time.After(w.pace/2 + rand.N(w.pace))
		if err := errors.Join(pair[0](first, key, n), <-done); err != nil {
			w.f.t.Errorf("step %d of %s: %v", n, key, err)
			return
		}
		w.steps.Add(2)
		w.arrived.Add(round - seen)
		seen = round
	}
}

func TestCrowdOfSessions(t *testing.T) {
	for mode, strict := range map[string]bool{"asynchronous": false, "strict": true} {
		t.Run(mode, func(t *testing.T) {
			w := &crowd{f: startKept(t, strict, "io-threads 2\n"), pace: time.Duration(*crowdSize) * time.Millisecond / 5}
			pairs := w.pairs(fmt.Sprint(w.f.connect().Do("SCRIPT", "LOAD", counterScript)))
			var running sync.WaitGroup
			defer running.Wait()
			defer w.ending.Store(true)
			for i := range *crowdSize / 2 {
				key, kind := "k"+strconv.Itoa(i), i%len(pairs)
				login := lines(fmt.Sprintf("HELLO %d AUTH app secret SETNAME %s => proto; SELECT %d => OK", 2+i%3%2, key, i%5))
				first, second := w.f.connect(login...), w.f.connect(login...)
				if kind == 0 {
					second.play("SUBSCRIBE " + key + " => subscribe")
				}
				running.Go(func() { w.runPair(pairs[kind], first.Client, second.Client, key) })
			}
			var pauses []time.Duration
			for len(pauses) < *crowdFailovers && !t.Failed() {
				w.longest.Store(0)
				w.f.failOver()
				// Wait for all pairs, because the next failover would close a subscriber whose session has not reached the new
				// primary yet.
				all := w.round.Add(1) * int64(*crowdSize/2)
				testenv.Eventually(t, time.Minute, "every pair works", func() bool { return w.arrived.Load() == all || t.Failed() })
				pauses = append(pauses, time.Duration(w.longest.Load()))
			}
			slices.Sort(pauses)
			if len(pauses) > 0 {
				t.Logf("%d steps; longest pauses: median %v, worst %v", w.steps.Load(), pauses[len(pauses)/2], slices.Max(pauses))
			}
		})
	}
}
