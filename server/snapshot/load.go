package snapshot

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"time"

	"valkey/internal/clock"
	"valkey/store"
	"valkey/store/envelope"
	"valkey/store/rdb"
)

// ErrDuplicate means that a key came twice: the data may be anything.
var ErrDuplicate = errors.New("duplicated key")

// ErrDatabases means that there are fewer databases than the snapshot has.
var ErrDatabases = errors.New("the data has more databases than are configured")

// TooFewDatabases is ErrDatabases for data that names a database which a store lacks.
func TooFewDatabases(s *store.Store, db int) error {
	directive := "databases"
	if s.InCluster() {
		directive = "cluster-databases"
	}
	return fmt.Errorf("%w: raise '%s' to %d or more", ErrDatabases, directive, db+1)
}

// Databases is where keys are loaded into: a *store.Store or a *store.Aside.
type Databases interface{ DB(i int) *store.DB }

// LoadOptions say what is loaded, and how.
type LoadOptions struct {
	R    io.Reader
	Size int64 // of R, 0 if not known
	Read rdb.ReadOptions
	// Store is whose keys they become, Into where they go.
	Store *store.Store
	Into  Databases
	// Memory, if any, bounds the load, which then ends with store.ErrNoMemory.
	Memory Memory
	// Locked runs a function under the engine lock.
	Locked func(func())
	// Begin is called under the lock when the head of the snapshot is accepted, and nothing stored yet; Aux for every
	// field of the head, not under the lock; Progress under it, with the bytes that have been read; Expired under it
	// for every key that is dropped, which it must not keep. Each may be nil.
	Begin    func()
	Aux      func(name, value string)
	Progress func(bytes, keys, expired int64)
	Expired  func(db int, key []byte)
	// Empty is called likewise for every key without an element.
	Empty func(key []byte)
	// Stored is called under the lock for every key whose value is complete. It may change the data.
	Stored func(db int, key []byte)
	// ExpiredFields is called for the fields of a hash that are dropped, and may be nil as well.
	ExpiredFields func(db int, key []byte, fields [][]byte)
	// Run runs a command that stands between the keys, under the lock. It may change the functions that have been
	// loaded. Without it, a snapshot with commands is refused.
	Run func(db int, argv [][]byte, functions *[][]byte) error

	KeepExpired bool       // as replicas do: their primary deletes
	NowMs       clock.Wall // what is due by then has expired
	Replace     bool       // keys that exist, rather than fail
	// KeyDelay slows the load down for tests, as Options.KeyDelay does; nil does not. It is asked again and again.
	KeyDelay func() int64
	// Quit, when closed, ends the load with ErrAborted.
	Quit <-chan struct{}

	// Seen, if any, is told of each key by Vet.
	Seen func(db int, key []byte)
}

// Loaded is what a load has brought, beside the keys.
type Loaded struct {
	Version   rdb.Version
	Aux       map[string]string
	Functions [][]byte
	Imports   []rdb.SlotImport
	Keys      int64
	Expired   int64 // dropped
	Hollow    int64 // hashes whose fields had all expired, dropped
	Empty     int64 // keys without an element, dropped
	Bytes     int64 // of the snapshot
	Unsummed  bool  // it has no checksum, and no codec that may have one
}

