package engine

import (
	"valkey/frontend/command"
	"valkey/frontend/session"
	"valkey/store"
)

// Prepared is a command of a batch on its way to execution.
type Prepared struct {
	Client *session.Client
	Argv   [][]byte
	// Size is the length of the request on the wire, in bytes. It is 0 for a command that runs again after it was blocked
	// or postponed.
	Size int

	entry *Entry
	// known is false for an unknown command or subcommand.
	known bool
	hash  uint64
	keyed bool

	// filtered is true if the command runs again after a wait, so the modules' command filters have already seen it.
	filtered bool
}

// repeats reports whether p can reuse the command table lookup of the preceding command, before: both have the same
// name, and that command has a hashed key and is not a subcommand.
func (p *Prepared) repeats(before *Prepared) bool {
	return before.keyed && before.entry.Parent == nil && len(p.Argv) > 0 && string(p.Argv[0]) == string(before.Argv[0])
}

// PrepareWindow is how many commands are worth preparing together; more than the processor can prefetch at once gains
// nothing.
const PrepareWindow = 32

// prefetcher is the scratch space of Prefetch.
type prefetcher struct {
	store    *store.Store
	ahead    store.Lookahead
	elements []store.Ahead
	refs     []command.KeyRef
}

// Parallel reports whether a resolved command is a read that a Reader may try.
func (p *Prepared) Parallel() bool { return p.known && p.entry.Flags.Has(command.Parallel) }

// Prepare calls Resolve and then Prefetch.
func (e *Engine) Prepare(batch []Prepared) {
	e.Resolve(batch)
	e.Prefetch(batch)
}

// Resolve looks commands up and hashes their keys. It needs no lock, so the table may change before they run: see
// refresh.
//
// Inlined, it would make its caller so big that the compiler inlines nothing else there: 60 instructions a command.
//
//go:noinline
func (e *Engine) Resolve(batch []Prepared) {
	table := e.Cmds.Shared()
	for i := range batch {
		p := &batch[i]
		if i > 0 && p.repeats(&batch[i-1]) {
			p.entry, p.known = batch[i-1].entry, true
		} else {
			p.entry, p.known = table.Lookup(p.Argv)
		}
		p.keyed = p.entry != nil && p.entry.FirstKey != 0 && p.entry.FirstKey < len(p.Argv)
		if p.keyed {
			p.hash = e.Store.Hash(p.Argv[p.entry.FirstKey])
		}
	}
}

// outdated reports whether a module may have changed the command since it was resolved. It needs the lock.
func (p *Prepared) outdated() bool { return !p.known || p.entry.Dropped }

// refresh looks the command up again. It drops the key's hash, which the handler then computes.
func (p *Prepared) refresh(table *Table) {
	p.entry, p.known = table.Lookup(p.Argv)
	p.keyed = false
}

// Prefetch starts fetching the memory that resolved commands will touch: first the index buckets of all, then the
// entries. With a data set far larger than the caches this halves the cost of a command (ADR 0003). It changes nothing.
func (e *Engine) Prefetch(batch []Prepared) { e.prefetch.fetch(batch) }

//go:noinline
func (f *prefetcher) fetch(batch []Prepared) {
	f.elements = f.elements[:0]
	for i := range batch {
		p := &batch[i]
		switch db := f.store.Opened(p.Client.DB); {
		case db == nil || p.entry == nil:
		case p.keyed:
			f.ahead.Add(db, p.hash)
		default:
			f.fetchKeys(db, p)
		}
	}
	f.ahead.Fetch(f.store)
	for i := 1; i < len(batch); i++ {
		if p := &batch[i]; p.keyed && p.entry.Element != 0 && p.hash == batch[i-1].hash {
			f.fetchElement(p)
		}
	}
	for i := range f.elements {
		f.elements[i].Fetch()
	}
}

// fetchElement prefetches the element that a command names. It is called only for consecutive commands on the same key:
// only then is the entry already cached, and the value likely to be big.
func (f *prefetcher) fetchElement(p *Prepared) {
	db := f.store.Opened(p.Client.DB)
	if db == nil || p.entry.Element >= len(p.Argv) {
		return
	}
	var before *store.Ahead
	if n := len(f.elements); n > 0 {
		before = &f.elements[n-1]
	}
	key := p.Argv[p.entry.FirstKey]
	if a, ok := db.PrefetchElement(key, p.hash, p.Argv[p.entry.Element], before); ok {
		f.elements = append(f.elements, a)
	}
}

// aheadMax limits how many keys a batch prefetches for multi-key commands: the first ones must still be in the CPU
// cache when their command runs.
const aheadMax = 256

// aheadArgsMax is the most arguments that a multi-key command may have for its keys to be prefetched.
const aheadArgsMax = 2048

// fetchKeys queues the keys of a multi-key command, such as MSET, for prefetching.
func (f *prefetcher) fetchKeys(db *store.DB, p *Prepared) {
	n := len(p.Argv)
	// A module's FindKeys needs the exclusive lock, and the module may have been unloaded.
	callsLibrary := p.entry.Library && p.entry.FindKeys != nil
	if len(p.entry.Keys) == 0 || callsLibrary || n > aheadArgsMax || f.ahead.Len() >= aheadMax || !p.entry.ArityOK(n) {
		return
	}
	f.refs, _ = p.entry.AppendKeys(p.Argv, f.refs[:0]) // A malformed command is refused when it runs.
	for _, ref := range f.refs[:min(len(f.refs), aheadMax-f.ahead.Len())] {
		f.ahead.Add(db, f.store.Hash(p.Argv[ref.Index]))
	}
}
