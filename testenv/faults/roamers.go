package main

import (
	"context"
	"slices"
	"time"

	"valkey/testenv"
	"valkey/testenv/traffic"
)

// The names of the clients that use the front ports on the fleet's machines.
const (
	roamingCounter    = "roaming-counter"
	roamingWorker     = "roaming-worker"
	roamingSubscriber = "roaming-subscriber"
	roamingWriter     = "roaming-writer"
)

var roamerNames = []string{roamingCounter, roamingWorker, roamingSubscriber, roamingWriter}

// startRoamers is like [site.startClients]. It starts none unless the cell has them, and the subject has front ports.
func (s *site) startRoamers(ctx context.Context) (*traffic.Application, error) {
	a := traffic.NewApplication(ctx, quickPace)
	a.ArrivalMax = arrivalMax
	if !s.cell.fault.hasRoamers || s.subject.isStock() {
		return a, nil
	}
	route := s.route()
	a.RoamingWriter(roamingWriter, route, advisedTimeout)
	a.Pace = slowPace
	a.RoamingCounter(roamingCounter, route)
	a.RoamingWorker(roamingWorker, s.connect(s.producers, patient), route)
	if err := a.RoamingSubscriber(roamingSubscriber, s.connect(s.producers, patient), route); err != nil {
		return a, err
	}
	return a, a.AwaitService(time.Now(), testenv.Patience)
}

// route leads from the producers' machine to the fleet's front ports, and begins with the one that is struck.
func (s *site) route() traffic.Route {
	route := traffic.Route{Dialer: s.dialer(s.producers), Password: password}
	struck := slices.Index(s.fleet, s.target(s.cell.place).machines[0])
	for _, m := range slices.Concat(s.fleet[struck:], s.fleet[:struck]) {
		route.Addrs = append(route.Addrs, m.Addr(frontPort))
	}
	return route
}

// awaitFleetFronts returns when the front ports on the fleet's machines serve. A client that was refused at its start
// would move on, and so miss the fault.
func (s *site) awaitFleetFronts(ctx context.Context) error {
	for _, m := range s.fleet {
		if m.front == nil {
			continue
		}
		err := testenv.Poll(ctx, testenv.Patience, func() error {
			probe := traffic.Crowd{Dialer: s.dialer(s.producers), Password: password}
			defer probe.Close()
			return probe.Grow(m.Addr(frontPort), 1)
		})
		if err != nil {
			return err
		}
	}
	return nil
}
