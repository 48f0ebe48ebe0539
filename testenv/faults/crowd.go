package main

import (
	"context"
	"fmt"
	"time"

	"valkey/testenv"
	"valkey/testenv/traffic"
)

// crowdKind says which idle connections a cell has.
type crowdKind int

const (
	noCrowd crowdKind = iota
	// idleCrowd is at the application's front port.
	idleCrowd
	// movingCrowd nearly fills maxclients, through the front ports of the struck machine and of a spared one.
	movingCrowd
)

const (
	idleCrowdSize = 3000

	// Both halves of the moving crowd fit beside the other clients, and a third would not.
	smallMaxclients = 400
	halfCrowdSize   = 160
	// moveEvery paces the attempts of a crowd that is refused.
	moveEvery = 250 * time.Millisecond
)

// crowdResult is what a trial has shown about its crowd.
type crowdResult struct {
	// Closed describes a connection that was no longer served in the end.
	Closed string
	// Moved is the time from the fault until all connections of the struck machine were served elsewhere, or until they
	// gave up. Refused is the last refusal on the way.
	Moved   time.Duration
	Refused string
	// Before and After are the idle crowd's costs. LinksMax is the most links that were seen from the fault on.
	Before, After cost
	LinksMax      int
}

// crowd is a cell's idle connections. Its methods are the stages of a trial, and do nothing in a cell without a crowd.
type crowd struct {
	site *site
	// staying keeps its connections, and moving loses its machine.
	staying, moving traffic.Crowd
	result          crowdResult
}

// gather connects the crowd. The caller must close it even after an error.
func (s *site) gather(ctx context.Context) (c *crowd, err error) {
	c = &crowd{site: s}
	switch s.cell.fault.crowd {
	case noCrowd:
	case idleCrowd:
		c.staying = traffic.Crowd{Dialer: s.dialer(s.application), Password: password}
		if err := c.staying.Grow(fmt.Sprint(loopback, ":", frontPort), idleCrowdSize); err != nil {
			return c, err
		}
		c.result.Before, err = s.measureCost(ctx)
	case movingCrowd:
		route := s.route()
		c.staying = traffic.Crowd{Dialer: route.Dialer, Password: password}
		c.moving = c.staying
		if err := c.moving.Grow(route.Addrs[0], halfCrowdSize); err != nil {
			return c, err
		}
		err = c.staying.Grow(route.Addrs[1], halfCrowdSize)
	}
	return c, err
}

// react runs beside each strike, until ctx ends at the repair.
func (c *crowd) react(ctx context.Context) error {
	switch c.site.cell.fault.crowd {
	case noCrowd:
	case idleCrowd:
		<-ctx.Done()
		return c.noteLinks()
	case movingCrowd:
		c.move(ctx)
	}
	return nil
}

// move goes to the next front port once the clients' timeouts have told them that their machine is gone.
func (c *crowd) move(ctx context.Context) {
	struck := time.Now()
	next := c.site.route().Addrs[1]
	_ = testenv.Pause(ctx, advisedTimeout) // The fault lasts longer.
	c.moving.Close()
	for ; ctx.Err() == nil; _ = testenv.Pause(ctx, moveEvery) {
		err := c.moving.Grow(next, halfCrowdSize)
		if err == nil {
			break
		}
		c.result.Refused = err.Error()
	}
	c.result.Moved = time.Since(struck)
}

func (c *crowd) noteLinks() error {
	links, err := c.site.countLinks()
	c.result.LinksMax = max(c.result.LinksMax, links)
	return err
}

// examine takes the last measures of a fault that was repaired at that moment.
func (c *crowd) examine(ctx context.Context, repaired time.Time) (_ crowdResult, err error) {
	if c.site.cell.fault.crowd == idleCrowd {
		if err := testenv.Pause(ctx, time.Until(repaired.Add(calmWithin))); err != nil {
			return c.result, err
		}
		c.result.After, err = c.site.measureCost(ctx)
		c.result.LinksMax = max(c.result.LinksMax, c.result.After.Links)
	}
	if closed := c.staying.Check(); closed != nil {
		c.result.Closed = closed.Error()
	}
	return c.result, err
}

func (c *crowd) close() {
	c.staying.Close()
	c.moving.Close()
}
