package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"valkey/testenv"
)

const (
	frontRounds   = 7
	frontRequests = 1_000_000 // of each command, in each round

	// HAProxy gets one thread, as the front port has by default.
	haproxyConfig = `global
  nbthread 1
  maxconn 1000
defaults
  mode tcp
  timeout connect 1s
  timeout client 1m
  timeout server 1m
listen primary
  bind %s
  server one %s
`
)

// frontPort sends pipelines of 16 commands from 50 clients to one server, through the front port and through HAProxy.
func frontPort(ctx context.Context, o options) error {
	haproxy, err := exec.LookPath("haproxy")
	if err != nil {
		return err
	}
	dir, err := os.MkdirTemp("", "valkey-ha-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir) //nolint:errcheck // a temporary folder that stays does no harm
	server, sentinel := newProcess(o.port), newProcess(o.port+1)
	proxies, config := []*process{newProcess(o.port + 2), newProcess(o.port + 3)}, filepath.Join(dir, "haproxy.cfg")
	defer kill(server, sentinel, proxies[0], proxies[1])
	if err := errors.Join(
		server.startServer(dir, o.ours),
		sentinel.startSentinel(dir, o, "sentinel monitor m 127.0.0.1 "+server.port+" 1\n"),
		proxies[0].start(dir, filepath.Join(o.ours, "valkey-sentinel"),
			"front", "--sentinels", sentinel.Addr, "--name", "m", "--port", proxies[0].port),
		os.WriteFile(config, fmt.Appendf(nil, haproxyConfig, proxies[1].Addr, server.Addr), 0o644),
		proxies[1].start(dir, haproxy, "-db", "-f", config),
		await(ctx, watchMax, proxies[0].answers), await(ctx, watchMax, proxies[1].answers),
	); err != nil {
		return err
	}
	sides := []*side{{name: "ours", figures: map[string][]float64{}}, {name: "haproxy", figures: map[string][]float64{}}}
	for n := range 2 * min(o.rounds, frontRounds) {
		i := (n + n/2) % 2 // who goes first alternates
		if err := sides[i].load(ctx, o, proxies[i]); err != nil {
			return err
		}
	}
	report("front", sides)
	median := func(s *side) float64 {
		v := slices.Sorted(slices.Values(s.figures[frontRate]))
		return (v[(len(v)-1)/2] + v[len(v)/2]) / 2
	}
	fmt.Printf("%-20s %-36s  %.2f\n", "front", "3 throughput, ours to haproxy's", median(sides[0])/median(sides[1]))
	return nil
}

const frontRate = "1 requests/s"

// load runs SET and GET through a proxy.
func (s *side) load(ctx context.Context, o options, proxy *process) error {
	before, err := testenv.CPUTime(proxy.PID)
	if err != nil {
		return err
	}
	began := time.Now()
	out, err := exec.CommandContext(ctx, filepath.Join(o.ours, "valkey-benchmark"), "-p", proxy.port, "-q", "-P", "16",
		"-c", "50", "-t", "set,get", "-n", strconv.Itoa(frontRequests)).CombinedOutput()
	if err != nil {
		return fmt.Errorf("%s: %w: %s", s.name, err, out)
	}
	s.add(frontRate, 2*frontRequests/time.Since(began).Seconds())
	after, err := testenv.CPUTime(proxy.PID)
	s.add("2 the proxy's CPU, ns a request", float64(after-before)/(2*frontRequests))
	return err
}
