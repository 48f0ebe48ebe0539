package main

import (
	"context"
	"errors"
	"slices"
	"time"

	"valkey/testenv/lab"
)

const (
	stormSteps = 12
	// stormStepMax is about a failover, so that most steps fall into the fleet's reaction to the one before.
	stormStepMax = 1500 * time.Millisecond
)

// storm piles random faults on each other, and undoes some of them in between.
type storm struct {
	*pairFleet
	// syncsAll says that the servers have appendfsync always.
	syncsAll bool
	// died is when each server last ended, by the clock of the run.
	died map[*lab.Host]time.Duration
	down hosts
}

// storm may need FORCE in the end, unless the servers keep their data ids by syncing every write.
func (f *pairFleet) storm(ctx context.Context, syncsAll bool) error {
	s := &storm{pairFleet: f, syncsAll: syncsAll, died: map[*lab.Host]time.Duration{}}
	for range stormSteps {
		if err := errors.Join(s.step(ctx), f.waitUpTo(ctx, stormStepMax)); err != nil {
			return err
		}
	}
	if syncsAll {
		return nil
	}
	return f.recoverByForce(ctx)
}

func (s *storm) step(ctx context.Context) error {
	victim := s.pick(slices.Concat(s.servers, s.nodes())) // A server is twice as likely as a sentinel.
	switch s.rng.IntN(10) {
	case 0:
		return s.end(s.kill, victim)
	case 1, 2:
		return s.end(s.cutPower, s.machine(victim)...)
	case 3:
		return s.cutOff(append(s.machine(victim), s.near))
	case 4:
		s.say("  cutting the servers from each other")
		return lab.Partition(s.servers[:1], s.servers[1:])
	case 5:
		if slices.Contains(s.down, victim) {
			return nil
		}
		return s.freeze(ctx, victim)
	case 6:
		s.say("  healing the network")
		return s.lab.Heal()
	}
	if len(s.down) == 0 {
		return s.failover(ctx)
	}
	back := s.machine(s.pick(s.down))
	s.down = without(s.down, back...)
	return s.start(back...)
}

// end strikes the victims, unless that could destroy the last copy of a write.
func (s *storm) end(strike func(...*lab.Host) error, victims ...*lab.Host) error {
	victims = slices.DeleteFunc(victims, s.mayHaveLastCopy)
	if len(victims) == 0 {
		return nil
	}
	err := strike(victims...)
	s.down = append(without(s.down, victims...), victims...)
	for _, h := range victims {
		s.died[h] = time.Since(s.began)
	}
	return err
}

// mayHaveLastCopy reports whether h is a server whose partner has died with unsynced writes. Any write that is
// acknowledged later ends that: either both servers have all writes again, or one has synced them.
func (s *storm) mayHaveLastCopy(h *lab.Host) bool {
	if s.syncsAll || !slices.Contains(s.servers, h) {
		return false
	}
	died, hasDied := s.died[s.other(h)]
	return hasDied && s.load.wroteSince(died, nil) != nil
}
