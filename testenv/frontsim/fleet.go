package frontsim

import (
	"fmt"
	"slices"
	"time"
)

// fleet is three machines, each with a server of every shard, and their sentinels. Unless the world has clusters, it
// has one shard.
type fleet struct {
	w    *world
	name string
	// group is the id of the sentinels' group. A clone may have that of its original.
	group     string
	hosts     []*machine
	sentinels []*sentinel
	// shards includes the removed ones.
	shards []*shard
	// layouts has all that the sentinels have agreed on, oldest first.
	layouts []*layout

	// troubledUntil keeps a second fault of a machine or sentinel from beginning during the first.
	troubledUntil time.Duration
	isTornDown    bool
}

const (
	fleetMachines = 3
	// firstName is --name, which the first shard of every fleet has.
	firstName = "mymaster"
)

func (w *world) newFleet() *fleet {
	f := &fleet{w: w, name: string(rune('A' + len(w.fleets))), group: w.newID()}
	w.fleets = append(w.fleets, f)
	f.newShard(firstName)
	for len(f.shards) < w.shape.shards {
		f.newShard(f.unusedName())
	}
	for i := range fleetMachines {
		m := w.newMachine(fmt.Sprint(f.name, i+1))
		f.hosts = append(f.hosts, m)
		for _, s := range f.shards {
			s.install(m)
		}
		f.sentinels = append(f.sentinels, newSentinel(f, m))
	}
	for _, s := range f.shards {
		s.promote(pick(w, s.servers))
	}
	f.agree()
	return f
}

func (f *fleet) String() string { return "fleet " + f.name }

// watched returns the shards that have not been removed, oldest first.
func (f *fleet) watched() []*shard {
	return slices.DeleteFunc(slices.Clone(f.shards), func(s *shard) bool { return s.isRemoved })
}

// review does what the sentinels would, after any change of the world.
func (f *fleet) review() {
	for _, s := range f.shards {
		s.review()
	}
	for _, s := range f.sentinels {
		s.review()
	}
}

// tearDown ends the servers and sentinels for good. The machines and their front ports stay.
func (f *fleet) tearDown() {
	f.isTornDown = true
	for _, s := range f.shards {
		s.stop()
	}
	for _, s := range f.sentinels {
		s.isRetired = true
	}
}
