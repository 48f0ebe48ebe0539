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

// ErrDuplicate means that a snapshot has the same key twice, so its data cannot be trusted.
var ErrDuplicate = errors.New("duplicated key")

// ErrDatabases means that there are fewer databases than the snapshot has.
var ErrDatabases = errors.New("the data has more databases than are configured")

// TooFewDatabases returns ErrDatabases, with advice, for data that uses database db, which s lacks.
func TooFewDatabases(s *store.Store, db int) error {
	directive := "databases"
	if s.InCluster() {
		directive = "cluster-databases"
	}
	return fmt.Errorf("%w: raise '%s' to %d or more", ErrDatabases, directive, db+1)
}

// Databases is where keys are loaded into: a *store.Store or a *store.SpareDBs.
type Databases interface{ DB(i int) *store.DB }

// LoadOptions say what is loaded, and how.
type LoadOptions struct {
	R io.Reader
	// Size is the length of R, or 0 if unknown.
	Size int64
	Read rdb.ReadOptions
	// DropOpaque, unless nil, gets the type of each value of a C module, which is then left out.
	DropOpaque func(moduleType string)
	// Store is the store that will own the keys. Into is where they are put: the store itself, or a second set of its
	// databases.
	Store *store.Store
	Into  Databases
	// Memory limits the load, which fails with store.ErrNoMemory when it runs out. nil means no limit.
	Memory Memory
	// Locked runs a function under the engine lock.
	Locked func(func())
	// Each of these callbacks may be nil. Begin is called under the lock once the header is accepted, before anything is
	// stored. Aux is called without the lock for each aux field. Progress is called under the lock with the totals so far.
	// Expired is called under the lock for each key that is dropped as expired, and must not retain key.
	Begin    func()
	Aux      func(name, value string)
	Progress func(bytes, keys, expired int64)
	Expired  func(db int, key []byte)
	// Empty is called like Expired, for each key that is dropped for having no elements.
	Empty func(key []byte)
	// Stored is called under the lock for every key whose value is complete. It may change the data.
	Stored func(db int, key []byte)
	// ExpiredFields is called with the fields of a hash that are dropped as expired. It may be nil.
	ExpiredFields func(db int, key []byte, fields [][]byte)
	// Run executes a command that is stored between the keys, under the lock. It may change the functions loaded so far.
	// If Run is nil, a snapshot with commands is refused.
	Run func(db int, argv [][]byte, functions *[][]byte) error

	// Only chooses the keys to load. It is called without the lock, and may be nil.
	Only func(key []byte) bool
	// KeepExpired loads expired keys too, as a replica does, since its primary deletes them.
	KeepExpired bool
	// NowMs is the time by which keys count as expired.
	NowMs clock.Wall
	// Replace overwrites existing keys, instead of failing with ErrDuplicate.
	Replace bool
	// KeyDelay slows the load down for tests, like Options.KeyDelay. It may be nil.
	KeyDelay func() int64
	// Quit, when closed, ends the load with ErrAborted.
	Quit <-chan struct{}

	// Seen is called for each key by Vet, but not by Load. It may be nil.
	Seen func(db int, key []byte)
}

// scriptsMax is how many cached scripts a load keeps. The cache would evict any more.
const scriptsMax = 500

// Loaded holds a load's statistics, and what the snapshot contained besides keys.
type Loaded struct {
	Version   rdb.Version
	Aux       map[string]string
	Functions [][]byte
	// Scripts are the cached scripts that Redis before 7.0 sends to its replicas.
	Scripts [][]byte
	Imports []rdb.SlotImport
	Keys    int64
	// Expired counts the keys that were dropped as expired.
	Expired int64
	// Hollow counts the hashes that were dropped because all their fields had expired.
	Hollow int64
	// Empty counts the keys that were dropped for having no elements.
	Empty int64
	// Bytes is the length of the snapshot.
	Bytes int64
	// Unsummed is true if the snapshot has no checksum, and no codec that may have one.
	Unsummed bool
}

// Load reads a snapshot into o.Into. A goroutine decodes it, while the caller's stores batches under the lock. After an
// error, keys may have been stored already, unless rdb.Refused says that the header was not even accepted.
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
		l.o.KeepExpired = true // A command in the snapshot may read a key that has expired by now, or extend its TTL.
	}
	if o.Begin != nil {
		o.Locked(o.Begin)
	}
	go l.decode() // Load waits for this goroutine, which ends with the input or when quit is closed.
	if err = l.storeAll(); err == nil && !l.o.KeepExpired {
		l.sweep()
	}
	close(l.quit)
	for range l.full { // Wait until decode has closed the channel.
		continue
	}
	o.Locked(o.Store.ReleasePrefaulted)
	l.loaded.Bytes, l.loaded.Unsummed = l.r.Consumed(), l.r.Unsummed() && l.r.Codec() == envelope.None
	return l.loaded, err
}

type loader struct {
	o      LoadOptions
	r      *rdb.Reader
	loaded Loaded
	budget budget
	// filling is the batch that the decoding goroutine is filling.
	filling *batch
	// skip is true while the remaining pieces of a value are to be ignored, since its key has expired or was evicted.
	skip bool
	// full carries decoded batches. The decoder blocks when it is loadBatches ahead.
	full chan *batch
	// free returns stored batches to the decoder for reuse.
	free chan *batch
	// pace applies KeyDelay in the decoding goroutine.
	pace pace
	// quit is closed when no more batches will be stored.
	quit chan struct{}
}

