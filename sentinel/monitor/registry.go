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

// registry is the monitor's copy of what the ledger has agreed. It also does the upkeep that belongs to no watched
// primary: removing this sentinel and former members as watchers, and raising the ledger's level.
type registry struct {
	world     *observe.World
	primaries map[string]*ledger.Primary
	// leaving holds, by primary name, this sentinel's pending proposals to stop watching that primary (ledger.Unwatch),
	// until they are applied.
	leaving map[string]*env.Proposer
	// level is the newest version (level) of the ledger's record format that this sentinel can read.
	level int

	// upgrading is set while a proposed Upgrade awaits its outcome.
	upgrading bool
	// forgetting has the ids of the former members for which a proposed Forget awaits its outcome.
	forgetting map[string]bool
	coverage   *env.Timer
}

// watches reports whether the ledger has this sentinel as a watcher of a name.
func (r *registry) watches(name string) bool {
	return r.primaries[name] != nil && r.primaries[name].Watches(r.world.ID)
}

// leave removes this sentinel from the watchers of the named primary, as soon as the group can be reached. absent lists
// the watchers that this sentinel cannot hear; if only they would remain, the group stops watching the primary
// altogether.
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

// endLeaving stops proposing to leave (ledger.Unwatch) each primary that the ledger no longer lists this sentinel as
// watching.
func (r *registry) endLeaving() {
	for name, p := range r.leaving {
		if !r.watches(name) {
			p.Timer.Stop()
			delete(r.leaving, name)
		}
	}
}

// forgetFormerMembers proposes a ledger.Forget for each sentinel that has left the group but is still listed as
// watching a primary. Only the Raft leader does that.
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

// upgrade raises the ledger's record format to level 2, which every fleet uses; higher levels wait until a feature
// needs them. Only the Raft leader does that.
func (r *registry) upgrade() {
	if r.world.Leads() {
		r.upgradeTo(ledger.LevelStrict - 1)
	}
}

// upgradeTo proposes to raise the ledger's level (its record format version) to wanted, or as far toward it as every
// member is known to support.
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

// unsupported returns a warning that names the members not known to read the ledger level that feature needs, if there
// are any.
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

// reviewCoverage schedules the check that all members watch the same primaries (checkCoverage). It waits a second, so
// that one check suffices for all the log entries that a joining sentinel proposes.
func (r *registry) reviewCoverage() { r.coverage.At(r.world.Now + time.Second) }

// checkCoverage warns if the members do not all watch the same primaries, because a member that does not watch a
// primary still counts towards the majority. It warns only once a difference has lasted a minute, as operators add a
// primary to one sentinel after the other.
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
