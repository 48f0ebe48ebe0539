package main

import (
	"cmp"
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"valkey/testenv"
	"valkey/testenv/history"
	"valkey/testenv/traffic"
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

// clients add unique numbers to the journal set, and generate the feature's traffic. They never send a number twice,
// and stay with a server until a request fails, so they keep writing to a primary that is cut off.
type clients struct {
	history.Recorder
	t       *trial
	cancel  context.CancelFunc
	running sync.WaitGroup
	// trafficServed is set once a command of the feature's traffic has succeeded, which proves that the feature was in
	// use.
	trafficServed atomic.Bool
	// ballast holds the requests from [testenv.Ballast] that precede each batch. It is read-only once the clients run.
	ballast [][]byte
	// repeater runs only in the manners that repeat. It belongs to its goroutine until the clients stop.
	repeater repeater
}

func startClients(t *trial) (*clients, error) {
	ctx, cancel := context.WithCancel(t.ctx)
	c := &clients{Recorder: history.Recorder{Began: t.began}, t: t, cancel: cancel}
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
	if t.feature.traffic != nil {
		n := 0
		c.running.Go(func() {
			c.repeat(ctx, trafficPause, func(conn *testenv.Client) error {
				n++
				_, err := traffic.Exchange(conn, askMax, t.feature.traffic(n))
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
	w := c.Begin()
	_, err := traffic.Exchange(conn, askMax, command{cmp.Or(c.t.feature.add, "SADD"), journalKey, w.Number})
	c.End(w, err)
	return err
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
	_, err = traffic.Exchange(conn, askMax, command{"SCARD", journalKey})
	return err
}

// readJournal returns the numbers that the primary has. A write on either side proves that no replica has answered.
func (c *clients) readJournal() ([]int64, error) {
	conn, err := c.connect()
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	write := command{"SET", tag + "scratch", 1}
	replies, err := traffic.Exchange(conn, askMax, write, command{"SMEMBERS", journalKey}, write)
	if err != nil {
		return nil, err
	}
	return history.ParseNumbers(texts(replies[1]))
}
