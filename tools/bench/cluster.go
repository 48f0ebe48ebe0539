package main

import (
	"context"
	"errors"
	"fmt"

	"valkey/testenv"
)

// measureCluster measures the memory per key and the CPU time per command of a cluster node that owns all slots.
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

// takeAllSlots makes srv a cluster of one node, and waits until it serves.
func takeAllSlots(srv *testenv.Server) error {
	c, err := testenv.Dial(srv.Addr)
	if err != nil {
		return err
	}
	defer c.Close()
	node := []testenv.Peer{{Addr: srv.Addr, Ask: func(args ...any) (any, error) {
		return c.Ask(testenv.Patience, args...)
	}}}
	if err := testenv.FormCluster(context.Background(), 1, node); err != nil {
		return err
	}
	return testenv.Poll(context.Background(), testenv.Patience, func() error {
		_, err := testenv.Settled(node)
		return err
	})
}