// Load reads a snapshot. A goroutine decodes, batches are stored under the lock. On an error, keys may have been stored
// already, unless rdb.Refused says that the head was not even accepted.
func Load(o LoadOptions) (Loaded, error) {
	o.Read.Kinds, o.Read.Commands = o.Store.Kinds(), o.Run != nil
	l := &loader{
		o: o, loaded: Loaded{Aux: map[string]string{}},
		full: make(chan *batch, loadBatches), free: make(chan *batch, loadBatches+2), quit: make(chan struct{}),
	}
	l.o.Read.Pieces = l.take
	l.budget.open(&l.o)
	l.o.Read.Importing = func(i rdb.SlotImport) { l.loaded.Imports = append(l.loaded.Imports, i) }
	l.r = rdb.NewReader(o.R, l.o.Read)
	err := l.r.Begin()
	l.loaded.Version = l.r.Version()
	if err != nil {
		return l.loaded, err
	}
	if o.Run != nil && l.loaded.Version.MayHoldCommands() {
		l.o.KeepExpired = true // a command may find a key that has expired by now, or save it from that
	}
	if o.Begin != nil {
		o.Locked(o.Begin)
	}
	go l.decode() // Load's own, which waits for it; it ends with the input or with quit
	if err = l.storeAll(); err == nil && !l.o.KeepExpired {
		l.sweep()
	}
	close(l.quit)
	for range l.full { // until the goroutine has closed it
		continue
	}
	o.Locked(o.Store.ReleasePrefaulted)
	l.loaded.Bytes, l.loaded.Unsummed = l.r.Consumed(), l.r.Unsummed() && l.r.Codec() == envelope.None
	return l.loaded, err
}

type loader struct {
	o       LoadOptions
	r       *rdb.Reader
	loaded  Loaded
	budget  budget
	filling *batch        // of the goroutine
	skip    bool          // what follows of a value that came in pieces: its key is not wanted
	full    chan *batch   // decoded; the goroutine waits when the lock's side is loadBatches behind
	free    chan *batch   // to be used again
	pace    pace          // of the goroutine
	quit    chan struct{} // closed when nobody takes batches any more
}

// batch is what is handed to the storing goroutine at once.
type batch struct {
	items  []rdb.Item
	weight int           // keys and elements
	limit  int           // of weight
	demand int           // about how many bytes it takes to store the items
	stored chan struct{} // if any, the goroutine waits until it is closed
	hashes []uint64      // of the keys
	offset int64         // in the snapshot, where it begins
	read   int64         // bytes of R, behind it
	end    int64         // the greatest End of its items
	err    error         // that ended the input behind the batch; io.EOF is its end
}

func (l *loader) decode() {
	defer close(l.full)
	l.begin()
	for {
		it, err := l.r.Next()
		if err == nil {
			err = l.take(it)
		}
		if err != nil {
			l.filling.err = err
			_ = l.send() // which nobody takes if that was the error
			return
		}
	}
}

// begin begins a batch.
func (l *loader) begin() {
	var b *batch
	select {
	case b = <-l.free:
		for i := range b.items {
			l.r.Reuse(&b.items[i].Value)
		}
		l.r.Release(b.end)
		clear(b.items)
		b.items = b.items[:0]
		b.hashes = b.hashes[:0]
		b.weight = 0
	default:
		b = &batch{items: make([]rdb.Item, 0, batchKeys), hashes: make([]uint64, 0, batchKeys)}
	}
	b.demand = 0
	b.offset, b.limit = l.r.Offset(), batchWeight
	if l.o.KeyDelay != nil && l.o.KeyDelay() > 0 {
		b.limit = 1
	}
	l.filling = b
}

// send passes the batch to the goroutine that stores it.
func (l *loader) send() error {
	b := l.filling
	b.read = l.r.Consumed()
	ample := l.budget.ample(b.demand)
	// Clients are served beside a load into an Aside. The last batch, which is all of a small file, needs no huge page.
	if _, beside := l.o.Into.(*store.Aside); ample && !beside && b.err == nil {
		l.o.Store.PrefaultForLoad()
	}
	if !ample && b.demand >= grantBytes { // large values must not pile up on the heap
		b.stored = make(chan struct{})
	}
	stored := b.stored
	select {
	case l.full <- b:
	case <-l.quit:
		return ErrAborted
	}
	if stored == nil {
		return nil
	}
	select {
	case <-stored:
		return nil
	case <-l.quit:
		return ErrAborted
	}
}

