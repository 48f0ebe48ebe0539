package search

import (
	"slices"

	"valkey/frontend/resp"
	"valkey/internal/clock"
	"valkey/server/engine"
	"valkey/server/engine/state"
	"valkey/server/engine/waiting"
	"valkey/server/search"
)

const (
	// cursorsMax is the most open cursors that one index may have.
	cursorsMax = 128
	// cursorBytesMax bounds the memory of all cursors together. If [budgetOf] returns less, that limit applies.
	cursorBytesMax = 1 << 30

	// cursorIDMax keeps ids within the integers that JavaScript and Lua represent exactly.
	cursorIDMax = 1 << 53
	// sweepMs is the interval between searches for cursors that have expired or whose index is gone.
	sweepMs = 1000
)

// cursor holds the rows of an aggregation that its client has yet to read. They were computed when the query ran, and
// do not reflect later writes.
type cursor struct {
	paging
	id   int
	ix   *search.Index
	user string

	rest table
	// bytes is the memory that the rows in rest take.
	bytes   int
	untilMs clock.Instant
}

// page holds the rows of one reply from a cursor.
type page struct {
	table
	// next is the id of the cursor, or 0 if no rows follow this page.
	next int
}

// fill stores an aggregation's rows in the cursor, and takes the first page.
func (k *cursor) fill(all table) page {
	k.rest = all
	for _, row := range all.rows {
		k.bytes += row.Bytes()
	}
	return k.take(k.count)
}

// take removes up to count rows from the cursor, and returns them as a page.
func (k *cursor) take(count int) page {
	p, taken := page{table: k.rest}, k.rest.rows[:min(count, len(k.rest.rows))]
	p.rows, k.rest.rows = slices.Clone(taken), k.rest.rows[len(taken):]
	clear(taken)
	for _, row := range p.rows {
		k.bytes -= row.Bytes()
	}
	if len(k.rest.rows) > 0 {
		p.next = k.id
	}
	return p
}

func (p page) write(w *resp.Writer, l layout) {
	w.Array(2)
	p.table.write(w, l)
	w.Int(int64(p.next))
}

// cursors holds the open cursors of one engine. The engine lock guards it.
type cursors struct {
	server  *engine.Parts
	indexes *search.Registry
	budget  *budget
	// open is an engine state bit that is set while any cursor is open.
	open state.Set

	byID   map[int]*cursor
	counts map[*search.Index]int
	// bytes is the memory that the rows of all open cursors take. It is also counted in budget.
	bytes   int
	sweptMs clock.Instant
}

func attachCursors(e *engine.Engine, indexes *search.Registry, b *budget) *cursors {
	cs := &cursors{
		server: &e.Parts, indexes: indexes, budget: b, open: e.States.New(),
		byID: map[int]*cursor{}, counts: map[*search.Index]int{},
	}
	e.AddStepper(engine.Stepper{When: cs.open, Step: cs.sweep})
	return cs
}

func userOf(c *engine.Call) string {
	if c.Client.User == nil {
		return ""
	}
	return c.Client.User.Name()
}

// prepare returns a new cursor without rows. Its id is random, so that an id from before a restart or from another node
// matches no cursor.
func (cs *cursors) prepare(c *engine.Call, ix *search.Index, p paging) *cursor {
	return &cursor{paging: p, id: 1 + cs.server.Rand.IntN(cursorIDMax-1), ix: ix, user: userOf(c)}
}

// keep registers k as open if it has rows left. It fails if that would exceed the limit on cursors or on their memory.
func (cs *cursors) keep(k *cursor) error {
	most := min(cursorBytesMax, budgetOf(cs.server))
	switch {
	case len(k.rest.rows) == 0:
		return nil
	case cs.counts[k.ix] >= cursorsMax:
		return errTooManyCursors
	case cs.bytes+k.bytes > most:
		return errBudget(most)
	}
	cs.add(k)
	return nil
}

func (cs *cursors) add(k *cursor) {
	k.untilMs = cs.server.Now().AddMs(int64(k.idleMs))
	cs.byID[k.id] = k
	cs.counts[k.ix]++
	cs.bytes += k.bytes
	cs.budget.used.Add(int64(k.bytes))
	cs.server.States.Set(cs.open, true)
}

func (cs *cursors) remove(k *cursor) {
	delete(cs.byID, k.id)
	cs.counts[k.ix]--
	if cs.counts[k.ix] == 0 {
		delete(cs.counts, k.ix)
	}
	cs.bytes -= k.bytes
	cs.budget.used.Add(-int64(k.bytes))
	cs.server.States.Set(cs.open, len(cs.byID) > 0)
}

// find returns the open cursor with the given id, or nil unless the client's user created it on ix.
func (cs *cursors) find(c *engine.Call, ix *search.Index, id int) *cursor {
	if k := cs.byID[id]; k != nil && k.ix == ix && k.user == userOf(c) && cs.server.Now() < k.untilMs {
		return k
	}
	return nil
}

// read takes the next page from k, and restarts its idle timeout.
func (cs *cursors) read(k *cursor, count int) page {
	cs.remove(k)
	p := k.take(count)
	if p.next != 0 {
		cs.add(k)
	}
	return p
}

func (cs *cursors) sweep(waiting.Run) (nextMs clock.Instant, more bool) {
	nowMs := cs.server.Now()
	if nowMs-cs.sweptMs < sweepMs {
		return 0, false
	}
	cs.sweptMs = nowMs
	for _, k := range cs.byID {
		if nowMs >= k.untilMs || cs.indexes.Find(k.ix.DB(), k.ix.Schema.Name) != k.ix {
			cs.remove(k)
		}
	}
	return 0, false
}
