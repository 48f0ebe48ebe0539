package engine

import (
	"valkey/frontend/command"
	"valkey/frontend/resp"
	"valkey/frontend/session"
	"valkey/internal/clock"
	"valkey/internal/invariant"
	"valkey/server/engine/cmdstats"
	"valkey/server/engine/hotkeys"
	"valkey/server/engine/state"
	"valkey/store"
)

// Reader runs the reads of one event loop under the shared lock, in parallel with the readers of other loops. Between
// Enter and Leave the server's state does not change: a reader writes only to itself, to the clients of its loop, and
// to the LRU or LFU fields of keys.
//
// A read that needs to change more, such as by deleting an expired key or pinning a large value, gives up and is rolled
// back. The loop then runs it under the exclusive lock.
type Reader struct {
	engine   *Engine
	lane     *session.Lane
	metrics  *cmdstats.Recorder
	call     Call
	prefetch prefetcher
	sampler  hotkeys.Sampler
	activity Activity
	// random is the state of the generator that decides whether an LFU counter grows.
	random uint64
	// version is the store's version at Enter. Only builds with the tag invariants set it.
	version store.Version

	// overMaxmemory is true if memory use exceeded maxmemory at Enter. It is not updated unless maxmemory is set.
	overMaxmemory bool

	// gaveUp is true once the running read has found that it needs the exclusive lock.
	gaveUp bool
	// used lists the entries whose LRU or LFU is updated if the running read succeeds.
	used []store.Entry
	// sampled lists the accesses that HOTKEYS counts if the running read succeeds.
	sampled []hotkeys.Access
	refs    []command.KeyRef
	keys    []KeyName
}

// NewReader returns a reader for one event loop. seed seeds its random numbers, and monotonic is a clock that no other
// loop reads.
func (e *Engine) NewReader(seed uint64, monotonic func() int64) *Reader {
	r := &Reader{engine: e, lane: e.Front.NewLane(monotonic), prefetch: prefetcher{store: e.Store}, random: seed}
	r.sampler = hotkeys.NewSampler(^seed)
	r.metrics = e.Metrics.NewLane(&r.lane.Front)
	r.call = Call{Config: e.Config, Store: e.Store, Stats: &r.lane.Stats, Server: &e.Parts, reader: r}
	e.addActivity(&r.activity)
	return r
}

// Front returns the loop's private session.Front, in which its clients are accounted between Enter and Leave.
func (r *Reader) Front() *session.Front { return &r.lane.Front }

// Enter takes the shared lock. Unless wait is set, it fails rather than wait for a writer. now is called under the
// lock, so that no read has an earlier time than a write that it sees.
func (r *Reader) Enter(wait bool, now func() clock.Reading) bool {
	if !r.lane.Lock(wait) {
		return false
	}
	r.lane.Begin(now())
	if r.engine.Config.Maxmemory > 0 {
		r.lane.Serialize(func() { r.overMaxmemory = r.engine.exceedsMaxmemory() })
	}
	if invariant.Enabled {
		r.version = r.engine.Store.Version()
	}
	return true
}

// Leave adds the reader's counters to the server's, as one cycle of event loop number loop with the given number of
// commands, and releases the shared lock. It reports whether clients now hold too much memory, which only Engine.After
// can remedy.
func (r *Reader) Leave(loop, commands int) (afterDue bool) {
	if invariant.Enabled {
		invariant.Check(r.version == r.engine.Store.Version(), "engine: the store was written under the shared lock")
	}
	r.activity.endTurn()
	return r.lane.Unlock(loop, commands)
}

// LockExclusive is Engine.Lock for the reader's loop.
func (r *Reader) LockExclusive() { r.lane.LockExclusive() }

// Prefetch is Engine.Prefetch under the shared lock.
func (r *Reader) Prefetch(batch []Prepared) { r.prefetch.fetch(batch) }

