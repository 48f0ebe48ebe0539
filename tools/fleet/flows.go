package main

import (
	"context"
	"errors"
	"fmt"

	"valkey/testenv"
	"valkey/testenv/ha"
)

// routedFlow is one of an application's message flows, with the route by which its clients reach the primary.
type routedFlow struct {
	*ha.Flow
	route ha.Route
}

func flowsOf(application *ha.Application, route ha.Route) (flows []routedFlow) {
	for _, flow := range application.Flows {
		flows = append(flows, routedFlow{flow, route})
	}
	return flows
}

// awaitService waits until the fleet is healthy and every flow makes progress.
func awaitService(ctx context.Context, f *ha.Fleet, flows []routedFlow) (primary *ha.Node, err error) {
	ctx, cancel := context.WithTimeout(ctx, healthyMax)
	defer cancel()
	if err := testenv.Pause(ctx, warmUp); err != nil {
		return nil, err
	}
	if primary, err = f.AwaitHealthy(ctx); err != nil {
		return nil, errors.Join(err, lossAtFront(flows))
	}
	return primary, awaitFlows(ctx, flows)
}

// awaitFlows waits until every flow makes progress.
func awaitFlows(ctx context.Context, flows []routedFlow) error {
	for _, flow := range flows {
		if err := flow.Await(ctx); err != nil {
			return errors.Join(fmt.Errorf("by the %s: %w", flow.route, err), lossAtFront(flows))
		}
	}
	return nil
}

// reportFlows prints one row for all flows with the same route and name. It returns an error if clients of the front
// port noticed the disruptions. events describes those disruptions for the error message.
func reportFlows(flows []routedFlow, events string) (err error) {
	type group struct {
		route ha.Route
		name  string
	}
	var groups []group
	outcomes := map[group]ha.Outcome{}
	for _, flow := range flows {
		g := group{flow.route, flow.Name}
		if _, known := outcomes[g]; !known {
			groups = append(groups, g)
		}
		outcomes[g] = outcomes[g].Plus(flow.Outcome())
	}
	const row = "%-10v  %-16v  %8v  %6v  %4v  %7v  %13v\n"
	fmt.Printf("\n"+row, "through", "clients", "received", "errors", "lost", "doubled", "longest pause")
	for _, g := range groups {
		o := outcomes[g]
		fmt.Printf(row, g.route, g.name, o.Received, len(o.Errors), o.Lost, o.Doubled,
			fmt.Sprint(o.Pause.Milliseconds(), " ms"))
		if g.route == ha.ByFront && !o.Flawless() {
			err = errors.Join(err, fmt.Errorf("the front port has not hidden the %s from the %s; its first errors: %q",
				events, g.name, o.Errors[:min(len(o.Errors), 3)]))
		}
	}
	return errors.Join(err, lossAtFront(flows))
}

// lossAtFront returns an error with the mark of lost data if the front port has lost or doubled anything. Without the
// mark, a test of the demo would be repeated as flaky.
func lossAtFront(flows []routedFlow) error {
	var sum ha.Outcome
	for _, flow := range flows {
		if flow.route == ha.ByFront {
			sum = sum.Plus(flow.Outcome())
		}
	}
	if sum.Lost == 0 && sum.Doubled == 0 {
		return nil
	}
	return fmt.Errorf("%s: %d lost and %d doubled through the front port", testenv.LostData, sum.Lost, sum.Doubled)
}
