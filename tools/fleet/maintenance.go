package main

import (
	"context"
	"errors"
	"fmt"
	"syscall"

	"github.com/redis/go-redis/v9"

	"valkey/testenv/ha"
	"valkey/testenv/traffic"
)

// maintenanceDemo restarts every server in turn, and counts what applications notice of it.
func maintenanceDemo(ctx context.Context, o options) error {
	redis.SetLogger(silent{})
	f, _, err := bring(ctx, o)
	if err != nil {
		return err
	}
	if f.Front == nil {
		return fmt.Errorf("the fleet in %s has no front port; %s", f.Dir, removalHint)
	}
	all := newApplications(ctx, traffic.TestPace)
	defer all.stop()
	for route, a := range all {
		client := f.ClientWithoutRetries(route)
		a.Queue("go-redis queue", client, client, 1, popMax)
		if err := a.Channel("go-redis channel", client, client); err != nil {
			return err
		}
	}
	fmt.Print("\nclients pass numbers through a queue (RPUSH, BLPOP) and a channel (PUBLISH, SUBSCRIBE)\n\n")
	return errors.Join(restartServers(ctx, f, all), all.report("restarts"))
}

func restartServers(ctx context.Context, f *ha.Fleet, all applications) error {
	primary, err := awaitService(ctx, f, all)
	if err != nil {
		return err
	}
	for _, server := range f.Servers {
		role := "a replica"
		if server == primary {
			role = "the primary"
		}
		if err := errors.Join(f.Kill(syscall.SIGTERM, server), f.Start(server)); err != nil {
			return err
		}
		if primary, err = awaitService(ctx, f, all); err != nil {
			return err
		}
		fmt.Printf("restarted %s, %s, with SIGTERM; %s leads\n", server.Name, role, primary.Name)
	}
	return nil
}
