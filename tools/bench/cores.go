package main

import (
	"fmt"
	"os"
	"os/exec"
	"strings"

	"valkey/testenv"
)

// measureCores measures what limits our server on many cores: the share of CPU time under locks, and how costly reads
// scale to two loops. BenchmarkManyLoops in package server models more loops.
func measureCores(o options, s *side) error {
	if s.name != "ours" {
		return nil
	}
	if _, err := exec.LookPath("perf"); err != nil {
		fmt.Fprintln(os.Stderr, "!!! SKIPPED the shares of CPU under the locks:", err)
	} else if err := withServer(o, s.path, func(srv *testenv.Server) error { return measureLocked(o, s, srv) },
		"--io-threads", "2"); err != nil {
		return err
	}
	var rates [2]float64
	for i, loops := range []string{"1", "2"} {
		if err := withServer(o, s.path, func(srv *testenv.Server) (err error) {
			rates[i], err = costlyReads(o, srv)
			return err
		}, "--io-threads", loops); err != nil {
			return err
		}
	}
	s.add("costly reads from two clients: two loops ÷ one", rates[1]/rates[0])
	return nil
}

// locks lists the two locks that serialize the event loops, with the functions that run while each is held. A loop
// takes the exclusive lock before it calls execute, so that wait is not counted. The wait for the merging mutex is.
var locks = []struct {
	name      string
	functions []string
}{
	{"exclusive lock", []string{"valkey/server.(*handler).execute", "valkey/server.(*handler).tick"}},
	{"merging mutex", []string{"valkey/frontend/session.(*Lane).Serialize"}},
}

// measureLocked measures the share of the server's CPU samples, including the kernel's, that are taken under each lock.
func measureLocked(o options, s *side, srv *testenv.Server) error {
	if err := fill(srv.Addr, o.keys, o.valueBytes); err != nil {
		return err
	}
	for _, p := range []int{1, 16} {
		for _, c := range []command{get(o.valueBytes), set(o.valueBytes)} {
			l := load{addr: srv.Addr, command: c, clients: o.clients, pipeline: p, keys: o.keys}
			samples, err := sampleDuring(srv, func() error {
				_, err := l.run(o.span())
				return err
			})
			if err != nil {
				return err
			}
			for _, lock := range locks {
				percent, err := samples.percentIn(lock.functions)
				if err != nil {
					return err
				}
				s.add(fmt.Sprintf("%s, pipeline %d: %s, %% of CPU", c.words[0], p, lock.name), percent)
			}
		}
	}
	return nil
}

// costlyReads returns the rate of a read that is expensive but has a tiny reply, so that the load generator uses hardly
// any CPU.
func costlyReads(o options, srv *testenv.Server) (perSecond float64, err error) {
	const members = 5000
	if err := send(srv, times{"SADD a member:#", 0, members}, times{"SADD b member:#", 0, members}); err != nil {
		return 0, err
	}
	read := command{strings.Fields("SINTERCARD 2 a b"), len(fmt.Sprintf(":%d\r\n", members))}
	l := load{addr: srv.Addr, command: read, clients: 2, pipeline: 32, keys: 1}
	res, err := l.run(o.span())
	if err != nil {
		return 0, fmt.Errorf("costly reads: %w", err)
	}
	return float64(res.requests) / res.took.Seconds(), nil
}
