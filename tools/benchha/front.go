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
	frontRounds    = 7
	frontPipelines = 60_000 // Each round sends so many pipelines of each command.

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

// frontPort sends commands from 50 clients to one server: through the front port, through HAProxy, and through a front
// port that keeps sessions.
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
	proxies := []*process{newProcess(o.port + 2), newProcess(o.port + 3), newProcess(o.port + 4)}
	config := filepath.Join(dir, "haproxy.cfg")
	defer kill(server, sentinel, proxies[0], proxies[1], proxies[2])
	if err := errors.Join(
		server.startServer(dir, o.ours),
		sentinel.startSentinel(dir, o, "sentinel monitor m 127.0.0.1 "+server.port+" 1\n"),
		proxies[0].start(dir, filepath.Join(o.ours, "valkey-sentinel"),
			"front", "--sentinels", sentinel.Addr, "--name", "m", "--port", proxies[0].port),
		proxies[2].start(dir, filepath.Join(o.ours, "valkey-sentinel"),
			"front", "--sentinels", sentinel.Addr, "--name", "m", "--port", proxies[2].port, "--keep-sessions"),
		os.WriteFile(config, fmt.Appendf(nil, haproxyConfig, proxies[1].Addr, server.Addr), 0o644),
		proxies[1].start(dir, haproxy, "-db", "-f", config),
		await(ctx, watchMax, proxies[0].answers), await(ctx, watchMax, proxies[1].answers),
		await(ctx, watchMax, proxies[2].answers),
	); err != nil {
		return err
	}
	return errors.Join(idleMemory(proxies[2]), compareProxies(ctx, o, proxies, 1), compareProxies(ctx, o, proxies, 16))
}

// idleSessions fits the default limits on clients, and a limit of 20,000 open files.
const idleSessions = 9800

// idleMemory prints what each session takes of a front port's resident memory, after one exchange.
func idleMemory(front *process) error {
	before, err := testenv.ResidentBytes(front.PID)
	if err != nil {
		return err
	}
	for range idleSessions {
		c, err := testenv.Dial(front.Addr)
		if err != nil {
			return err
		}
		defer c.Close()
		if reply, err := c.Call("PING"); fmt.Sprint(reply) != "PONG" {
			return errors.Join(fmt.Errorf("a session gets %v", reply), err)
		}
	}
	after, err := testenv.ResidentBytes(front.PID)
	fmt.Printf("%-20s %-36s  %.1f\n", "front", "KiB for an idle kept session", float64(after-before)/idleSessions/1024)
	return err
}

func compareProxies(ctx context.Context, o options, proxies []*process, depth int) error {
	var sides []*side
	for _, name := range []string{"ours", "haproxy", "keeping"} {
		sides = append(sides, &side{name: name, figures: map[string][]float64{}})
	}
	for n := range len(sides) * min(o.rounds, frontRounds) {
		i := (n + n/len(sides)) % len(sides) // Each goes first in turn.
		if err := sides[i].load(ctx, o, proxies[i], depth); err != nil {
			return err
		}
	}
	title := "front, pipeline " + strconv.Itoa(depth)
	report(title, sides)
	median := func(s *side) float64 {
		v := slices.Sorted(slices.Values(s.figures[frontRate]))
		return (v[(len(v)-1)/2] + v[len(v)/2]) / 2
	}
	fmt.Printf("%-20s %-36s  %.2f\n", title, "3 throughput, ours to haproxy's", median(sides[0])/median(sides[1]))
	fmt.Printf("%-20s %-36s  %.2f\n", title, "4 throughput, keeping to ours", median(sides[2])/median(sides[0]))
	return nil
}

const frontRate = "1 requests/s"

// load runs SET and GET through a proxy.
func (s *side) load(ctx context.Context, o options, proxy *process, depth int) error {
	requests := depth * frontPipelines
	before, err := testenv.CPUTime(proxy.PID)
	if err != nil {
		return err
	}
	began := time.Now()
	out, err := exec.CommandContext(ctx, filepath.Join(o.ours, "valkey-benchmark"), "-p", proxy.port, "-q",
		"-P", strconv.Itoa(depth), "-c", "50", "-t", "set,get", "-n", strconv.Itoa(requests)).CombinedOutput()
	if err != nil {
		return fmt.Errorf("%s: %w: %s", s.name, err, out)
	}
	s.add(frontRate, float64(2*requests)/time.Since(began).Seconds())
	after, err := testenv.CPUTime(proxy.PID)
	s.add("2 the proxy's CPU, ns a request", float64(after-before)/float64(2*requests))
	return err
}
