package frontsim

import (
	"slices"
	"time"
)

// This file judges clause 5: constants bound the links and the dials, and a fault leaves no cost behind.

const (
	// linksMax and dialsPerSecondMax are the constants, for each of the links that a healthy front port needs. They are
	// far below the sessions of a crowded seed.
	linksMax          = 64
	dialsPerSecondMax = 80
	// calmDialsPerSecondMax leaves room for a probe of each server, and for the first link of each kind.
	calmDialsPerSecondMax = 8
	// entries is the number of ways in which clients come, by loopback or not. They cannot share a link.
	entries = 2
	// probeMax is the age from which a connection to a server is no mere probe.
	probeMax = 3 * time.Second
)

func (s *shape) healthyLinks() int { return entries * s.serverLoops }

// judgeDial is called when a front port sends the first SYN of a connection to a server.
func (w *world) judgeDial(r *servicePort, link *socket) {
	s := &r.standing
	s.links = slices.DeleteFunc(append(s.links, link), func(k *socket) bool { return k.isClosed })
	if len(s.links) > linksMax*w.shape.healthyLinks() {
		w.fail(bounded, "%v has %d connections to servers, for %d clients", r, len(s.links), len(s.clients))
	}
	s.dials = append(s.dials, w.Now)
	for s.dials[0] <= w.Now-time.Second {
		s.dials = s.dials[1:]
	}
	limit := dialsPerSecondMax * w.shape.healthyLinks()
	if s.calmFor() > recoveryMax+time.Second {
		limit = calmDialsPerSecondMax
	}
	if len(s.dials) > limit {
		w.fail(bounded, "%v has dialed %d times in a second, for %d clients", r, len(s.dials), len(s.clients))
	}
}

// judgeCost compares a front port that has been left in peace with a new one. Pings and packets follow from the number
// of links and the size of their segments.
func (w *world) judgeCost(r *servicePort) {
	s := &r.standing
	if s.calmFor() < recoveryMax {
		return
	}
	if len(s.troubled) > 1 {
		w.count(healed)
	}
	var links, small int
	for _, k := range s.links {
		// Sessions stay on the links that were begun with a former certificate, which is no fault of the network.
		if k.isClosed || w.Now-k.openedAt < probeMax || k.openedAt < r.port.refusedUntil+dialMax {
			continue
		}
		links++
		if k.segmentBytes < fullSegmentBytes {
			small++
		}
	}
	if links > w.shape.healthyLinks() || small > 0 {
		w.fail(bounded, "%v still has %d links, %d of them with small packets, %v after its last trouble", r, links, small,
			s.calmFor())
	}
}
