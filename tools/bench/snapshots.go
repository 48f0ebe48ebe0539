package main

import (
	"errors"
	"fmt"
	"net"
	"strings"
	"time"

	"valkey/testenv"
)

// awaitMax bounds the wait for a save or a full sync.
const awaitMax = 10 * time.Minute

// measureSnapshots times a background save and the full sync of a new replica.
func measureSnapshots(o options, s *side, srv *testenv.Server) error {
	if err := fill(srv.Addr, o.fill, o.valueBytes); err != nil {
		return err
	}
	probe, err := startProbe(srv.Addr)
	if err != nil {
		return err
	}
	err = s.await("BGSAVE, s", srv, "rdb_bgsave_in_progress:0", "BGSAVE")
	stall, err2 := probe.stop()
	s.add("longest stall during BGSAVE, ms", micros(stall)/1e3)
	host, port, err3 := net.SplitHostPort(srv.Addr)
	return errors.Join(err, err2, err3, withServer(o, s.path, func(replica *testenv.Server) error {
		return s.await("full sync, s", replica, "master_link_status:up", "REPLICAOF", host, port)
	}))
}

// await adds the seconds from a command until INFO has a line.
func (s *side) await(row string, srv *testenv.Server, line string, command ...any) error {
	c, err := testenv.Dial(srv.Addr)
	if err != nil {
		return err
	}
	defer c.Close()
	start := time.Now()
	err = ask(c, testenv.AppendCommand(nil, command...), 1)
	for ; err == nil && time.Since(start) < awaitMax; <-time.After(20 * time.Millisecond) {
		var info any
		if info, err = c.Call("INFO"); strings.Contains(fmt.Sprint(info), line) {
			s.add(row, time.Since(start).Seconds())
			return nil
		}
	}
	return errors.Join(err, fmt.Errorf("INFO does not show %s", line))
}
