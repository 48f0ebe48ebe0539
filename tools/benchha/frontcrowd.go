package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"sync"
	"syscall"
	"time"

	"valkey/frontport"
	"valkey/testenv"
	"valkey/testenv/ha"
)

// crowdSize is how many front ports frontCrowd runs. They share this process, to fit a small machine's memory.
const crowdSize = 1000

// frontCrowd prints the CPU time of a strict fleet's processes, without front ports and with many idle ones.
func frontCrowd(ctx context.Context, o options) error {
	dir, err := os.MkdirTemp("", "valkey-ha-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir) //nolint:errcheck // a temporary folder that stays does no harm
	f, err := ha.Create(dir, ha.Options{Servers: o.ours, Sentinels: o.ours, DownAfter: time.Minute, Strict: true})
	if err != nil {
		return err
	}
	defer f.Kill(syscall.SIGKILL, f.All()...) //nolint:errcheck // a process may have ended already
	if err := f.Start(f.All()...); err != nil {
		return err
	}
	if _, err := f.AwaitHealthy(ctx); err != nil {
		return err
	}
	if err := printShares(ctx, f, o.idle); err != nil {
		return err
	}
	var running sync.WaitGroup
	defer running.Wait()
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	port := frontport.Options{Name: ha.Name, Wait: time.Second, MaxClients: 1, Threads: 1}
	for _, n := range f.Sentinels {
		port.Sentinels = append(port.Sentinels, frontport.Address{Host: "127.0.0.1", Port: n.Port()})
	}
	for range crowdSize {
		l, err := new(net.ListenConfig).Listen(ctx, "tcp", "127.0.0.1:0")
		if err != nil {
			return err
		}
		running.Go(func() { stop(frontport.Serve(ctx, port, l)) }) // The goroutine ends with ctx.
		if testenv.Pause(ctx, 10*time.Millisecond) != nil {        // Real ones do not start in step.
			return context.Cause(ctx)
		}
	}
	return errors.Join(testenv.Pause(ctx, idleSettle), printShares(ctx, f, o.idle))
}

// printShares watches the fleet's processes for the time d.
func printShares(ctx context.Context, f *ha.Fleet, d time.Duration) (err error) {
	before := map[*ha.Node]time.Duration{}
	for _, n := range f.All() {
		if before[n], err = testenv.CPUTime(n.PID); err != nil {
			return err
		}
	}
	if err := testenv.Pause(ctx, d); err != nil {
		return err
	}
	for _, n := range f.All() {
		used, err := testenv.CPUTime(n.PID)
		info, infoErr := ha.Info(n, "clients")
		if err := errors.Join(err, infoErr); err != nil {
			return err
		}
		fmt.Printf("%-20s %-12s %5s connections %6.2f %% of a core\n", "front-crowd", n.Name, info["connected_clients"],
			float64(used-before[n])/float64(d)*100)
	}
	return nil
}
