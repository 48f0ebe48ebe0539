package search

import (
	"cmp"
	"context"
	"hash/maphash"
	"maps"
	"runtime"
	"slices"
	"sync/atomic"

	"valkey/server/cluster/topology"
	"valkey/server/engine"
	"valkey/server/search/schema"
	"valkey/store"
)

// Registry has the indexes of all databases, and is the engine's engine.Indexes. The engine lock guards it.
type Registry struct {
	engine *engine.Engine
	dbs    map[int]*catalog // of the databases that have an index
	all    []*Index
	busy   []*Index // those that have work

	bytes     int   // that they took when each was last counted
	countedMs int64 // when all were

	commandsNs [2]int64 // when the last two batches of commands began, the later one last

	view   *topology.View // that served was taken from; nil outside a cluster
	served topology.Slots // whose keys are documents

	Counts Counts

	reader           reader
	seed             maphash.Seed
	readers, writers pool
	procs            int // that the process may use
}

// Counts are for INFO. Any goroutine may change them.
type Counts struct {
	Waiting         atomic.Int64 // commands that wait for their turn or for a seat
	Walked, Scanned atomic.Int64 // filtered KNN queries, by their plan
	Saved           atomic.Int64 // times that definitions were taken for a snapshot
	Loaded, Refused atomic.Int64 // snapshots with definitions, by whether all were accepted
}

// catalog has the indexes of one database.
type catalog struct {
	byName   map[string]*Index
	byPrefix map[string][]*Index
	lengths  []int // of those prefixes, ascending, so that a write costs a lookup for each and not one for each index
}

// NewRegistry returns a registry without an index.
func NewRegistry(e *engine.Engine) *Registry {
	return &Registry{engine: e, dbs: map[int]*catalog{}, seed: maphash.MakeSeed(), procs: runtime.GOMAXPROCS(0)}
}

// All returns the indexes of all databases. The slice is good until the next change.
func (r *Registry) All() []*Index { return r.all }

// Find returns an index, or nil.
func (r *Registry) Find(db int, name string) *Index {
	if c := r.dbs[db]; c != nil {
		return c.byName[name]
	}
	return nil
}

// Names returns those of a database's indexes, in order.
func (r *Registry) Names(db int) []string {
	if c := r.dbs[db]; c != nil {
		return slices.Sorted(maps.Keys(c.byName))
	}
	return nil
}

// Create makes an index, in the place of one that has its name. With scan it also gets the keys that exist.
func (r *Registry) Create(db int, s *schema.Schema, scan bool) error {
	ix, err := newIndex(r, db, s)
	if err != nil {
		return err
	}
	if old := r.Find(db, s.Name); old != nil {
		r.Drop(old)
	}
	r.followTopology()
	r.resizePools()
	if r.dbs[db] == nil {
		r.dbs[db] = &catalog{byName: map[string]*Index{}, byPrefix: map[string][]*Index{}}
	}
	r.dbs[db].add(ix)
	r.all = append(r.all, ix)
	r.engine.SetIndexed(true)
	if scan && ix.db.Len() > 0 {
		ix.backfill = backfill{whole: true, keys: ix.db.Len()}
		r.schedule(ix)
	}
	if !ix.worker.alone {
		r.engine.Workers.Go(func(ctx context.Context) { // ends when the index is dropped, or with the server
			if ix.worker.run(ctx, &r.writers) {
				ix.free()
			}
		})
	}
	return nil
}

// Drop removes an index. Its goroutine frees the memory, which stops counting at once.
func (r *Registry) Drop(ix *Index) {
	c, isIt := r.dbs[ix.DB()], func(o *Index) bool { return o == ix }
	if c.remove(ix); len(c.byName) == 0 {
		delete(r.dbs, ix.DB())
	}
	r.all, r.busy = slices.DeleteFunc(r.all, isIt), slices.DeleteFunc(r.busy, isIt)
	r.engine.SetIndexed(len(r.all) > 0)
	ix.dropped, r.bytes = true, r.bytes-ix.counted
	for _, t := range ix.turns {
		t.open(errDropped)
	}
	ix.turns = nil
	if close(ix.worker.quit); ix.worker.alone {
		ix.free()
	}
}

func (ix *Index) free() {
	ix.worker.fields.Close()
	ix.docs.close()
}

// Close is engine.Indexes'.
func (r *Registry) Close() {
	for _, ix := range r.all {
		ix.free()
	}
}

func (c *catalog) add(ix *Index) {
	c.byName[ix.Schema.Name] = ix
	for _, p := range ix.Schema.Prefixes {
		c.byPrefix[p] = append(c.byPrefix[p], ix)
		if at, found := slices.BinarySearch(c.lengths, len(p)); !found {
			c.lengths = slices.Insert(c.lengths, at, len(p))
		}
	}
}

func (c *catalog) remove(ix *Index) {
	others := c.byName
	delete(others, ix.Schema.Name)
	*c = catalog{byName: others, byPrefix: map[string][]*Index{}}
	for _, o := range others {
		c.add(o)
	}
}

// covering yields the indexes that have a prefix of a key, once for each such prefix.
func (c *catalog) covering(key []byte, yield func(*Index)) {
	if c == nil {
		return
	}
	for _, n := range c.lengths {
		if n > len(key) {
			return
		}
		for _, ix := range c.byPrefix[string(key[:n])] {
			yield(ix)
		}
	}
}

