package frontsim

import (
	"fmt"
	"slices"
	"time"
)

// This file is the operator of a cluster, who adds and removes shards whatever else goes on.

const (
	// shardsMax bounds the shards that a cluster has at a time, and so its ports.
	shardsMax = 4
	// reshapePauseMax is the longest time between two changes.
	reshapePauseMax = 12 * time.Second
	// lifetimeShardsMax bounds the shards that a cluster ever has, since each costs time.
	lifetimeShardsMax = 12
)

// reshape goes on until the last fault has begun and ended.
func (w *world) reshape() {
	w.After(w.Between(0, reshapePauseMax), func() {
		if w.hasSuffered && w.Now > w.healsAt {
			return
		}
		w.reshape()
		f := pick(w, w.ports).process.first().standing.fleet
		// The faults alone would too rarely have a sentinel miss a change, above all one of the first port.
		if w.Chance(3) || f.layout().isVacant(0) {
			lagSentinel(w)(w.Between(0, 2*placeMax))
			w.review()
		}
		switch watched := f.watched(); {
		case f.isTornDown || len(f.shards) == lifetimeShardsMax:
			return
		case len(watched) == 1 || len(watched) < shardsMax && w.Chance(2):
			f.addShard()
		default:
			f.removeShard(pick(w, watched))
		}
		w.review()
	})
}

func (f *fleet) addShard() {
	s := f.newShard(f.drawName())
	if f.layout().isVacant(0) { // The port's former shard then has the higher epoch, as an older one usually does.
		s.epoch = 0
	}
	for _, m := range f.hosts {
		s.install(m)
	}
	s.promote(pick(f.w, slices.DeleteFunc(slices.Clone(s.servers), func(one *server) bool { return !s.hasReplica(one) })))
	f.agree()
	f.w.Logf("%v is added, in epoch %d, on port %d", s, s.epoch, f.layout().ports[s.ID])
}

// drawName sometimes returns the name of a removed shard, as when an operator replaces one.
func (f *fleet) drawName() string {
	name := pick(f.w, f.shards).Name
	if slices.ContainsFunc(f.watched(), func(s *shard) bool { return s.Name == name }) {
		return f.unusedName()
	}
	return name
}

func (f *fleet) unusedName() string { return fmt.Sprint("shard", len(f.shards)) }

// removeShard leaves the servers running for a while. They answer all requests, where real ones would redirect them.
func (f *fleet) removeShard(s *shard) {
	w := f.w
	if !s.primary.hasLease() {
		return
	}
	w.Logf("%v is removed, in epoch %d", s, s.epoch)
	s.isRemoved = true
	f.agree()
	w.After(w.Between(0, pick(w, []time.Duration{time.Second, 20 * time.Second})), func() {
		w.Logf("the servers of %v are stopped", s)
		s.stop()
		w.review()
	})
}
