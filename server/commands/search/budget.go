package search

import (
	"math"
	"sync/atomic"

	"valkey/server/engine"
	"valkey/server/engine/reclaim"
	"valkey/server/search"
)

// Aggregations and cursors together may hold 1/budgetShare of maxmemory, or budgetMin bytes if that is more.
const (
	budgetShare = 4
	budgetMin   = 8 << 20
)

// budget counts the bytes that aggregations and cursors hold. They are part of used_memory, but cause no eviction: a
// reporting query must not empty a cache.
type budget struct{ used atomic.Int64 }

// budgetOf returns the most bytes that aggregations and cursors may hold together. The caller holds the engine lock.
func budgetOf(server *engine.Parts) int {
	if server.Config.Maxmemory == 0 {
		return math.MaxInt
	}
	return max(int(server.Config.Maxmemory)/budgetShare, budgetMin)
}

// claim tracks the memory that one command has charged to the budget. Any goroutine may use it.
type claim struct {
	budget   *budget
	headroom reclaim.Headroom
	// most is the limit in bytes on all running aggregations and cursors together, as it stood when this claim was
	// created.
	most     int
	held     atomic.Int64
	exceeded atomic.Bool
}

func (m *module) newClaim() *claim {
	return &claim{budget: &m.budget, headroom: m.server.Memory.Headroom(), most: budgetOf(m.server)}
}

// grow charges n more bytes to the command, and reports whether both the budget and the process can afford them.
func (c *claim) grow(n int) bool {
	c.held.Add(int64(n))
	if c.budget.used.Add(int64(n)) > int64(c.most) && n > 0 {
		c.exceeded.Store(true)
		return false
	}
	return c.headroom.Heap(n)
}

// growBy charges the estimated size of rows to the command's share of the budget. It returns ErrNoRoom if they do not
// fit.
func (c *claim) growBy(rows ...search.Row) error {
	const rowBytes, valueBytes = 128, 32
	n := 0
	for i := range rows {
		n += rowBytes + len(rows[i].Key)
		for _, v := range rows[i].Values {
			n += valueBytes + len(v.Name) + len(v.Text)
		}
	}
	if !c.grow(n) {
		return search.ErrNoRoom
	}
	return nil
}

// mark returns a function that releases what is charged from now on. c may be nil.
func (c *claim) mark() (release func()) {
	if c == nil {
		return func() {}
	}
	before := c.held.Load()
	return func() { c.budget.used.Add(before - c.held.Swap(before)) }
}

// end releases all the memory that the command has charged to the budget. It returns err, replaced by the budget error
// if the command failed because the budget was exceeded.
func (c *claim) end(err error) error {
	c.budget.used.Add(-c.held.Swap(0))
	if err != nil && c.exceeded.Load() {
		return errBudget(c.most)
	}
	return err
}
