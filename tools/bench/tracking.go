package main

import (
	"fmt"
	"io"
	"time"

	"valkey/testenv"
)

const (
	// idleTrackers is how many clients track keys beside those whose GETs are measured.
	idleTrackers = 1000
	// readers is how many clients read each key that is written then, trackedKeys how many there are, and trackedRounds
	// how often that is done: the kernel counts CPU time in steps of 10 ms.
	readers, trackedKeys, trackedRounds = 100, 1000, 10
)

// message is what a client gets when a key changes that it has read.
const message = ">2\r\n$10\r\ninvalidate\r\n*1\r\n$16\r\nkey:000000000000\r\n"

// measureTracking compares what a GET costs with and without clients that track keys, and takes what it costs to tell
// clients of a change.
func measureTracking(o options, s *side, srv *testenv.Server, rep int) error {
	if err := fill(srv.Addr, o.keys, o.valueBytes); err != nil {
		return err
	}
	cpu := map[bool]float64{}
	for i := range 2 {
		tracked := (i+rep)%2 == 1
		err := withTrackers(srv.Addr, idleTrackers, tracked, func([]*testenv.Client) (err error) {
			l := load{addr: srv.Addr, command: get(o.valueBytes), clients: o.clients, pipeline: 16, keys: o.keys}
			_, cpu[tracked], err = l.cost(o, srv)
			return err
		})
		if err != nil {
			return err
		}
	}
	s.add("GET, pipeline 16: tracking clients / idle ones", cpu[true]/cpu[false])
	return withTrackers(srv.Addr, readers, true, func(clients []*testenv.Client) error {
		var took time.Duration
		for range trackedRounds {
			d, err := invalidate(o, srv, clients)
			if err != nil {
				return err
			}
			took += d
		}
		s.add("CPU µs/invalidation message", micros(took)/(readers*trackedKeys*trackedRounds))
		return nil
	})
}

// withTrackers connects clients, which track keys or do nothing.
func withTrackers(addr string, n int, tracking bool, f func([]*testenv.Client) error) error {
	clients := make([]*testenv.Client, n)
	for i := range clients {
		c, err := testenv.Dial(addr)
		if err != nil {
			return err
		}
		defer c.Close()
		if _, err := c.Call("HELLO", "3"); err != nil {
			return err
		}
		if tracking {
			if v, err := c.Call("CLIENT", "TRACKING", "ON"); err != nil || v != testenv.Simple("OK") {
				return fmt.Errorf("CLIENT TRACKING: %v (%w)", v, err)
			}
		}
		clients[i] = c
	}
	return f(clients)
}

// invalidate has every client read some keys, writes them, and returns the CPU time from then until all have heard
// of it.
func invalidate(o options, srv *testenv.Server, clients []*testenv.Client) (time.Duration, error) {
	mget := []any{"MGET"}
	for i := range trackedKeys {
		mget = append(mget, fmt.Sprintf("key:%0*d", keyDigits, i))
	}
	for _, c := range clients {
		if _, err := c.Call(mget...); err != nil {
			return 0, err
		}
	}
	before, err := testenv.CPUTime(srv.PID())
	if err != nil {
		return 0, err
	}
	if err := fill(srv.Addr, trackedKeys, o.valueBytes); err != nil {
		return 0, err
	}
	for _, c := range clients { // nothing of theirs is buffered: they have read whole replies
		if _, err := io.CopyN(io.Discard, c.Conn(), int64(len(message)*trackedKeys)); err != nil {
			return 0, err
		}
	}
	after, err := testenv.CPUTime(srv.PID())
	return after - before, err
}
