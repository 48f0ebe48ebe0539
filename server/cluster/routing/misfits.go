package routing

import (
	"cmp"
	"maps"
	"slices"
	"strconv"

	"valkey/server/engine"
	"valkey/server/engine/state"
)

// Misfit is a kind of client request that works in a fleet, but will fail once the fleet becomes a cluster.
type Misfit struct {
	Kind    string
	Subject string // Subject is a command, a script, a function, or a database's number.
}

// The kinds of Misfit.
const (
	misfitCrossSlot   = "cross-slot"   // A command or transaction has keys in several slots.
	misfitScriptSlots = "script-slots" // A script calls a command on a second slot.
	misfitDatabase    = "database"     // Most cluster clients cannot select a database.
	misfitUnavailable = "unavailable"  // A cluster refuses the command, or this form of it.
)

// misfits counts the requests that would fail in a cluster (see Misfit), on a node of a strict cluster that has no slot
// map yet.
type misfits struct {
	// counts and databases stay small, since their subjects are only ever command names and database numbers.
	counts    map[Misfit]int64
	databases map[int]int64
	// strays starts again with the slot map, and goes on while the shard has all slots.
	strays strays
}

func (m *misfits) count(kind, subject string) {
	if m.counts == nil {
		m.counts = map[Misfit]int64{}
	}
	m.counts[Misfit{kind, subject}]++
}

// note counts the ways in which a client's command would fail in a cluster. crossSlot is the error that SlotOf returned
// for the command, if any.
func (m *misfits) note(c *engine.Call, crossSlot error) {
	if crossSlot != nil {
		m.count(misfitCrossSlot, c.Cmd.FullName)
	}
	if cl := c.Client; cl.DB != 0 && (cl.Route.Keyed || crossSlot != nil) {
		if m.databases == nil {
			m.databases = map[int]int64{}
		}
		m.databases[cl.DB]++
	}
}

// MisfitCount is how often a Misfit has occurred.
type MisfitCount struct {
	Misfit
	Count int64
}

// Misfits returns, sorted, the counts of requests that would fail in a cluster (see Misfit), since startup or CONFIG
// RESETSTAT.
func (r *Router) Misfits() (all []MisfitCount) {
	for misfit, count := range r.misfits.counts {
		all = append(all, MisfitCount{misfit, count})
	}
	for misfit, count := range r.misfits.strays {
		all = append(all, MisfitCount{misfit, count})
	}
	slices.SortFunc(all, func(a, b MisfitCount) int {
		return cmp.Or(cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Subject, b.Subject))
	})
	for _, db := range slices.Sorted(maps.Keys(r.misfits.databases)) {
		all = append(all, MisfitCount{Misfit{misfitDatabase, strconv.Itoa(db)}, r.misfits.databases[db]})
	}
	return all
}

// Unavailable reports whether c, a command that cluster mode forbids, must be refused. A node that still acts as a
// standalone server allows it, and counts it as a Misfit.
func Unavailable(c *engine.Call) bool {
	if c.Server.States.Any(state.Unsharded) && !c.Replayed() {
		Of(c.Server).misfits.count(misfitUnavailable, c.Cmd.FullName)
	}
	return c.Server.Clustered()
}
