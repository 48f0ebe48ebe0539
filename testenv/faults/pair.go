package main

import (
	"regexp"
	"slices"
	"time"
)

// This file has what sets the cells of a pair apart: two servers that may serve alone, and a third machine with only a
// sentinel. Each such cell is compared with the same fault on three copies.

const (
	pairPrimary place = "pair-primary"
	pairReplica place = "pair-replica"
	pairLeader  place = "pair-leader"
	tieBreaker  place = "pair-tie-breaker"

	pairLines = "sync-serve-alone yes\n"
	// briefFreeze is too short for a failover, and long enough that the primary has not heard from its replica in time.
	briefFreeze = 700 * time.Millisecond
)

var inThePair = []place{pairPrimary, pairReplica, pairLeader, tieBreaker}

func (p place) isInPair() bool { return slices.Contains(inThePair, p) }

// ofThree returns the place that stands for p in a single fleet of three servers.
func (p place) ofThree() place {
	if i := slices.Index(inThePair, p); i >= 0 {
		return []place{primary, replica, leader, leader}[i]
	}
	return p.ofOneShard()
}

// allPlaces returns the fault's places, and those of the pair that they stand for.
func (f *fault) allPlaces() []place {
	isSpared := func(p place) bool { return !slices.Contains(f.places, p.ofThree()) }
	return slices.Concat(f.places, slices.DeleteFunc(slices.Clone(inThePair), isSpared))
}

// blamesOneServer reports whether the fault lies with one server's machine for good, and not between two machines.
// That server must not be the one that stays.
func (c cell) blamesOneServer() bool {
	return c.place.isInPair() && !c.fault.hasPeer && c.strikes() == 1
}

func (s *site) isPair() bool { return s.view.Options.Pair }

// ledAlone matches a server's log line about an in-sync set of one.
var ledAlone = regexp.MustCompile(`(?m)Strict mode leads a new set.* members=[^, \n]+( .*)?$`)

// leftAlone returns the names of the struck servers that have led an in-sync set of one.
func (s *site) leftAlone() (names []string) {
	aim := s.target(s.cell.place)
	for _, m := range aim.machines {
		isStruck := m.server != nil && (!s.cell.fault.ofProcess || slices.Contains(aim.processes, m.server))
		if isStruck && ledAlone.MatchString(m.server.Log()) {
			names = append(names, m.server.Name)
		}
	}
	return names
}
