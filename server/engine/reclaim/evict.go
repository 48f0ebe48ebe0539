package reclaim

import (
	"time"

	"valkey/configs"
	"valkey/frontend/session"
	"valkey/server/engine/change"
	"valkey/server/engine/observe"
	"valkey/server/engine/state"
	"valkey/store"
)

// Evictor deletes keys while memory is above maxmemory.
type Evictor struct {
	with   Options
	memory *Memory

	// running is true while an eviction is unfinished, and so continues after the batch.
	running bool
	// outOfMemory is true if the last call of Admit could not free enough memory.
	outOfMemory bool
	// level is the memory use, in bytes, that an unfinished eviction has reached so far. It is 0 if none is unfinished.
	level uint64
	// name is scratch space for the name of the key that is being evicted.
	name []byte
	// moduleWork runs after a key is evicted while state.ModuleWork is set. It is nil without a module host.
	moduleWork func()
}

const (
	// evictionSlice is the time that a command may spend evicting, at the default tenacity.
	evictionSlice = 500 * time.Microsecond
	// evictionBatch is how many keys are evicted between two readings of the clock.
	evictionBatch = 16
)

// NewEvictor returns the evictor of one engine.
func NewEvictor(o Options, memory *Memory) *Evictor {
	o.Store.SetEvictable(o.Front.Config.EvictableDatabases)
	return &Evictor{with: o, memory: memory}
}

// SetDatabases applies a new evictable-databases, unless it names a database that does not exist.
func (v *Evictor) SetDatabases() error {
	cfg := v.with.Front.Config
	if err := cfg.CheckEvictable(); err != nil {
		return err
	}
	v.with.Store.SetEvictable(cfg.EvictableDatabases)
	v.Start()
	return nil
}

// Admit calls MakeRoom for a client's command, and remembers the result for the scripts that the command runs.
func (v *Evictor) Admit() (ok bool) {
	ok = v.MakeRoom()
	v.outOfMemory = !ok
	return ok
}

// OutOfMemory reports whether nothing more could be evicted when the client's command was admitted.
func (v *Evictor) OutOfMemory() bool { return v.outOfMemory && v.with.Front.Config.Maxmemory > 0 }

// Waive makes OutOfMemory false until restore is called, for a script that a module runs regardless of memory.
func (v *Evictor) Waive() (restore func()) {
	was := v.outOfMemory
	v.outOfMemory = false
	return func() { v.outOfMemory = was }
}

// Start schedules a check of maxmemory after the next batch, even if no command triggers one.
func (v *Evictor) Start() { v.running = v.with.Front.Config.Maxmemory > 0 }

// Running reports whether an eviction is unfinished, and can continue at once.
func (v *Evictor) Running() bool { return v.running && v.with.Changes.Allows(change.Shrinking) }

// Continue runs the next slice of an unfinished eviction.
func (v *Evictor) Continue() {
	if v.running {
		v.MakeRoom()
	}
}

// MakeRoom evicts keys for a bounded time to bring memory below maxmemory. It returns false if nothing more can be
// evicted, so that memory must not grow. Running out of time is no failure: the eviction continues later.
func (v *Evictor) MakeRoom() bool {
	front, cfg := v.with.Front, v.with.Front.Config
	v.running = false
	if cfg.Maxmemory == 0 {
		return true
	}
	if !v.with.Changes.Allows(change.Eviction) || v.with.States.Any(state.Replica) && cfg.ReplicaIgnoreMaxmemory {
		return true
	}
	ok := v.memory.limited() <= cfg.Maxmemory
	if !ok {
		front.RecountSent()
		ok = v.memory.limited() <= cfg.Maxmemory || v.evict()
	}
	v.level = 0
	if v.running {
		v.level = v.memory.limited()
	}
	switch stats, exceeded := &front.Stats, !ok || v.running; {
	case !exceeded && stats.EvictionSinceNs != 0:
		stats.EvictionExceeded += front.Monotonic() - stats.EvictionSinceNs
		stats.EvictionSinceNs = 0
	case exceeded && stats.EvictionSinceNs == 0:
		stats.EvictionSinceNs = front.Monotonic()
	}
	return ok
}

// HasRoom reports whether the memory that counts against maxmemory, not counting garbage, is at most limit bytes. It
// evicts nothing.
func (v *Evictor) HasRoom(limit uint64) bool {
	if v.memory.limited() <= limit {
		return true
	}
	v.with.Front.RecountSent()
	return v.memory.limited()-uint64(v.with.Store.Garbage()) <= limit
}

// Unevictable estimates what would count against maxmemory after every key that the policy and evictable-databases
// allow was evicted. Keys in cluster slots that are hidden from eviction (Store.HideSlots) may be left out.
func (v *Evictor) Unevictable() uint64 {
	st := v.with.Store
	freed := st.Garbage() + st.EvictableBytes(policies[v.with.Front.Config.MaxmemoryPolicy])
	used := v.memory.limited()
	return used - min(used-BaseMemory, uint64(freed))
}

