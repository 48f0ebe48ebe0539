package routing

import (
	"cmp"
	"maps"
	"slices"
	"strconv"

	"valkey/server/engine"
	"valkey/server/engine/state"
)

// Misfit is something that clients of a fleet do, and that will not work once the fleet is a cluster.
type Misfit struct {
	Kind    string
	Subject string // Subject is a command's name, or a database's number.
}

// The kinds of Misfit.
const (
	misfitCrossSlot   = "cross-slot"   // A command or transaction has keys in several slots.
	misfitScriptSlots = "script-slots" // A script calls a command on a second slot.
	misfitDatabase    = "database"     // Most cluster clients cannot select a database.
	misfitUnavailable = "unavailable"  // A cluster refuses the command, or this form of it.
)

// misfits counts them on a node of a strict cluster that has no map yet. Subjects come from the command table and the
// range of databases, which bounds the counts' number.
type misfits struct {
	counts    map[Misfit]int64
	databases map[int]int64
}

func (m *misfits) count(kind, subject string) {
	if m.counts == nil {
		m.counts = map[Misfit]int64{}
	}
	m.counts[Misfit{kind, subject}]++
}

// note looks at a client's command, for which SlotOf has returned an error or nil.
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

// Misfits lists what has occurred since the start or CONFIG RESETSTAT, in order.
func (r *Router) Misfits() (all []MisfitCount) {
	for misfit, count := range r.misfits.counts {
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

// Unavailable reports whether a call that no cluster allows has to be refused. A fleet that may become one counts it.
func Unavailable(c *engine.Call) bool {
	if c.Server.States.Any(state.Unsharded) && !c.Replayed() {
		Of(c.Server).misfits.count(misfitUnavailable, c.Cmd.FullName)
	}
	return c.Server.Clustered()
}