// Changed is engine.Indexes'.
func (r *Registry) Changed(db int, key []byte) {
	r.dbs[db].covering(key, func(ix *Index) { ix.touch(key, r.engine.Store.Hash(key)) })
}

// Behind is engine.Indexes'.
func (r *Registry) Behind(db int, key []byte) (behind bool) {
	r.dbs[db].covering(key, func(ix *Index) { behind = behind || ix.behind() })
	return behind
}

// Flushed is engine.Indexes'. The indexes go with the keys, except in a cluster, where other shards still have them.
func (r *Registry) Flushed(db int) {
	for _, name := range r.Names(db) {
		ix := r.Find(db, name)
		if !r.engine.Config.ClusterEnabled || r.Create(db, ix.Schema, false) != nil {
			r.Drop(ix)
		}
	}
}

// Swapped is engine.Indexes'. The indexes go with the keys.
func (r *Registry) Swapped(a, b int) {
	moved := map[int]*catalog{a: r.dbs[b], b: r.dbs[a]}
	for db, c := range moved {
		if delete(r.dbs, db); c == nil {
			continue
		}
		r.dbs[db] = c
		for _, ix := range c.byName {
			ix.db = r.engine.Store.DB(db)
		}
	}
}

// Bytes is engine.Indexes'.
func (r *Registry) Bytes() int { return r.bytes }

// recount brings Bytes up to date for some indexes.
func (r *Registry) recount(indexes ...*Index) {
	for _, ix := range indexes {
		n := ix.bytes()
		r.bytes, ix.counted = r.bytes+n-ix.counted, n
	}
}

// schedule has an index stepped.
func (r *Registry) schedule(ix *Index) {
	if !ix.busy {
		ix.busy = true
		r.busy = append(r.busy, ix)
	}
}

// Step is engine.Indexes'. The indexes share a slice, and take turns at being first.
func (r *Registry) Step() (nextMs int64, more bool) {
	e := r.engine
	if age := e.NowMs() - r.countedMs; age >= recountMs || age < 0 {
		r.countedMs = e.NowMs()
		r.recount(r.all...)
	}
	if r.followTopology(); len(r.busy) == 0 || e.Gated(engine.GateLoading) {
		e.SetGate(engine.GateIndexing, false)
		return 0, false
	}
	r.resizePools()
	backfills := slices.ContainsFunc(r.busy, func(ix *Index) bool { return ix.backfill.active() })
	short := backfills && !e.MakeRoom()
	end, steps := e.Monotonic()+cmp.Or((e.LastNs-e.BatchNs)/2, int64(idleSlice)), 0
	over := func() bool {
		steps++
		return steps >= sliceSteps || e.Monotonic() >= end
	}
	behind, spent, crowded := false, false, r.crowded()
	r.busy = append(r.busy[1:], r.busy[0])
	r.busy = slices.DeleteFunc(r.busy, func(ix *Index) bool {
		ix.backfill.paused = short
		state := working
		if !spent {
			state = ix.step(over)
			r.recount(ix)
		}
		if spent = spent || state == working; state == working && crowded && ix.onlyBackfills() {
			state = waiting
		}
		more, behind = more || state == working, behind || ix.behind()
		if state == waiting && (ix.filling.Len() > 0 || !short) {
			nextMs = e.NowMs() + 1
		}
		ix.busy = state != idle
		return !ix.busy
	})
	e.SetGate(engine.GateIndexing, behind)
	return nextMs, more
}

// crowded reports whether batches of commands follow each other closely. Each Step that has work calls it once.
func (r *Registry) crowded() bool {
	e := r.engine
	if e.LastNs > e.BatchNs {
		r.commandsNs = [2]int64{r.commandsNs[1], e.BatchNs}
	}
	return r.commandsNs[0] > 0 && e.BatchNs-r.commandsNs[0] < int64(crowdedSpan)
}

// Writers returns how many indexes may be built at once.
func (r *Registry) Writers() int {
	return cmp.Or(int(r.engine.Config.SearchWriterThreads), max(r.procs-1, 1))
}

// resizePools follows the directives. By default graphs are built on all processors but one, which serves commands.
func (r *Registry) resizePools() {
	r.readers.resize(cmp.Or(int(r.engine.Config.SearchReaderThreads), r.procs))
	r.writers.resize(r.Writers())
}

// serves reports whether a key, known by its hash, is this shard's to answer for. One that is not may still lie here,
// while it is being deleted or before its slot has been handed over.
func (r *Registry) serves(hash uint64) bool { return r.view == nil || r.served.Has(store.SlotOf(hash)) }

// followTopology has the slots walked that have come or gone since the last call.
func (r *Registry) followTopology() {
	v := r.engine.ClusterView()
	if v == r.view {
		return
	}
	served := v.Myself.Shard().Slots
	for n := range v.Importing {
		served.Add(n)
	}
	var changed topology.Slots
	for i := range changed {
		changed[i] = served[i] ^ r.served[i]
	}
	r.view, r.served = v, served
	slots := slices.Collect(changed.All())
	for _, ix := range r.all {
		ix.rescan(slots)
	}
}

// SlotChanged is engine.Indexes'.
func (r *Registry) SlotChanged(slot int) {
	for _, ix := range r.all {
		ix.rescan([]int{slot})
	}
}
