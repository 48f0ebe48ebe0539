package search

import (
	"cmp"
	"context"
	"hash/maphash"
	"maps"
	"runtime"
	"slices"
	"sync/atomic"

	"valkey/frontend/command"
	"valkey/internal/clock"
	"valkey/internal/slot"
	"valkey/server/cluster/routing"
	"valkey/server/cluster/topology"
	"valkey/server/engine"
	"valkey/server/engine/observe"
	"valkey/server/engine/state"
	"valkey/server/search/schema"
	"valkey/store"
)

// Registry holds the indexes of all databases. The engine lock guards it.
type Registry struct {
	server *engine.Parts
	// indexed is set while any index exists.
	indexed state.Set
	// stamped is set once a change of a definition has been given a timestamp, as happens in a cluster (see versions.go).
	// It stays set.
	stamped state.Set
	// lagging is set while an index may be so far behind that writes to its keys have to wait.
	lagging state.Set
	// dbs has a catalog for each database that has an index, and for no other.
	dbs map[int]*catalog
	all []*Index
	// busy holds the indexes that have work, in the order in which Step serves them.
	busy []*Index
	// paused is true while backfills wait because memory is short.
	paused bool

	// lists holds the dictionaries and synonyms of each database. A list is never empty and never changed in place.
	lists map[int]map[Subject][]string
	// stamps holds the time of the last change of each definition, by database, including dropped definitions
	// (tombstones). It is empty outside a cluster.
	stamps map[int]map[Subject]storedVersion
	// digests caches the result of Digest for each database. It is cleared when the version of any definition changes.
	digests map[int]string

	// bytes is the memory that the indexes took when each was last counted.
	bytes int
	// countedMs is the time at which all indexes were last counted.
	countedMs clock.Instant

	// commandsNs holds the monotonic start times of the last two batches of commands, the later one last. It is updated
	// only while an index has work.
	commandsNs [2]int64

	// view is the topology from which served was computed. It is nil outside a cluster.
	view *topology.View
	// served holds the slots whose keys are indexed: those that this shard owns or this node is importing.
	served topology.Slots
	// moves counts the changes of served, apart from those of slots that move key by key.
	moves uint64

	Counts Counts

	reader  reader
	seed    maphash.Seed
	writers pool
	// procs is GOMAXPROCS as it was when the registry was made.
	procs int
}

// Counts holds the counters that INFO reports. Any goroutine may update them.
type Counts struct {
	// Waiting is the number of commands that are now waiting for an index to catch up (see [Turn]) or for the reader
	// semaphore.
	Waiting atomic.Int64
	// Walked and Scanned count the KNN queries with a filter that were answered by a walk of the graph and by a scan.
	Walked, Scanned atomic.Int64
	// Saved counts the snapshots for which index definitions were saved while at least one index existed.
	Saved atomic.Int64
	// Loaded counts the snapshots whose definitions were all accepted, and Refused those in which any was not. A snapshot
	// without definitions counts as neither.
	Loaded, Refused atomic.Int64
}

// Attach adds an empty registry to e. The caller must add an engine.Stepper that calls Step while one of the states
// from [Registry.Indexed] is set.
func Attach(e *engine.Engine) *Registry {
	r := &Registry{
		server: &e.Parts, indexed: e.States.New(), stamped: e.States.New(), lagging: e.States.New(), dbs: map[int]*catalog{},
		stamps: map[int]map[Subject]storedVersion{}, digests: map[int]string{}, seed: maphash.MakeSeed(),
		lists: map[int]map[Subject][]string{}, procs: runtime.GOMAXPROCS(0),
	}
	e.AddCheck(engine.Check{Name: "index backlog", Stage: engine.StageDelay, When: r.lagging, Client: r.awaitIndex})
	e.Observers.Add(observe.Observer{
		When: r.indexed, KeyChanged: r.keyChanged, Flushed: r.flushed, SlotFlushed: r.slotFlushed, Swapped: r.swapped,
		Memory: func() observe.Memory { return observe.Memory{Dataset: uint64(r.bytes)} },
	})
	return r
}

// Indexed returns a set of engine states, at least one of which is set while any index, or the tombstone of a dropped
// one, exists.
func (r *Registry) Indexed() state.Set { return r.indexed | r.stamped }

// All returns the indexes of all databases. The slice is valid until an index is created or dropped.
func (r *Registry) All() []*Index { return r.all }

// Names returns the names of a database's indexes, sorted.
func (r *Registry) Names(db int) []string {
	if c := r.dbs[db]; c != nil {
		return slices.Sorted(maps.Keys(c.byName))
	}
	return nil
}

// Create creates an index. It replaces any index of the same name, and takes over its aliases. If scan is true, the
// index is backfilled from the existing keys, or only from the replaced index's keys if the schema has KeepsKeys.
func (r *Registry) Create(db int, s *schema.Schema, scan bool) error {
	ix, err := newIndex(r, db, s)
	if err != nil {
		return err
	}
	old := r.Named(db, s.Name)
	inherits := scan && old != nil && old.skips && s.KeepsKeys
	ix.skips = inherits || !scan && s.SkipInitialScan
	if inherits {
		ix.docs, old.docs = old.docs, ix.docs // The old index gets the new one's empty table, and frees it.
	}
	if old != nil {
		ix.warned = old.warned
		r.retire(old)
	}
	ix.warnOfSchema()
	r.followTopology()
	r.writers.resize(r.Writers())
	if r.dbs[db] == nil {
		r.dbs[db] = newCatalog()
	}
	r.dbs[db].add(ix)
	r.all = append(r.all, ix)
	clear(r.digests)
	r.server.States.Set(r.indexed, true)
	if inherits {
		ix.reread(old.backfill.slots)
	} else if scan && ix.db.Len() > 0 {
		r.dbs[db].join(ix)
	}
	if !ix.worker.alone {
		r.server.Workers.Go(func(ctx context.Context) { // The goroutine ends when the index is dropped, or with the server.
			if ix.worker.run(ctx, &r.writers) {
				ix.free()
			}
		})
	}
	return nil
}

