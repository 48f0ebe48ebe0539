package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"valkey/testenv"
	"valkey/testenv/lab"
)

const (
	// calmWithin is the time after a repair from which the front port's contract promises the former cost.
	calmWithin = 10 * time.Second
	// costSample is long enough for the kernel's ticks to give a share of a core to 0.002.
	costSample = 5 * time.Second
)

// cost is what the application's load takes, as the kernel counts it.
type cost struct {
	// Links counts the front port's connections to servers.
	Links int
	// Cores is the share of a core that the front port and the servers use together.
	Cores float64
}

func (c cost) String() string { return fmt.Sprintf("%d links and %.2f cores", c.Links, c.Cores) }

func (s *site) measureCost(ctx context.Context) (cost, error) {
	began := time.Now()
	before, err1 := s.cpuTime()
	err2 := testenv.Pause(ctx, costSample)
	after, err3 := s.cpuTime()
	cores := float64(after-before) / float64(time.Since(began))
	links, err4 := s.countLinks()
	return cost{links, cores}, errors.Join(err1, err2, err3, err4)
}

// cpuTime counts all servers, so that a failover moves no cost out of sight.
func (s *site) cpuTime() (sum time.Duration, err error) {
	services := []*lab.Service{s.application.front}
	for _, m := range s.dataMachines() {
		services = append(services, m.server)
	}
	for _, service := range services {
		used, err := lab.CPUTime(service.PID())
		if err != nil {
			return 0, fmt.Errorf("%s: %w", service.Name, err)
		}
		sum += used
	}
	return sum, nil
}

// countLinks includes the few connections of the client that asks the sentinels.
func (s *site) countLinks() (int, error) {
	links, err := s.application.ConnectionsTo(serverPort)
	return len(links), err
}