// batch is a group of decoded items that is handed to the storing goroutine at once.
type batch struct {
	items []rdb.Item
	// weight counts the keys and elements in items.
	weight int
	// limit is the number of keys and elements (weight) at which the batch is full.
	limit int
	// demand estimates the bytes that it takes to store the items.
	demand int
	// stored is nil unless memory is short. The decoder then waits until it is closed, after the batch is stored.
	stored chan struct{}
	// hashes holds the hash of each item's key.
	hashes []uint64
	// offset is where the batch begins in the snapshot.
	offset int64
	// read is how many bytes of LoadOptions.R had been consumed at the end of the batch.
	read int64
	// end is the greatest End of the items, up to which the reader's buffer can be released.
	end int64
	// err is the error that ended the input after this batch: io.EOF at its regular end, or nil if more follows.
	err error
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
			_ = l.send() // send fails only if the load has already been given up.
			return
		}
	}
}

// begin starts a new batch, reusing a stored one if it can.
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
	// Prefault memory for the keys, unless this load goes into a second set of databases while clients are being served.
	// Skip the last batch too, so that a small file, which has only that one, costs no huge page.
	if _, beside := l.o.Into.(*store.SpareDBs); ample && !beside && b.err == nil {
		l.o.Store.PrefaultForLoad()
	}
	if !ample && b.demand >= grantBytes { // Large values must not pile up on the heap.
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

// take adds an item to the batch, and sends the batch if it is full. The reader also calls it from within Next, for the
// pieces of a large value.
func (l *loader) take(it rdb.Item) error {
	b := l.filling
	b.end = max(b.end, it.End)
	if id, isOpaque := it.Value.Opaque(); isOpaque && l.o.DropOpaque != nil {
		l.o.DropOpaque(id.Name())
		l.r.Reuse(&it.Value)
		return l.sendIfFull()
	}
	if l.o.Only != nil && (it.Kind == rdb.ItemResizeDB || it.Kind == rdb.ItemKey && !l.o.Only(it.Key)) {
		l.r.Reuse(&it.Value)
		return l.sendIfFull()
	}
	var hash uint64
	if it.Kind == rdb.ItemKey {
		hash = l.o.Store.Hash(it.Key)
		if l.o.KeyDelay != nil && !it.Begun {
			l.pace.wait(l.o.KeyDelay, 1, l.quit)
		}
	}
	b.items = append(b.items, it)
	b.hashes = append(b.hashes, hash)
	b.weight += 1 + len(it.Value.Elements())
	b.demand += demandOf(&it)
	return l.sendIfFull()
}

func (l *loader) sendIfFull() error {
	b := l.filling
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
			more = false // This also ends the loop if Locked skips the function, as it does for a cancelled load.
			l.o.Locked(func() {
				next, err = l.store(b, next)
				l.o.Store.KeepPace() // Keep freeing the data that was flushed for this load.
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

// heads handles the items of b that need no lock (aux fields and functions), and checks the database numbers.
func (l *loader) heads(b *batch) error {
	for i := range b.items {
		switch it := &b.items[i]; it.Kind {
		case rdb.ItemAux:
			name, value := string(it.Name), string(it.Text)
			l.loaded.Aux[name] = value
			if name == "lua" && len(l.loaded.Scripts) < scriptsMax {
				l.loaded.Scripts = append(l.loaded.Scripts, bytes.Clone(it.Text))
			}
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

// store stores b's items from index from on, for about holdTime, and returns the index of the next item. The lock is
// held.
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
			_, beside := l.o.Into.(*store.SpareDBs)
			if err := it.Value.LoadAux(l.o.Store, beside); err != nil {
				return i, err
			}
		case rdb.ItemAux, rdb.ItemFunction, rdb.ItemSelectDB:
		}
	}
	return len(b.items), nil
}

// expected returns how many keys to reserve capacity for if the snapshot announces n. It caps n, which may be corrupt.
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

// extend stores a further piece of a large value.
func (l *loader) extend(it *rdb.Item, hash uint64) error {
	if l.skip {
		return nil
	}
	e, err := it.Extend(l.o.Into.DB(it.DB), hash)
	if err != nil {
		return fmt.Errorf("key %q in database %d: %w", it.Key, it.DB, err)
	}
	l.skip = !e.Exists() // The key is gone if it was evicted between two pieces.
	if !l.skip {
		l.tellStored(it)
	}
	return nil
}

// pace applies a per-key delay, for tests. If one sleep overshoots, the next ones are shortened.
type pace struct{ due time.Time }

// paceLagMax caps how much oversleeping a slowed load recovers by shortening its later sleeps.
const paceLagMax = 20 * time.Millisecond

// paceAsks is how often a load that is sleeping for KeyDelay checks whether the delay has changed, which ends the
// sleep.
const paceAsks = 10 * time.Millisecond

// wait sleeps after the given number of keys were processed. asked returns the delay, as Options.KeyDelay does.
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
