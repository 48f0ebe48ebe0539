package main

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"strconv"
	"strings"
	"time"

	"valkey/testenv"
	"valkey/testenv/ha"
)

const (
	// The stalled reader asks for stalledReplies replies of stalledValueBytes, and reads none.
	stalledReplies    = 64
	stalledValueBytes = 1 << 20

	// The small requests go out one at a time for probeTime, at most one in each probePace.
	probeTime = 1500 * time.Millisecond
	probePace = 500 * time.Microsecond

	smallP99 = "1 p99 of small requests, µs"
	bulkRate = "2 the bulk load's requests/s"
)

// neighbours measures the latency of small requests while a stalled reader and a bulk load reach the server by the same
// route.
func neighbours(ctx context.Context, r *rig) error {
	ways, err := r.open(ctx, kept, direct, plain)
	if err != nil {
		return err
	}
	if _, err := ha.Ask(&r.server.Node, time.Second, "SET", "large", strings.Repeat("v", stalledValueBytes)); err != nil {
		return err
	}
	loader := r.newProcess()
	if err := r.byTurns(ways, func(w way) error { return r.besideNeighbours(ctx, w, loader) }); err != nil {
		return err
	}
	r.printRatios(ways, ratio{smallP99, direct}, ratio{smallP99, plain})
	return nil
}

func (r *rig) besideNeighbours(ctx context.Context, w way, loader *process) error {
	stalled, err := testenv.Dial(w.Addr)
	if err != nil {
		return err
	}
	defer stalled.Close()
	if err := stalled.Send(bytes.Repeat(testenv.AppendCommand(nil, "GET", "large"), stalledReplies)); err != nil {
		return err
	}
	defer kill(loader)
	if err := r.startBulkLoad(ctx, w, loader); err != nil {
		return err
	}
	before, beforeErr := r.commandsProcessed()
	began := time.Now()
	times, err := timeSmallRequests(w.Addr)
	after, afterErr := r.commandsProcessed()
	if err := errors.Join(beforeErr, err, afterErr); err != nil {
		return err
	}
	slices.Sort(times)
	w.add(smallP99, float64(times[len(times)*99/100].Microseconds()))
	w.add(bulkRate, float64(after-before-len(times))/time.Since(began).Seconds())
	return nil
}

// startBulkLoad starts a client that sends pipelines of 1 MB endlessly, and waits until the first has reached the
// server.
func (r *rig) startBulkLoad(ctx context.Context, w way, loader *process) error {
	if _, err := ha.Ask(&r.server.Node, time.Second, "DEL", "bulk"); err != nil {
		return err
	}
	if err := loader.start(r.dir, r.generator(), "-p", w.port, "-q", "-c", "1", "-P", "1000", "-n", "1000000000",
		"SET", "bulk", strings.Repeat("v", 1000)); err != nil {
		return err
	}
	return await(ctx, watchMax, testenv.Until(func() bool {
		exists, _ := ha.Ask(&r.server.Node, time.Second, "EXISTS", "bulk")
		return exists == int64(1)
	}))
}

func (r *rig) commandsProcessed() (int, error) {
	info, err := ha.Info(&r.server.Node, "stats")
	if err != nil {
		return 0, err
	}
	return strconv.Atoi(info["total_commands_processed"])
}

func timeSmallRequests(addr string) (times []time.Duration, err error) {
	c, err := testenv.Dial(addr)
	if err != nil {
		return nil, err
	}
	defer c.Close()
	pace := time.NewTicker(probePace)
	defer pace.Stop()
	for end := time.Now().Add(probeTime); time.Now().Before(end); <-pace.C {
		began := time.Now()
		if _, err := c.Ask(failoverMax, "GET", "small"); err != nil {
			return nil, err
		}
		times = append(times, time.Since(began))
	}
	return times, nil
}
