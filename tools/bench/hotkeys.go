package main

import (
	"fmt"

	"valkey/testenv"
)

// measureHotKeys compares the CPU cost of a GET with and without HOTKEYS at its default sampling, in turn on one
// server. The keys are uniform, so nearly every sample replaces a counter, which is the most expensive case.
func measureHotKeys(o options, s *side, srv *testenv.Server, rep int) error {
	c, err := testenv.Dial(srv.Addr)
	if err != nil {
		return err
	}
	defer c.Close()
	if v, err := c.Call("CONFIG", "SET", "hotkeys-top-k", 0); err != nil || v != testenv.Simple("OK") {
		return err // Valkey 9.1 lacks the directive, so it gets no rows.
	}
	if err := fill(srv.Addr, o.keys, o.valueBytes); err != nil {
		return err
	}
	const tracked = 1000
	for _, p := range []int{1, 16} {
		cpu := map[int]float64{}
		for i := range 2 {
			topK := []int{0, tracked}[(i+rep)%2]
			if v, err := c.Call("CONFIG", "SET", "hotkeys-top-k", topK); err != nil || v != testenv.Simple("OK") {
				return fmt.Errorf("CONFIG SET: %v (%w)", v, err)
			}
			l := load{addr: srv.Addr, command: get(o.valueBytes), clients: o.clients, pipeline: p, keys: o.keys}
			if _, cpu[topK], err = l.cost(o, srv); err != nil {
				return err
			}
		}
		name := fmt.Sprintf("GET, pipeline %d: ", p)
		s.add(name+"CPU µs/op, HOTKEYS off", cpu[0])
		s.add(name+"CPU µs/op, HOTKEYS on", cpu[tracked])
		s.add(name+"HOTKEYS on / off", cpu[tracked]/cpu[0])
	}
	return nil
}