// Execute runs a command if it can run in parallel. Otherwise it changes nothing and reports false.
func (r *Reader) Execute(p *Prepared) (done bool) {
	cl, e := p.Client, r.engine
	if !p.Parallel() || !cl.Plain() || r.lane.Saturated(cl) || e.Monitors.Any() || e.States.Any(state.ModuleWatches) {
		return false
	}
	c := &r.call
	c.Call, c.frame = session.Call{}, frame{}
	c.Front = &r.lane.Front
	c.Client = cl
	c.Argv = p.Argv
	c.Reply = &cl.W
	c.take(p)
	c.mark, c.DB = len(c.Reply.Buf), e.Store.Opened(cl.DB)
	if c.DB == nil || !r.admit(c) {
		return false
	}
	before := c.Reply.Len()
	c.StartNs = r.lane.LastNs
	r.lane.Advance(c.StartNs)
	if c.isWatched() {
		r.activity.begin(c)
	}
	done = r.attempt(c)
	r.activity.endCall(cl)
	if len(r.sampled) > 0 {
		r.endSamples(done)
	}
	if !done {
		return false
	}
	for _, en := range r.used {
		en.TouchShared(&r.random)
	}
	cl.ActiveMs, cl.LastCommand = c.Now(), c.Cmd.FullName
	cl.BytesIn += uint64(p.Size)
	r.lane.LastNs = r.lane.Monotonic()
	ns, replyBytes := r.lane.LastNs-c.StartNs, c.Reply.Len()-before
	if r.metrics.Count(&c.Call, cl, ns, c.Size, replyBytes) {
		r.lane.Serialize(func() { e.Metrics.Note(&c.Call, cl, ns, c.Size, replyBytes) })
	}
	return true
}

// endSamples counts the samples of a read for HOTKEYS, unless it has given up and will run again.
func (r *Reader) endSamples(succeeded bool) {
	if succeeded {
		r.lane.Serialize(func() {
			for _, access := range r.sampled {
				r.engine.HotKeys.Add(access)
			}
		})
	}
	clear(r.sampled) // Stale samples would keep the arguments from being garbage collected.
	r.sampled = r.sampled[:0]
}

// admit reports whether every pre-execution check that applies to this client's command lets the read run under the
// shared lock.
func (r *Reader) admit(c *Call) bool {
	table := &r.engine.admission
	rows := table.columns[FromClient].armed(r.engine.States.Current() | c.traits())
	if rows == 0 {
		return true
	}
	if !c.Cmd.Takes(c.Argv) {
		return false
	}
	keys := r.keysOf(c)
	for row := range rows.all {
		if rule := table.rows[row].Parallel; rule == nil || !rule(c, keys) {
			return false
		}
	}
	return true
}

// keysOf returns the keys of a call. A malformed call has none, and fails when it runs.
func (r *Reader) keysOf(c *Call) []KeyName {
	r.keys = r.keys[:0]
	if c.hashed {
		r.keys = append(r.keys, c.Key(c.Cmd.FirstKey))
		return r.keys
	}
	r.refs, _ = c.Cmd.AppendKeys(c.Argv, r.refs[:0])
	for _, ref := range r.refs {
		r.keys = append(r.keys, c.Key(ref.Index))
	}
	return r.keys
}

// attempt runs the handler. If the handler fails or gives up, its reply and its hit and miss counts are rolled back.
func (r *Reader) attempt(c *Call) (ok bool) {
	w, stats := c.Reply, c.Stats
	space := w.Space
	hits := stats.KeyspaceHits
	misses := stats.KeyspaceMisses
	w.Space = (*readerSpace)(r)
	r.used = r.used[:0]
	r.gaveUp = false
	defer func() {
		if r.gaveUp { // Recover only from giveUp; any other panic is a crash.
			_ = recover()
		}
		w.Space = space
		if !ok {
			w.Cut(c.mark)
			stats.KeyspaceHits, stats.KeyspaceMisses = hits, misses
		}
	}()
	return c.run(c) == nil
}

// giveUp aborts a parallel read with a panic that attempt recovers; the handler holds nothing that must be released.
// Unwinding spares the handlers a second kind of failure, and stops a long reply at once.
func (r *Reader) giveUp() {
	r.gaveUp = true
	panic("a read needs the exclusive lock")
}

// needsExclusive precedes code that changes the server's state. A parallel read gives up here, and is run again under
// the exclusive lock.
func (c *Call) needsExclusive() {
	if c.reader != nil {
		c.reader.giveUp()
	}
}

// readerSpace is the resp.Space of a parallel read. It provides no memory: a long reply would take that from the store,
// so the read gives up instead.
type readerSpace Reader

// readerRoomMax is the most bytes that a parallel read may allocate without a check of the available memory. For more,
// it gives up.
const readerRoomMax = 256 << 10

// Terms implements resp.Space.
func (s *readerSpace) Terms() resp.Terms { return resp.Terms{Start: s.call.mark, InParts: true} }

// Part implements resp.Space.
func (s *readerSpace) Part(int) (part []byte, free func()) {
	(*Reader)(s).giveUp()
	return nil, nil
}

// HasRoom implements resp.Space.
func (s *readerSpace) HasRoom(n int) bool {
	if n > readerRoomMax {
		(*Reader)(s).giveUp()
	}
	return true
}
