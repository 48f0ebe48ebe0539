package main

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"strconv"
	"time"

	"valkey/testenv"
)

// The names of a load's figures. Their leading numbers order the rows of a report.
const (
	requestRate = "1 requests/s"
	serverCPU   = "2 the server's CPU, ns a request"
	bothCPU     = "3 CPU of both, ns a request"
)

// load describes a valkey-benchmark run: requestsEach SETs, and then as many GETs.
type load struct{ clients, pipeline, valueBytes, keys, requestsEach int }

var (
	unpipelined = load{clients: 50, pipeline: 1, valueBytes: 64, keys: 10_000, requestsEach: 35_000}
	manyClients = load{clients: 500, pipeline: 1, valueBytes: 64, keys: 10_000, requestsEach: 100_000}
	pipelined   = load{clients: 50, pipeline: 16, valueBytes: 64, keys: 10_000, requestsEach: 320_000}
	oneClient   = load{clients: 1, pipeline: 1, valueBytes: 64, keys: 1000, requestsEach: 8000}
	largeValues = load{clients: 50, pipeline: 1, valueBytes: 100_000, keys: 500, requestsEach: 4000}
)

// comparison sends the same load through a front port that keeps sessions, and through each other route that its ratios
// name.
type comparison struct {
	load   load
	ratios []ratio
}

func (c comparison) measure(ctx context.Context, r *rig) error {
	names := []string{kept}
	for _, each := range c.ratios {
		names = append(names, each.against)
	}
	ways, err := r.open(ctx, names...)
	if err != nil {
		return err
	}
	// Create the keys first, so that no round pays for that. Five random draws per key miss hardly any.
	fill := load{clients: 1, pipeline: 50, valueBytes: c.load.valueBytes, keys: c.load.keys, requestsEach: 5 * c.load.keys}
	if err := fill.send(ctx, r, r.server); err != nil {
		return err
	}
	if err := r.byTurns(ways, func(w way) error { return c.load.measure(ctx, r, w) }); err != nil {
		return err
	}
	r.printRatios(ways, c.ratios...)
	return nil
}

func (l load) measure(ctx context.Context, r *rig, w way) error {
	serverBefore, bothBefore, err := r.cpu(w)
	if err != nil {
		return err
	}
	began := time.Now()
	if err := l.send(ctx, r, w.process); err != nil {
		return err
	}
	requests := float64(2 * l.requestsEach)
	w.add(requestRate, requests/time.Since(began).Seconds())
	server, both, err := r.cpu(w)
	w.add(serverCPU, float64(server-serverBefore)/requests)
	w.add(bothCPU, float64(both-bothBefore)/requests)
	return err
}

// arguments returns valkey-benchmark's arguments for running the load with the comma-separated tests.
func (l load) arguments(port, tests string) []string {
	return []string{"-p", port, "-q", "-t", tests,
		"-c", strconv.Itoa(l.clients), "-P", strconv.Itoa(l.pipeline), "-d", strconv.Itoa(l.valueBytes),
		"-r", strconv.Itoa(l.keys), "-n", strconv.Itoa(l.requestsEach)}
}

func (l load) send(ctx context.Context, r *rig, to *process) error {
	out, err := exec.CommandContext(ctx, r.generator(), l.arguments(to.port, "set,get")...).CombinedOutput()
	if err != nil {
		return fmt.Errorf("%w: %s", err, out)
	}
	return nil
}

// cpu returns the CPU time used so far by the server alone, and by the server and the proxy of w together.
func (r *rig) cpu(w way) (server, both time.Duration, err error) {
	server, err = testenv.CPUTime(r.server.PID)
	if w.process == r.server {
		return server, server, err
	}
	proxy, proxyErr := testenv.CPUTime(w.PID)
	return server, server + proxy, errors.Join(err, proxyErr)
}