// take adds an item to the batch: also, from within Next, the beginning of a large value.
func (l *loader) take(it rdb.Item) error {
	b := l.filling
	var hash uint64
	if it.Kind == rdb.ItemKey {
		hash = l.o.Store.Hash(it.Key)
		if l.o.KeyDelay != nil && !it.Begun {
			l.pace.wait(l.o.KeyDelay, 1, l.quit)
		}
	}
	b.items = append(b.items, it)
	b.hashes = append(b.hashes, hash)
	b.end = max(b.end, it.End)
	b.weight += 1 + len(it.Value.Elements())
	b.demand += demandOf(&it)
	if len(b.items) < batchKeys && b.weight < b.limit && l.r.Offset()-b.offset < batchBytes && b.demand < grantBytes {
		return nil
	}
	if err := l.send(); err != nil {
		return err
	}
	l.begin()
	return nil
}

// storeAll stores batch after batch.
func (l *loader) storeAll() error {
	for {
		var b *batch
		select {
		case b = <-l.full:
		case <-l.o.Quit:
			return ErrAborted
		}
		if err := l.heads(b); err != nil {
			return err
		}
		var err error
		for next, more := 0, true; more; {
			more = false // also where Locked no longer runs anything
			l.o.Locked(func() {
				next, err = l.store(b, next)
				l.o.Store.KeepPace() // with what was flushed for this load
				more = err == nil && next < len(b.items)
				if l.o.Progress != nil {
					l.o.Progress(b.read, l.loaded.Keys, l.loaded.Expired)
				}
			})
		}
		switch {
		case err != nil:
			return err
		case errors.Is(b.err, io.EOF):
			return nil
		case b.err != nil:
			return b.err
		}
		if b.stored != nil {
			clear(b.items)
			close(b.stored)
			continue
		}
		select {
		case l.free <- b:
		default:
		}
	}
}

// heads takes what is no key and needs no lock.
func (l *loader) heads(b *batch) error {
	for i := range b.items {
		switch it := &b.items[i]; it.Kind {
		case rdb.ItemAux:
			name, value := string(it.Name), string(it.Text)
			l.loaded.Aux[name] = value
			if l.o.Aux != nil {
				l.o.Aux(name, value)
			}
		case rdb.ItemFunction:
			l.loaded.Functions = append(l.loaded.Functions, bytes.Clone(it.Text))
		case rdb.ItemSelectDB, rdb.ItemResizeDB, rdb.ItemKey, rdb.ItemCommand:
			if it.DB >= l.o.Store.Databases() {
				return TooFewDatabases(l.o.Store, it.DB)
			}
		case rdb.ItemOpaqueAux:
		}
	}
	return nil
}

// store stores a batch from an item on, for about holdTime, and returns the next item. The lock is held.
func (l *loader) store(b *batch, from int) (next int, err error) {
	if from == 0 && !l.budget.spend(b.demand) {
		return 0, store.ErrNoMemory
	}
	start := time.Now()
	for i := from; i < len(b.items); i++ {
		if ahead := i + prefetchAhead; ahead < len(b.items) && b.items[ahead].Kind == rdb.ItemKey {
			l.o.Into.DB(b.items[ahead].DB).Prefetch(b.hashes[ahead])
		}
		switch it := &b.items[i]; it.Kind {
		case rdb.ItemKey:
			if err := l.put(it, b.hashes[i]); err != nil {
				return i, err
			}
			if (it.Value.Kind() != nil || i%stepEntries == 0) && time.Since(start) >= holdTime {
				return i + 1, nil
			}
		case rdb.ItemCommand:
			if err := l.o.Run(it.DB, it.Argv, &l.loaded.Functions); err != nil {
				return i, fmt.Errorf("the command %.64q in the snapshot: %w", it.Argv[0], err)
			}
			if time.Since(start) >= holdTime {
				return i + 1, nil
			}
		case rdb.ItemResizeDB:
			keys, volatile := l.expected(it.Keys), l.expected(it.Volatile)
			if l.budget.spend(2 * (keys + volatile) * store.SlotBytes) {
				l.o.Into.DB(it.DB).Reserve(keys, volatile)
			}
		case rdb.ItemOpaqueAux:
			_, beside := l.o.Into.(*store.Aside)
			if err := it.Value.LoadAux(l.o.Store, beside); err != nil {
				return i, err
			}
		case rdb.ItemAux, rdb.ItemFunction, rdb.ItemSelectDB:
		}
	}
	return len(b.items), nil
}

