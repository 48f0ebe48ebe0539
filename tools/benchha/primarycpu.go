package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"sync"
	"time"

	"valkey/testenv"
	"valkey/testenv/ha"
)

// manyFronts is the number of front ports over which spreadLoads go, as if each application's machine had its own.
const manyFronts = 25

// spreadLoads are sent by one generator for each front port.
var spreadLoads = []fleetLoad{
	{"SET, 50 clients on 25 front ports", "-c 2 -d 64 -r 100000", setCommand},
	{"GET, 50 clients on 25 front ports", "-c 2 -r 100000", getCommand},
}

// The routes of comparePrimaryCPU.
const (
	ourPrimary   route = iota // through our front ports
	theirPrimary              // without a proxy
)

// comparePrimaryCPU prints the CPU time that a request costs the primary of each fleet. That limits a fleet whose
// processes have machines of their own, whereas the rates on one machine are mostly the generator's.
func comparePrimaryCPU(ctx context.Context, r *rig) error {
	if r.theirs == "" {
		fmt.Printf("%-20s SKIPPED: it needs -theirs\n", r.title)
		return nil
	}
	loads := slices.Concat(fleetLoads, spreadLoads)
	byLoad := make([]runRates, len(loads))
	for range fleetRuns {
		err := r.withFleets(ctx, "everysec", func(f fleetPair) error {
			run, err := r.capacities(ctx, f)
			for i, measured := range run {
				byLoad[i] = append(byLoad[i], measured)
			}
			return err
		})
		if err != nil {
			return err
		}
	}
	fmt.Printf("%s:\n\n| work | the primary's CPU, µs a request | ÷ Valkey without a proxy |\n|---|--:|--:|\n", r.title)
	for i, l := range loads {
		micros := byLoad[i].spread(2, func(r rates) float64 { return 1e6 / r[ourPrimary] })
		fmt.Printf("| %s | %s | %s |\n", l.name, micros, byLoad[i].ratio(theirPrimary, ourPrimary))
	}
	fmt.Println()
	return nil
}

// capacities measures fleetLoads and then spreadLoads, in requests for each second of the primary's CPU time.
func (r *rig) capacities(ctx context.Context, f fleetPair) (all []rates, err error) {
	measure := func(loads []fleetLoad, fronts []int) error {
		direct := slices.Repeat([]int{f.theirs.Servers[0].Port()}, len(fronts))
		sides := []loadedPrimary{ourPrimary: {f.ours.Servers[0], fronts}, theirPrimary: {f.theirs.Servers[0], direct}}
		for _, l := range loads {
			measured, err := medianTurns(len(sides), r.rounds, func(on route, requests int) (turn, error) {
				return sides[on].load(ctx, r.generator(), l, requests)
			})
			if err != nil {
				return fmt.Errorf("%s: %w", l.name, err)
			}
			all = append(all, measured)
		}
		return nil
	}
	ports := []int{f.ours.Front.Port()}
	if err := measure(fleetLoads, ports); err != nil {
		return nil, err
	}
	for len(ports) < manyFronts {
		p := r.newProcess()
		defer kill(p)
		if err := errors.Join(r.startFleetFront(p, f.ours), await(ctx, watchMax, p.answers)); err != nil {
			return nil, err
		}
		ports = append(ports, p.Port())
	}
	err = measure(spreadLoads, ports)
	return all, err
}

// loadedPrimary is a primary, with a port that leads to it for each generator.
type loadedPrimary struct {
	server *ha.Node
	ports  []int
}

// load divides the requests among the generators. The figure is the requests for each second of the primary's CPU time.
func (p loadedPrimary) load(ctx context.Context, generator string, l fleetLoad, requests int) (turn, error) {
	each := requests / len(p.ports)
	before, errBefore := p.cpu()
	began := time.Now()
	errs := make([]error, len(p.ports))
	var generators sync.WaitGroup
	for i, port := range p.ports {
		generators.Go(func() { _, errs[i] = l.send(ctx, generator, []string{"-p", strconv.Itoa(port)}, each) })
	}
	generators.Wait()
	took := time.Since(began)
	// A rewrite that the load has begun is part of its cost, and a child's time shows only once the child has ended.
	errRewrite := await(ctx, watchMax, p.rewritesNothing)
	after, errAfter := p.cpu()
	sent := float64(each * len(p.ports))
	return turn{rate: sent / took.Seconds(), figure: sent / (after - before).Seconds()},
		errors.Join(append(errs, errBefore, errRewrite, errAfter)...)
}

func (p loadedPrimary) rewritesNothing() error {
	info, err := ha.Info(p.server, "persistence")
	if err == nil && info["aof_rewrite_in_progress"] != "0" {
		return errors.New("the primary is still rewriting its AOF")
	}
	return err
}

// cpu includes the children that have ended, since Valkey forks for a rewrite of its AOF.
func (p loadedPrimary) cpu() (time.Duration, error) {
	own, err := testenv.CPUTime(p.server.PID)
	children, errChildren := testenv.EndedChildrenCPUTime(p.server.PID)
	return own + children, errors.Join(err, errChildren)
}
