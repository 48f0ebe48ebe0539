package main

import (
	"fmt"
	"io"
	"time"

	"valkey/testenv"
)

const (
	// idleTrackers is how many idle clients have tracking on while the GETs of other clients are measured.
	idleTrackers = 1000
	// To measure invalidation, each of trackedKeys keys is read by readers clients, and then written. That is repeated
	// trackedRounds times, since the CPU clock can lag by a scheduler tick of up to 10 ms.
	readers, trackedKeys, trackedRounds = 100, 1000, 10
)

// message is the invalidation that a tracking client gets when a key that it has read changes.
const message = ">2\r\n$10\r\ninvalidate\r\n*1\r\n$16\r\nkey:000000000000\r\n"

// measureTracking compares the CPU cost of a GET with and without clients that track keys, and measures the cost of an
// invalidation message.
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

// withTrackers connects n RESP3 clients, with CLIENT TRACKING on if tracking is set, and calls f with them.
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

// invalidate makes every client read trackedKeys keys, and then writes those keys. It returns the server's CPU time
// from the writes until every client has received its invalidations.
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
	for _, c := range clients { // Reading the socket directly is safe, since no client has buffered input.
		if _, err := io.CopyN(io.Discard, c.Conn(), int64(len(message)*trackedKeys)); err != nil {
			return 0, err
		}
	}
	after, err := testenv.CPUTime(srv.PID())
	return after - before, err
}