// expected is how many keys are made room for: what a snapshot says is only believed as far as it can be true.
func (l *loader) expected(n uint64) int {
	if l.o.Size > 0 {
		return int(min(n, uint64(l.o.Size/keyBytesMin)))
	}
	return int(min(n, reserveKeysMax))
}

func (l *loader) put(it *rdb.Item, hash uint64) error {
	if it.Begun {
		return l.extend(it, hash)
	}
	l.skip = false
	if !l.o.KeepExpired && it.ExpireAt != store.NoExpire && it.ExpireAt < l.o.NowMs.Ms() {
		l.loaded.Expired++
		l.skip = it.More
		if l.o.Expired != nil {
			l.o.Expired(it.DB, it.Key)
		}
		return nil
	}
	db := l.o.Into.DB(it.DB)
	if it.Value.Empty() {
		l.loaded.Empty++
		if l.o.Empty != nil {
			l.o.Empty(it.Key)
		}
		return nil
	}
	e, err := it.Put(db, hash)
	if err == nil && !e.Exists() && l.o.Replace {
		db.Delete(it.Key, hash)
		e, err = it.Put(db, hash)
	}
	if err != nil {
		return fmt.Errorf("key %q in database %d: %w", it.Key, it.DB, err)
	}
	if !e.Exists() {
		return fmt.Errorf("%w %q in database %d", ErrDuplicate, it.Key, it.DB)
	}
	l.loaded.Keys++
	l.tellStored(it)
	return nil
}

func (l *loader) tellStored(it *rdb.Item) {
	if l.o.Stored != nil && !it.More {
		l.o.Stored(it.DB, it.Key)
	}
}

// extend stores more of a value that comes in pieces.
func (l *loader) extend(it *rdb.Item, hash uint64) error {
	if l.skip {
		return nil
	}
	e, err := it.Extend(l.o.Into.DB(it.DB), hash)
	if err != nil {
		return fmt.Errorf("key %q in database %d: %w", it.Key, it.DB, err)
	}
	l.skip = !e.Exists() // it was evicted meanwhile
	if !l.skip {
		l.tellStored(it)
	}
	return nil
}

// pace slows work on keys down. A wait that took longer than it should is made up for by the next ones.
type pace struct{ due time.Time }

// paceLagMax is what is made up for at most.
const paceLagMax = 20 * time.Millisecond

// paceAsks is how often a wait looks whether the delay has been changed, which ends it.
const paceAsks = 10 * time.Millisecond

// wait follows work on some keys: microseconds a key, or a microsecond every that many keys if negative.
func (p *pace) wait(asked func() int64, keys int, quit <-chan struct{}) {
	delay := asked()
	d := time.Duration(delay) * time.Microsecond * time.Duration(keys)
	if delay < 0 {
		d = rareMicroseconds(-delay, keys)
	}
	if d == 0 {
		return
	}
	now := time.Now()
	if earliest := now.Add(-paceLagMax); p.due.Before(earliest) {
		p.due = earliest
	}
	p.due = p.due.Add(d)
	for left := p.due.Sub(now); left > 0; left = time.Until(p.due) {
		select {
		case <-time.After(min(left, paceAsks)):
		case <-quit:
			return
		}
		if asked() != delay {
			p.due = time.Time{}
		}
	}
}
