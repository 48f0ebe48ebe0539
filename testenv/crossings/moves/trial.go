package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"

	"valkey/testenv/lab"
	"valkey/testenv/traffic"
)

const (
	cutOver, goBack = "cut-over", "go-back"
	// serviceMax is how long the application may go unserved before it counts as stranded.
	serviceMax = 20 * time.Second
)

// trial judges by the application's own account, and by the roles that the servers give.
type trial struct {
	*site
	breakage    breakage
	application *traffic.Application
}

// try runs one trial, and says how it has ended.
func (o *options) try(ctx context.Context, b breakage) (outcome string, err error) {
	dir := filepath.Join(o.dir, b.name)
	t := &trial{site: &site{options: o, setup: b.setup}, breakage: b}
	defer func() {
		if err = errors.Join(err, t.close()); err == nil {
			err = os.RemoveAll(dir)
		}
	}()
	if err := t.open(dir); err != nil {
		return "", err
	}
	for _, start := range []func(context.Context) error{t.startOldSide, t.startFleet, t.startFrontPort} {
		if err := start(ctx); err != nil {
			return "", fmt.Errorf("at the start: %w", err)
		}
	}
	t.startApplication(ctx)
	defer t.application.Stop()
	if err := t.checkService(); err != nil {
		return "", fmt.Errorf("at the start: %w", err)
	}
	if b.task == goBack {
		if _, err := t.task(ctx, cutOver, "--yes"); err != nil {
			return "", fmt.Errorf("before the breakage: %w", err)
		}
		if err := t.checkService(); err != nil {
			return "", fmt.Errorf("before the breakage: %w", err)
		}
	}
	if b.strike != nil {
		if err := b.strike(t.site); err != nil {
			return "", fmt.Errorf("in the breakage: %w", err)
		}
	}
	return t.compare(ctx)
}

func (s *site) applicationOptions() *redis.Options {
	options := &redis.Options{
		Addr: frontAddress(), MaxRetries: -1, ReadTimeout: serviceMax, PoolSize: 1,
		Dialer: func(ctx context.Context, _, address string) (net.Conn, error) { return s.dial(ctx, s.app, address) },
	}
	switch {
	case !s.setup.isOpen:
		options.Username, options.Password = appUser, appPassword
	case s.setup.sendsPassword:
		options.Username, options.Password = "default", password
	}
	return options
}

func (t *trial) startApplication(ctx context.Context) {
	t.application = traffic.NewApplication(ctx, 4*traffic.TestPace)
	t.application.Counter("orders", redis.NewClient(t.applicationOptions()))
}

// checkService fails if the application is not served, or has lost or doubled a write. It may have had errors.
func (t *trial) checkService() error {
	outcomes, outage := t.application.Settle(serviceMax)
	if sum := traffic.Sum(outcomes...); outage == nil && sum.Lost+sum.Doubled > 0 {
		return sum.Flaw()
	}
	return outage
}

// compare holds the dry run to the outcome of the task.
func (t *trial) compare(ctx context.Context) (outcome string, err error) {
	b := t.breakage
	_, refusal := t.task(ctx, b.task, "--dry-run")
	if err := t.compareCheck(ctx, refusal != nil); err != nil {
		return "", err
	}
	said, failure := t.task(ctx, b.task, "--yes")
	destination := []*lab.Host{t.old}
	if b.task == cutOver {
		destination = t.fleet
	}
	_, unmoved := t.primaryAmong(destination...)
	switch err := t.checkService(); {
	case err != nil:
		return "", fmt.Errorf("the application is stranded: %w\nThe task has said:\n%s", err, said)
	case refusal == nil && failure != nil:
		return "", fmt.Errorf("the dry run has passed, and the task has failed: %w", failure)
	case refusal != nil && b.isHarmless:
		return "", fmt.Errorf("the dry run refuses a move that can work: %w", refusal)
	case refusal != nil && (failure == nil || unmoved == nil || strings.Contains(said, "[1/")):
		return "", fmt.Errorf("the dry run has refused, and the task has begun all the same:\n%s", said)
	case refusal != nil:
		return "the dry run refuses, and so does the task", nil
	case unmoved != nil:
		return "", fmt.Errorf("the task has passed, and the primary has not moved: %w", unmoved)
	case b.after != nil:
		if err := b.after(t.site); err != nil {
			return "", fmt.Errorf("after the task: %w", err)
		}
	}
	return "the dry run passes, and so does the task", nil
}

// compareCheck requires that check has seen what the dry run has, if that is a matter of connections.
func (t *trial) compareCheck(ctx context.Context, isRefused bool) error {
	b := t.breakage
	if !b.isSeenByCheck && !b.isHarmless {
		return nil
	}
	said, err := t.task(ctx, "check")
	switch isNamed := strings.Contains(said, b.task+" would "); {
	case b.failsCheck && !isNamed, b.isHarmless && !b.failsCheck && (err != nil || isNamed), isRefused && !isNamed:
		return fmt.Errorf("check disagrees with the dry run:\n%s", said)
	case isRefused && (err != nil) != (b.task == cutOver || b.stopsFailovers):
		return fmt.Errorf("check has the wrong exit status:\n%s", said)
	}
	return nil
}
