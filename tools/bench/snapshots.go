package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"time"

	"valkey/testenv"
)

const (
	// awaitMax bounds the wait for a save, a full sync or a backfill.
	awaitMax   = time.Hour
	awaitEvery = 20 * time.Millisecond
)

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

// await sends command, and adds a row with the seconds until INFO contains line.
func (s *side) await(row string, srv *testenv.Server, line string, command ...any) error {
	c, err := testenv.Dial(srv.Addr)
	if err != nil {
		return err
	}
	defer c.Close()
	start := time.Now()
	if err := ask(c, testenv.AppendCommand(nil, command...), 1); err != nil {
		return err
	}
	if err := awaitReply(c, func(info string) bool { return strings.Contains(info, line) }, "INFO"); err != nil {
		return fmt.Errorf("INFO does not show %s: %w", line, err)
	}
	s.add(row, time.Since(start).Seconds())
	return nil
}

// awaitReply repeats a command until its reply is the wanted one. An error ends the wait.
func awaitReply(c *testenv.Client, wanted func(reply string) bool, command ...any) (err error) {
	timeout := testenv.PollEvery(context.Background(), awaitMax, awaitEvery, testenv.Until(func() bool {
		var reply any
		reply, err = c.Ask(testenv.Patience, command...)
		return err != nil || wanted(fmt.Sprint(reply))
	}))
	return errors.Join(err, timeout)
}