// Drop removes an index with its aliases and synonyms.
func (r *Registry) Drop(ix *Index) {
	c := r.dbs[ix.DB()]
	r.retire(ix)
	maps.DeleteFunc(c.aliases, func(_, name string) bool { return name == ix.Schema.Name })
	if len(c.byName) == 0 {
		delete(r.dbs, ix.DB())
	}
	if len(r.all) == 0 {
		r.server.States.Set(r.indexed|r.lagging, false)
	}
	r.SetList(ix.DB(), SynonymsSubject(ix.Schema.Name), nil)
}

// retire removes an index from the registry and stops its worker, whose goroutine frees the memory. The memory stops
// counting in Bytes at once.
func (r *Registry) retire(ix *Index) {
	isIt := func(o *Index) bool { return o == ix }
	r.dbs[ix.DB()].remove(ix)
	r.all, r.busy = slices.DeleteFunc(r.all, isIt), slices.DeleteFunc(r.busy, isIt)
	ix.dropped, r.bytes = true, r.bytes-ix.counted
	for _, t := range ix.turns {
		t.open(ErrDropped)
	}
	ix.turns = nil
	close(ix.worker.quit)
	if ix.worker.alone {
		ix.free()
	}
}

func (ix *Index) free() {
	ix.worker.fields.Close()
	ix.docs.close()
}

// Close frees all indexes. It must be called only after all workers and queries have ended.
func (r *Registry) Close() {
	for _, ix := range r.all {
		ix.free()
	}
}

// keyChanged marks a key's documents as dirty.
func (r *Registry) keyChanged(db int, key []byte) {
	r.dbs[db].covering(key, func(ix *Index) { ix.touch(key, r.server.Store.Hash(key)) })
}

// awaitIndex delays a client's write while an index that covers its key is too far behind.
func (r *Registry) awaitIndex(c *engine.Call) engine.Verdict {
	first, behind := c.Cmd.FirstKey, false
	if c.Flags().Has(command.Write) && first > 0 && first < len(c.Argv) {
		r.dbs[c.Client.DB].covering(c.Argv[first], func(ix *Index) { behind = behind || ix.behind() })
	}
	if behind {
		return engine.Wait()
	}
	return engine.Proceed()
}

// flushed drops the indexes of a flushed database. In a cluster it only empties them, since other shards still have
// them.
func (r *Registry) flushed(db int) {
	for _, name := range r.Names(db) {
		ix := r.Named(db, name)
		if !routing.SharesIndexes(r.server) || r.Create(db, ix.Schema, false) != nil {
			r.Drop(ix)
		}
	}
}

// swapped exchanges the indexes of two databases along with their keys.
func (r *Registry) swapped(a, b int) {
	r.swapSynonyms(a, b)
	moved := map[int]*catalog{a: r.dbs[b], b: r.dbs[a]}
	for db, c := range moved {
		delete(r.dbs, db)
		if c == nil {
			continue
		}
		r.dbs[db] = c
		for _, ix := range c.byName {
			ix.db = r.server.Store.DB(db)
		}
	}
}

// Bytes is the memory that the indexes take.
func (r *Registry) Bytes() int { return r.bytes }

// recount measures the memory of the given indexes again, and updates the total that Bytes returns.
func (r *Registry) recount(indexes ...*Index) {
	for _, ix := range indexes {
		n := ix.bytes()
		r.bytes, ix.counted = r.bytes+n-ix.counted, n
	}
}

// Writers returns how many indexes may be built at once: by default one processor is left to commands.
func (r *Registry) Writers() int {
	return cmp.Or(int(r.server.Config.SearchWriterThreads), max(r.procs-1, 1))
}

// serves reports whether this shard answers queries for the key with the given hash. The server may also store other
// keys, while they are being deleted or before their slot's migration has finished.
func (r *Registry) serves(hash uint64) bool { return r.view == nil || r.served.Has(store.SlotOf(hash)) }

// followTopology makes every index rescan the slots that this shard has gained or lost since the last call.
func (r *Registry) followTopology() {
	v := routing.View(r.server)
	if v == r.view {
		return
	}
	served := servedSlots(v)
	var changed topology.Slots
	for i := range changed {
		changed[i] = served[i] ^ r.served[i]
	}
	slots := slices.Collect(changed.All())
	if slices.ContainsFunc(slots, func(n int) bool { return !movesByKeys(r.view, n) && !movesByKeys(v, n) }) {
		r.moves++
	}
	r.view, r.served = v, served
	for _, ix := range r.all {
		ix.rescan(slots)
	}
}

func movesByKeys(v *topology.View, n int) bool {
	return v != nil && (v.Migrating[n] != nil || v.Importing[n] != nil)
}

// servedSlots returns the slots that this node's shard owns or that the node is importing. Outside a cluster, where v
// is nil, it returns all slots.
func servedSlots(v *topology.View) topology.Slots {
	if v == nil {
		return *slot.SetOf(slot.Range{Last: slot.Count - 1})
	}
	served := v.Myself.Shard().Slots
	for n := range v.Importing {
		served.Add(n)
	}
	return served
}

// slotFlushed makes every index rescan a flushed slot, to remove its documents.
func (r *Registry) slotFlushed(slot int) {
	for _, ix := range r.all {
		ix.rescan([]int{slot})
	}
}
