package main

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"valkey/testenv"
	"valkey/testenv/history"
)

const (
	writerCount = 4
	// The pauses limit a trial to a small fraction of a core.
	writePause     = 40 * time.Millisecond
	trafficPause   = 100 * time.Millisecond
	reconnectPause = 400 * time.Millisecond
	// serviceWrites is how many writes in a row must succeed for the fleet to count as serving.
	serviceWrites = 5
)

// refusals are the codes which promise that a command was not executed.
var refusals = []string{
	"READONLY", "NOSYNCREPLICAS", "NOREPLICAS", "LOADING", "OOM", "MOVED", "CLUSTERDOWN", "SLOTDOWN",
}

// clients add unique numbers to the journal set, and generate the feature's traffic. They never send a number twice,
// and stay with a server until a request fails, so they keep writing to a primary that is cut off.
type clients struct {
	t          *trial
	cancel     context.CancelFunc
	running    sync.WaitGroup
	lastNumber atomic.Int64
	// trafficServed is set once a command of the feature's traffic has succeeded, which proves that the feature was in
	// use.
	trafficServed atomic.Bool
	// ballast holds the requests from [testenv.Ballast] that precede each batch. It is read-only once the clients run.
	ballast [][]byte
	// sessions are the clients of the front port. Each belongs to its goroutine until the clients stop.
	sessions []*session
	// repeater runs only in the manners that repeat. It belongs to its goroutine until the clients stop.
	repeater repeater

	mu     sync.Mutex
	writes []history.Write
}

func startClients(t *trial) (*clients, error) {
	ctx, cancel := context.WithCancel(t.ctx)
	c := &clients{t: t, cancel: cancel}
	if err := t.await(patience, c.prepareManner); err != nil {
		cancel()
		return nil, err
	}
	c.running.Go(func() {
		for ; ctx.Err() == nil; pause(ctx, batchPause) {
			_ = c.sendBatch() // The journal records the outcome.
		}
	})
	for range writerCount {
		c.running.Go(func() { c.repeat(ctx, writePause, c.add) })
	}
	if window, repeats := windows[t.manner]; repeats {
		c.repeater = repeater{clients: c, window: window}
		c.running.Go(func() { c.repeater.run(ctx) })
	}
	if t.front != nil {
		for i := range sessionCount {
			s := &session{key: key("session", i)}
			c.sessions = append(c.sessions, s)
			c.running.Go(func() { s.run(ctx, t) })
		}
	}
	if t.feature.traffic != nil {
		n := 0
		c.running.Go(func() {
			c.repeat(ctx, trafficPause, func(conn *testenv.Client) error {
				n++
				_, err := exchange(conn, askMax, t.feature.traffic(n))
				if err == nil {
					c.trafficServed.Store(true)
				}
				return err
			})
		})
	}
	return c, nil
}

func (c *clients) stop() {
	c.cancel()
	c.running.Wait()
}

func (c *clients) connect() (*testenv.Client, error) {
	primary, err := c.t.topology.locate()
	if err != nil {
		return nil, err
	}
	if primary.isolated.Load() {
		return nil, fmt.Errorf("the primary is still %s, which is cut off", primary.Name)
	}
	return primary.server.node.Dial(askMax)
}

func (c *clients) repeat(ctx context.Context, every time.Duration, request func(*testenv.Client) error) {
	for ctx.Err() == nil {
		if conn, err := c.connect(); err == nil {
			for ctx.Err() == nil && request(conn) == nil {
				pause(ctx, every)
			}
			conn.Close()
		}
		pause(ctx, reconnectPause)
	}
}

// add makes one tracked write: it adds a unique number to the journal set, and records the outcome.
func (c *clients) add(conn *testenv.Client) error {
	w := c.begin()
	_, err := exchange(conn, askMax, command{cmp.Or(c.t.feature.add, "SADD"), journalKey, w.Number})
	c.end(w, err)
	return err
}

// begin returns the record of a new write that the audit will track, with the next unique number and the current time.
func (c *clients) begin() history.Write {
	return history.Write{Number: c.lastNumber.Add(1), Span: history.Span{Call: c.t.now()}}
}

// end records a tracked write as acknowledged, refused or unknown, according to err, and returns the record.
func (c *clients) end(w history.Write, err error) history.Write {
	w.Return = c.t.now()
	switch {
	case err == nil:
		w.Outcome = history.Acknowledged
	case slices.Contains(refusals, errorCode(err)):
		w.Outcome = history.Refused
	default:
		w.Outcome = history.Unknown
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.writes = append(c.writes, w)
	return w
}

// journal returns the writes that have ended so far.
func (c *clients) journal() []history.Write {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(c.writes)
}

// tryService returns an error unless a new client can write and read.
func (c *clients) tryService() error {
	conn, err := c.connect()
	if err != nil {
		return err
	}
	defer conn.Close()
	for range serviceWrites {
		if err := c.add(conn); err != nil {
			return err
		}
	}
	_, err = exchange(conn, askMax, command{"SCARD", journalKey})
	return err
}
