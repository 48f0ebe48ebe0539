package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"syscall"

	"github.com/redis/go-redis/v9"

	"valkey/testenv/ha"
	"valkey/testenv/traffic"
)

const (
	crashes = 3
	// applicationsPerRoute is large enough that every crash catches commands that have run but are not answered yet.
	applicationsPerRoute = 8
)

// crashDemo kills the primary of a strict fleet repeatedly, and counts what applications notice of it. It uses a
// temporary fleet, because the one from `make up` may not be strict. The folder is kept only after a failure.
func crashDemo(ctx context.Context, o options) (err error) {
	redis.SetLogger(silent{})
	if o.dir, err = os.MkdirTemp("", "valkey-crash-demo-"); err != nil {
		return err
	}
	o.port = 0
	o.exactlyOnce, o.shipped = true, true
	f, err := ha.Create(o.dir, o.fleet())
	if err == nil {
		err = crashUnderClients(ctx, f)
		err = errors.Join(err, f.Kill(syscall.SIGKILL, f.All()...))
	}
	if err != nil {
		return fmt.Errorf("%w\nthe logs are in %s", err, o.dir)
	}
	return os.RemoveAll(o.dir)
}

func crashUnderClients(ctx context.Context, f *ha.Fleet) error {
	fmt.Println("starting a strict fleet and a front port, as `make up EXACTLY_ONCE=1` does ...")
	if err := f.Start(f.All()...); err != nil {
		return err
	}
	if _, err := awaitService(ctx, f, nil); err != nil {
		return err
	}
	all := newApplications(ctx, traffic.FlatOut)
	defer all.stop()
	for route, a := range all {
		for range applicationsPerRoute {
			client := f.Client(route)
			a.Queue("go-redis queue", client, client, 1, popMax)
			a.Counter("go-redis counter", client)
		}
	}
	fmt.Print("clients at their default settings use queues (RPUSH, BLPOP) and counters (INCR)\n\n")
	return errors.Join(crashPrimaries(ctx, f, all), all.report("crashes"))
}

func crashPrimaries(ctx context.Context, f *ha.Fleet, all applications) error {
	primary, err := awaitService(ctx, f, all)
	if err != nil {
		return err
	}
	for range crashes {
		victim := primary
		if err := f.Kill(syscall.SIGKILL, victim); err != nil {
			return err
		}
		if err := errors.Join(all.awaitProgress(), f.Start(victim)); err != nil {
			return err
		}
		if primary, err = awaitService(ctx, f, all); err != nil {
			return err
		}
		fmt.Printf("killed %s, the primary, with SIGKILL; %s leads\n", victim.Name, primary.Name)
	}
	return nil
}
