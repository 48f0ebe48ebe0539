package monitor

import (
	"maps"
	"slices"
	"strings"
	"time"

	"valkey/sentinel/ledger"
	"valkey/sentinel/monitor/env"
	"valkey/sentinel/monitor/observe"
	"valkey/sentinel/warning"
)

// registry is the monitor's copy of what the ledger has agreed, and the upkeep of it that concerns no watched primary:
// withdrawing this sentinel and former members from names, and raising the ledger's level.
type registry struct {
	world     *observe.World
	primaries map[string]*ledger.Primary
	leaving   map[string]*env.Proposer // by name: withdrawals of this sentinel that are not applied yet
	level     int                      // of the records that this sentinel reads

	upgrading  bool            // an Upgrade awaits its outcome
	forgetting map[string]bool // by member: a Forget does
	coverage   *env.Timer
}

// watches reports whether the ledger has this sentinel as a watcher of a name.
func (r *registry) watches(name string) bool {
	return r.primaries[name] != nil && r.primaries[name].Watches(r.world.ID)
}

// leave withdraws this sentinel from a name, as soon as the group can be told. absent are the watchers that are not to
// keep the name open.
func (r *registry) leave(name string, absent []string) {
	if r.leaving[name] != nil || !r.watches(name) {
		return
	}
	p := &env.Proposer{Env: r.world.Env, Name: name}
	p.Timer, r.leaving[name] = r.world.NewTimer(func() {
		if p.Ready() {
			p.Offer(&ledger.Unwatch{Ref: r.primaries[name].Ref, Absent: absent})
		}
	}), p
	p.Timer.Touch()
}

// endLeaving ends the withdrawals that the ledger shows.
func (r *registry) endLeaving() {
	for name, p := range r.leaving {
		if !r.watches(name) {
			p.Timer.Stop()
			delete(r.leaving, name)
		}
	}
}

// forgetFormerMembers withdraws sentinels that have left the group from what they watched. The leader does that.
func (r *registry) forgetFormerMembers() {
	w := r.world
	if !w.Leads() || len(w.Standing.Members) == 0 {
		return
	}
	for _, p := range r.primaries {
		for _, id := range p.Watchers {
			if !w.Standing.Has(id) && !r.forgetting[id] {
				r.forgetting[id] = true
				w.Propose(func(error) { delete(r.forgetting, id) }, &ledger.Forget{Member: id})
			}
		}
	}
}

// upgrade raises the ledger to the level that every fleet uses. The leader does that.
func (r *registry) upgrade() {
	if r.world.Leads() {
		r.upgradeTo(ledger.LevelStrict - 1)
	}
}

// upgradeTo raises the ledger's level as far towards one as every member has shown that it reads.
func (r *registry) upgradeTo(wanted int) {
	w, level := r.world, min(r.level, wanted)
	for _, id := range w.Standing.Members {
		if s := w.Sentinels[id]; s != nil {
			level = min(level, s.Level)
		} else if id != w.ID {
			return
		}
	}
	if w.Standing.InContact && !r.upgrading && level > w.AgreedLevel {
		r.upgrading = true
		w.Propose(func(error) { r.upgrading = false }, &ledger.Upgrade{Level: level})
	}
}

// unsupported names the members that have not shown that they read the level that a feature needs.
func (r *registry) unsupported(feature string, level int) (none warning.Warning) {
	w := r.world
	older := slices.DeleteFunc(slices.Clone(w.Standing.Members), func(id string) bool {
		return id == w.ID && r.level >= level || w.Sentinels[id] != nil && w.Sentinels[id].Level >= level
	})
	if len(older) == 0 {
		return none
	}
	return warning.OlderMembers.With(feature, warning.List(older, ", ", strings.Clone))
}

// reviewCoverage has the coverage checked soon: once for all the entries of a sentinel that joins.
func (r *registry) reviewCoverage() { r.coverage.At(r.world.Now + time.Second) }

// checkCoverage warns if the members do not watch the same primaries: a member that is absent from a fleet still counts
// towards the majority. A difference has to last, as operators add a primary to one sentinel after the other.
func (r *registry) checkCoverage() {
	w := r.world
	var gaps []string
	for _, name := range slices.Sorted(maps.Keys(r.primaries)) {
		if missing := slices.DeleteFunc(slices.Clone(w.Standing.Members), r.primaries[name].Watches); len(missing) > 0 {
			gaps = append(gaps, name+" is not watched by "+strings.Join(missing, ", "))
		}
	}
	if len(gaps) > 0 && w.Standing.Formed {
		uneven := warning.UnevenCoverage.With(warning.List(gaps, "; ", strings.Clone))
		r.coverage.At(w.Now + time.Minute)
		if w.Warnings.Lasts(uneven, w.Now, time.Minute, time.Hour) {
			w.Log(uneven)
		}
	}
	w.Warnings.Sweep(w.Now)
}