// freeingSlack lets memory exceed maxmemory by 1/freeingSlack while a module frees values in the background.
const freeingSlack = 8

// evict frees memory for one time slice, and returns false if nothing more can be evicted. Deleted data that is not
// freed yet (garbage) never causes an eviction or an OOM error: the part of it above the limit is freed, and memory
// does not grow until the remainder has been freed too (store.Store.KeepPace).
func (v *Evictor) evict() bool {
	front := v.with.Front
	st := v.with.Store
	cfg := v.with.Front.Config
	start := front.Monotonic()
	limit := start + int64(evictionLimit(cfg.MaxmemoryEvictionTenacity))
	defer func() { v.with.Metrics.LatencyEvent("eviction-cycle", time.Duration(front.Monotonic()-start)) }()
	for n := 1; v.memory.limited() > cfg.Maxmemory; n++ {
		if v.awaitsReplicas() {
			v.running = true
			break
		}
		if st.FreeingOpaque() > 0 { // It is unknown how much the module will free. Eviction restarts when it is done.
			if v.memory.limited() <= cfg.Maxmemory+cfg.Maxmemory/freeingSlack {
				break
			}
			st.OpaqueWorker().AwaitFrees()
		} else if v.memory.limited()-uint64(st.Garbage()) <= cfg.Maxmemory || st.MayHaveOpaqueGarbage() {
			st.Reclaim(GarbageSlice / evictionBatch)
		} else if !v.evictOne() {
			return false
		}
		if n%evictionBatch == 0 && front.Monotonic() >= limit {
			v.running = true
			break
		}
	}
	return true
}

// awaitsReplicas reports whether the rest of an unfinished eviction has to wait until the replicas have caught up.
// What writes have added since its last slice is evicted regardless, so that memory does not grow meanwhile.
func (v *Evictor) awaitsReplicas() bool {
	return !v.with.Changes.Allows(change.Shrinking) && v.memory.limited() <= v.level
}

// SetModuleWork sets the function that runs modules' pending callbacks after an eviction. It is called only while
// state.ModuleWork is set.
func (v *Evictor) SetModuleWork(run func()) { v.moduleWork = run }

// evictOne evicts a key, if the policy finds one.
func (v *Evictor) evictOne() bool {
	st, cfg := v.with.Store, v.with.Front.Config
	if cfg.ImportMode {
		return false
	}
	db, en, ok := st.Victim(policies[cfg.MaxmemoryPolicy], int(cfg.MaxmemorySamples))
	if !ok {
		return false
	}
	name := append(v.name[:0], en.Key()...)
	v.with.Keyspace.Leaving(db.ID(), name, observe.Evicted)
	db.Delete(name, st.Hash(name))
	v.with.Front.Stats.EvictedKeys++
	log := v.with.Effects
	log.Hold()
	v.with.Keyspace.Deleted(db.ID(), name, configs.NotifyEvicted, "evicted", cfg.LazyfreeLazyEviction)
	heard := v.with.States.Any(state.ModuleWork)
	if heard { // A module may free what it keeps about the key.
		v.moduleWork()
	}
	log.Release()
	log.Propagate(heard) // Propagate now, before the command that triggered the eviction and outside its transaction.
	v.name = session.Emptied(name)
	return true
}

// evictionLimit returns the time that a command may spend evicting for a maxmemory-eviction-tenacity: 500 µs at the
// default of 10, linearly less below that, 15 % more for each step above, and unlimited at 100.
func evictionLimit(tenacity int64) time.Duration {
	switch {
	case tenacity <= 10:
		return time.Duration(tenacity) * evictionSlice / 10
	case tenacity < 100:
		d := float64(evictionSlice)
		for range tenacity - 10 {
			d *= 1.15
		}
		return time.Duration(d)
	}
	return 1 << 62
}

// policies maps maxmemory-policy to the store's policies.
var policies = [...]store.Policy{
	configs.PolicyVolatileLRU:    store.VolatileLRU,
	configs.PolicyVolatileLFU:    store.VolatileLFU,
	configs.PolicyVolatileRandom: store.VolatileRandom,
	configs.PolicyVolatileTTL:    store.VolatileTTL,
	configs.PolicyAllkeysLRU:     store.AllKeysLRU,
	configs.PolicyAllkeysLFU:     store.AllKeysLFU,
	configs.PolicyAllkeysRandom:  store.AllKeysRandom,
	configs.PolicyNoEviction:     store.NoEviction,
}

// AgesByFrequency reports whether the eviction policy is an LFU policy.
func (v *Evictor) AgesByFrequency() bool { return policies[v.with.Front.Config.MaxmemoryPolicy].LFU() }

// SetAging tells the store whether to track LRU or LFU, and with which parameters, after the configuration has changed.
func (v *Evictor) SetAging() {
	cfg := v.with.Front.Config
	v.with.Store.SetAging(store.Aging{
		LFU: v.AgesByFrequency(), LogFactor: int(cfg.LfuLogFactor), DecayMinutes: int(cfg.LfuDecayTime),
	})
}
