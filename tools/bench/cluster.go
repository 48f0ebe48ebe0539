package main

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"valkey/testenv"
)

// measureCluster takes memory and CPU time of a node that has all slots.
func measureCluster(o options, s *side) error {
	bus, err := testenv.FreePort()
	if err != nil {
		return err
	}
	return withServer(o, s.path, func(srv *testenv.Server) error {
		if err := takeAllSlots(srv); err != nil {
			return err
		}
		before, err1 := testenv.ResidentBytes(srv.PID())
		err := fill(srv.Addr, o.keys, o.valueBytes)
		after, err2 := testenv.ResidentBytes(srv.PID())
		if err := errors.Join(err, err1, err2); err != nil {
			return err
		}
		s.add("cluster mode: resident bytes a key", float64(after-before)/float64(o.keys))
		for _, c := range []command{set(o.valueBytes), get(o.valueBytes)} {
			l := load{addr: srv.Addr, command: c, clients: o.clients, pipeline: commandPipeline, keys: o.keys}
			_, cpu, err := l.cost(o, srv)
			if err != nil {
				return err
			}
			s.add(fmt.Sprintf("cluster mode: %s, pipeline 16: CPU µs/op", c.words[0]), cpu)
		}
		return nil
	}, "--cluster-enabled", "yes", "--cluster-port", bus)
}

// takeAllSlots returns when the node serves.
func takeAllSlots(srv *testenv.Server) error {
	c, err := testenv.Dial(srv.Addr)
	if err != nil {
		return err
	}
	defer c.Close()
	state, err := c.Call("CLUSTER", "ADDSLOTSRANGE", 0, 16383)
	for end := time.Now().Add(time.Minute); err == nil && time.Now().Before(end); <-time.After(50 * time.Millisecond) {
		if state, err = c.Call("CLUSTER", "INFO"); strings.Contains(fmt.Sprint(state), "cluster_state:ok") {
			return nil
		}
	}
	return errors.Join(err, fmt.Errorf("the node does not serve: %.100v", state))
}
