package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"valkey/testenv"
	"valkey/testenv/ha"
	"valkey/testenv/traffic"
)

// popMax is the timeout of a worker's BLPOP.
const popMax = 5 * time.Second

var routes = []ha.Route{ha.ByFront, ha.BySentinels}

// applications has the same clients on each route.
type applications map[ha.Route]*traffic.Application

func newApplications(ctx context.Context, pace time.Duration) applications {
	all := applications{}
	for _, route := range routes {
		all[route] = traffic.NewApplication(ctx, pace)
		all[route].ArrivalMax = 0 // Each consumer is alone, so its numbers arrive in order.
	}
	return all
}

func (all applications) stop() {
	for _, a := range all {
		a.Stop()
	}
}

// awaitService waits until the fleet is healthy and every client makes progress.
func awaitService(ctx context.Context, f *ha.Fleet, all applications) (primary *ha.Node, err error) {
	ctx, cancel := context.WithTimeout(ctx, healthyMax)
	defer cancel()
	if err := testenv.Pause(ctx, warmUp); err != nil {
		return nil, err
	}
	if primary, err = f.AwaitHealthy(ctx); err != nil {
		return nil, err
	}
	return primary, all.awaitProgress()
}

func (all applications) awaitProgress() error {
	for route, a := range all {
		if err := a.AwaitService(time.Now(), healthyMax); err != nil {
			return fmt.Errorf("by the %s: %w", route, err)
		}
	}
	return nil
}

// report prints one row for all clients with the same route and name. It returns an error if clients of the front port
// noticed the disruptions, which events names.
func (all applications) report(events string) (err error) {
	const row = "%-10v  %-16v  %8v  %6v  %4v  %7v  %13v\n"
	fmt.Printf("\n"+row, "through", "clients", "received", "errors", "lost", "doubled", "longest pause")
	for _, route := range routes {
		outcomes, _ := all[route].Settle(0) // The demo has waited for service, or failed for lack of it.
		for _, o := range sumByClient(outcomes) {
			fmt.Printf(row, route, o.Client, o.Received, len(o.Errors), o.Lost, o.Doubled,
				fmt.Sprint(o.Pause.Milliseconds(), " ms"))
			if flaw := o.Flaw(); flaw != nil && route == ha.ByFront {
				err = errors.Join(err, fmt.Errorf("the front port has not hidden the %s: %w", events, flaw))
			}
		}
	}
	return err
}

func sumByClient(outcomes []traffic.Outcome) (sums []traffic.Outcome) {
	for _, o := range outcomes {
		if i := slices.IndexFunc(sums, func(sum traffic.Outcome) bool { return sum.Client == o.Client }); i >= 0 {
			sums[i] = traffic.Sum(sums[i], o)
		} else {
			sums = append(sums, o)
		}
	}
	return sums
}
