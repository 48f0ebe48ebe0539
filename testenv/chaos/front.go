package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"

	"valkey/testenv"
	"valkey/testenv/ha"
	"valkey/testenv/lab"
	"valkey/testenv/traffic"
)

const (
	frontPort = "6400"
	frontAddr = "127.0.0.1:" + frontPort
	// frontPace is the rest between two calls of a front port's client.
	frontPace = 20 * time.Millisecond
)

// onlyPauses lists the faults that strike one machine at a time. The guide promises that the clients of a front port
// elsewhere notice nothing but a pause.
var onlyPauses = []string{
	"kill-primary", "kill-replica", "restart-primary", "erase-primary", "primary-returns-as-replica", "erase-replica",
	"erase-sentinel", "pause-primary", "pause-replica", "pause-leader", isolatePrimary, "isolate-primary-and-leader",
	"fence-primary", "failover", "rolling-upgrade", "power-cut-primary", "power-cut-replica", "power-cut-tie-breaker",
}

// frontedFleet is a fleet whose clients' hosts can run front ports.
type frontedFleet interface {
	behindFronts(ctx context.Context, name string, r *result, suffer func() error) error
}

// frontOutcome is what one client of a front port has noticed of one fault.
type frontOutcome struct {
	traffic.Outcome
	fault string
	// onlyPause says that the client was promised no error.
	onlyPause bool
}

func (o frontOutcome) isViolation() bool { return o.Lost+o.Doubled > 0 || o.onlyPause && !o.Flawless() }

// frontProgram is what the clients' hosts run beside a strict fleet.
func (f *sentinelFleet) frontProgram() lab.Program {
	args := []string{
		"front", "--port", frontPort, "--name", ha.Name, "--sentinels", strings.Join(f.view.SentinelAddrs(), ","),
	}
	return lab.Program{Name: sentinelProgram, Args: append(args, f.shipped.FrontOptions...)}
}

// behindFronts calls suffer, which injects and repairs a fault, while both hosts have clients of their front ports.
func (f *sentinelFleet) behindFronts(ctx context.Context, name string, r *result, suffer func() error) error {
	onlyPause := slices.Contains(onlyPauses, name) && f.from == "" // An older release may not keep sessions.
	near, far := startCounters(ctx, f.near), startCounters(ctx, f.far)
	defer near.Stop()
	defer far.Stop()
	if onlyPause { // A closed connection may rightly cost these clients a double, a job or a message.
		far.RepeatingCounter("the repeating counter", frontClient(f.far))
		far.Queue("the queue", frontClient(f.far), frontClient(f.far), 2, 0)
		if err := far.Channel("the channel", frontClient(f.far), frontClient(f.far)); err != nil {
			return err
		}
	}
	if err := errors.Join(near.AwaitService(f.began, recoveryMax), far.AwaitService(f.began, recoveryMax)); err != nil {
		return err
	}
	err := suffer()
	for _, side := range []*traffic.Application{near, far} {
		outcomes, outage := side.Settle(recoveryMax)
		err = errors.Join(err, outage)
		for _, o := range outcomes { // Partitions cut the near host off too.
			r.fronts = append(r.fronts, frontOutcome{o, fmt.Sprint(r.faults, ", ", name), onlyPause && side == far})
		}
	}
	return err
}

// startCounters starts the clients that repeat nothing, and so must count right under any fault.
func startCounters(ctx context.Context, h *lab.Host) *traffic.Application {
	a := traffic.NewApplication(ctx, frontPace)
	dial := func(limit time.Duration) (*testenv.Client, error) { return h.Dialer().Connect(frontAddr, limit) }
	a.Counter("the counter on "+h.Name, frontClient(h))
	a.BlockingCounter("the blocking counter on "+h.Name, dial, recoveryMax)
	return a
}

// frontClient shows every error, and outwaits every pause, since pauses are not judged.
func frontClient(h *lab.Host) *redis.Client {
	return redis.NewClient(&redis.Options{
		Addr: frontAddr, Dialer: h.Dialer().Within(patient), MaxRetries: -1, ReadTimeout: recoveryMax,
	})
}
