package persist

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"strconv"
	"sync/atomic"

	"valkey/configs"
	"valkey/internal/clock"
	"valkey/internal/upgrade"
	"valkey/internal/vfs"
	"valkey/server/commands/scripting"
	"valkey/server/engine"
	"valkey/server/engine/effects"
	"valkey/server/engine/observe"
	"valkey/server/engine/reclaim"
	"valkey/server/engine/state"
	"valkey/server/snapshot"
	"valkey/store/rdb"
)

// loader puts snapshots into the store.
type loader struct {
	*server
	loading
	serving bool   // The load at the start has ended.
	writer  writer // It has written the last snapshot that became the data.

	advised map[upgrade.Finding]bool // The log has had these.

	usedMem  atomic.Int64 // what the head of a snapshot says; read by INFO while it is loaded
	keyDelay atomic.Int64 // key-load-delay, for the goroutine that loads
}

// loading is how the load that runs, or the latest one, stands. Guarded by the engine lock.
type loading struct {
	on, async     bool
	vetting       bool // The data is still whole.
	fromFile      bool // A primary's copy has arrived in full.
	started       clock.Reading
	bytes, total  int64
	keys, expired int64
}

func (l *loader) report(p *engine.Persistence) {
	p.Loading = l.on
	p.AsyncLoading = l.async
	p.LoadStarted, p.LoadSeconds = l.started.Wall().Seconds(), clock.Now().SecondsSince(l.started.Instant())
	p.LoadBytes = l.bytes
	p.LoadTotal = l.total
	p.LoadUsedMem = l.usedMem.Load()
	p.LoadKeys, p.LoadExpired = l.keys, l.expired
}

// beginLoading refuses most commands, or, if data is loaded beside the old one, a few. The engine lock is held.
func (l *loader) beginLoading(total int64, async bool) {
	l.loading = loading{on: true, async: async, started: clock.Read(), total: total}
	if async {
		l.engine.SetState(state.AsyncLoading, true)
	} else {
		l.engine.SetState(state.Loading, true)
	}
}

// endLoading ends that.
func (l *loader) endLoading() {
	l.on, l.async = false, false
	l.vetting, l.fromFile = false, false
	l.engine.SetState(state.Loading|state.AsyncLoading, false)
}

// load is what differs from one load to another.
type load struct {
	into   snapshot.Databases
	locked func(func())    // runs a function under the engine lock
	quit   <-chan struct{} // gives the load up when closed
	begin  func()          // under the lock, once the head is accepted; may be nil
	before int64           // bytes that were loaded before it

	admit func(vfs.File) error     // may refuse a file before it is loaded; may be nil
	seen  func(db int, key []byte) // is told of each key of a file that is vetted; may be nil

	merges      bool // a key that exists is replaced
	keepExpired bool // even on a primary
	runs        bool // commands between the keys, which act on the live databases; else they are refused

	// record takes the commands that delete what the load drops as expired. A replica or a log that kept such a key
	// would apply a later write to it, and let that write expire. It is nil if nothing else has a copy of the data.
	record func(db int, argv [][]byte)
}

// alreadyLocked is locked for a load by a command, which has the lock. A node of a cluster yields after each part, or
// the other nodes would take its silence on the bus for a failure.
func (s *server) alreadyLocked(f func()) {
	f()
	if s.config.ClusterEnabled {
		s.engine.Yield(s.engine.LoadingError())
	}
}

// fieldsPerDeletion is how many fields one HDEL names at most.
const fieldsPerDeletion = 1024

// loadOptions are the options of a load from r, of so many bytes, or 0 if that is not known.
func (l *loader) loadOptions(r io.Reader, size int64, how load) snapshot.LoadOptions {
	o := snapshot.LoadOptions{
		R: r, Size: size, Store: l.store, Into: how.into, NowMs: clock.WallNow(),
		Locked: how.locked, Quit: how.quit, Begin: how.begin, Replace: how.merges, Seen: how.seen,
		Read: l.readOptions(), KeepExpired: how.keepExpired || l.isReplica(),
		KeyDelay: l.keyDelay.Load, Aux: l.tellAux, Empty: l.tellEmpty(),
		Progress: func(bytes, keys, expired int64) {
			l.bytes = how.before + bytes
			l.keys = keys
			l.expired = expired
			l.announce(observe.KeysProgress, nil)
		},
		Stored: func(db int, key []byte) {
			if o := &l.engine.Observers; o.WantAnnouncements() {
				o.Announce(observe.Announcement{Kind: observe.KeyLoaded, DB: db, Key: key})
			}
		},
	}
	if l.serving { // at the start there is no data to protect, and a load into swap is better than none
		o.Memory = loadMemory{l.engine.Memory}
	}
	if how.runs {
		o.Run = l.runEmbedded
	}
	if how.record != nil {
		o.Expired = func(db int, key []byte) {
			how.record(db, [][]byte{effects.Deletion(l.config.LazyfreeLazyExpire), key})
		}
		o.ExpiredFields = func(db int, key []byte, fields [][]byte) {
			for some := range slices.Chunk(fields, fieldsPerDeletion) {
				how.record(db, append([][]byte{[]byte("HDEL"), key}, some...))
			}
		}
	}
	return o
}

// loadMemory is the engine's snapshot.Memory.
type loadMemory struct{ *reclaim.Memory }

func (m loadMemory) Heap(n int) bool { return m.Headroom().Heap(n) }

// readOptions say how snapshots are read. The engine lock is held.
func (l *loader) readOptions() rdb.ReadOptions {
	told := map[string]bool{}
	return rdb.ReadOptions{
		Relaxed:        l.config.RdbVersionCheck == configs.RdbVersionRelaxed,
		IgnoreChecksum: !l.config.Rdbchecksum,
		Opaque:         rdb.OpaqueOf(l.store),
		Skipped: func(what string) {
			if !told[what] && len(told) < skippedTold {
				told[what] = true
				l.log.Warn().Str("data", what).
					Msg("Skipping data that no module here reads. No key is affected; what the module keeps beside keys, such as " +
						"search indexes, is not loaded")
			}
		},
	}
}

// skippedTold is how many different kinds of skipped data a load names in the log.
const skippedTold = 64

// tellAux logs what the head of a snapshot says of its origin. It runs in the goroutine that loads.
func (l *loader) tellAux(name, value string) {
	switch name {
	case "valkey-ver":
		// Matched by Valkey's tests: the whole text.
		l.log.Info().Msg("Loading RDB produced by Valkey version " + value)
	case "redis-ver":
		l.log.Info().Str("version", value).Msg("Loading a snapshot of Redis")
	case "ctime":
		t, _ := strconv.ParseInt(value, 10, 64)
		l.log.Info().Int64("age_s", max(clock.WallNow().Seconds()-t, 0)).Msg("The snapshot records when it was saved")
	case "used-mem":
		n, _ := strconv.ParseInt(value, 10, 64)
		l.log.Info().Int64("used_bytes", n).Msg("The snapshot records the memory of the server that saved it")
		l.usedMem.Store(n)
	case "aof-base":
		if value == "1" {
			l.log.Info().Msg("The snapshot is the base of an AOF")
		}
	default:
		if len(name) > 0 && name[0] == '%' {
			l.log.Info().Str("name", name).Str("value", value).Msg("The snapshot has an informational field")
		}
	}
}

// emptyKeysTold is how many keys without an element a load names in the log.
const emptyKeysTold = 10

// tellEmpty logs the first keys of a load that are dropped because they have no element, as old versions saved them.
func (l *loader) tellEmpty() func(key []byte) {
	told := 0
	return func(key []byte) {
		told++
		if told > emptyKeysTold {
			return
		}
		name := ""
		if !l.config.HideUserDataFromLog {
			name = ": " + string(key)
		}
		// Matched by Valkey's tests: "skipping empty key: " and the key.
		l.log.Info().Msg("The load is skipping empty key" + name)
	}
}

// loadStream loads a snapshot and logs how that went.
func (l *loader) loadStream(o snapshot.LoadOptions) (snapshot.Loaded, error) {
	loaded, err := snapshot.Load(o)
	if err != nil {
		l.logLoadError(loaded.Version, err)
		return loaded, err
	}
	if loaded.Unsummed && !o.Read.IgnoreChecksum {
		l.log.Info().Msg("The snapshot has no checksum to verify")
	}
	empty := ""
	if loaded.Empty > 0 {
		empty = fmt.Sprintf("empty keys skipped: %d, ", loaded.Empty)
	}
	// Matched by Valkey's tests: "Done loading RDB", "empty keys skipped: N".
	l.log.Info().Msgf("Done loading RDB: %d keys; left out: %d expired keys, %s%d expired hashes", loaded.Keys,
		loaded.Expired, empty, loaded.Hollow)
	return loaded, nil
}

// logLoadError says why a load ended, where operators expect it in the words that they expect.
func (l *loader) logLoadError(v rdb.Version, err error) {
	warn := func(message string) { l.log.Warn().Err(err).Msg(message) }
	var corrupt *rdb.CorruptError
	var foreign *rdb.ForeignError
	var unsupported *rdb.UnsupportedError
	switch {
	case rdb.Refused(err) && v > 0:
		// Matched by Valkey's tests: the whole text.
		warn(fmt.Sprintf("Can't handle RDB format version %d", v))
	case rdb.Refused(err):
		warn("The file does not begin like an RDB file")
	case errors.As(err, &unsupported) && (unsupported.Module != "" || unsupported.Library):
		warn("The snapshot holds values of a module that is not loaded")
	case errors.As(err, &unsupported):
		warn("The RDB is refused. valkey-check-rdb lists the keys that are in the way: delete or convert them on the " +
			"server that wrote it")
	case errors.Is(err, snapshot.ErrAborted):
		warn("Loading was given up")
	case errors.Is(err, io.ErrUnexpectedEOF):
		// Matched by Valkey's tests: "Short read or OOM loading DB".
		warn("Short read or OOM loading DB: the snapshot ends too early")
	case errors.As(err, &corrupt) && corrupt.Kind == rdb.CorruptChecksum:
		warn("RDB CRC error")
	case errors.As(err, &corrupt) && corrupt.Kind == rdb.CorruptType:
		// Matched by Valkey's tests: the whole text.
		warn("Unknown type or opcode when loading DB. Unrecoverable error, aborting now.")
	case errors.As(err, &corrupt):
		warn("The RDB file is corrupt")
	case errors.As(err, &foreign) && foreign.Code > 0 && v.Foreign():
		// Matched by Valkey's tests: the whole text.
		warn(fmt.Sprintf("Can't handle foreign type or opcode %d in RDB with version %d", foreign.Code, v))
	case errors.As(err, &foreign) && foreign.Code > 0:
		// Matched by Valkey's tests: the whole text.
		warn("Unknown type or opcode when loading DB. Unrecoverable error, aborting now.")
	default:
		warn("Error loading the RDB file")
	}
}

// loadFile loads a snapshot from a file. It reports whether there was one.
func (l *loader) loadFile(name string, how load) (snapshot.Loaded, bool, error) {
	f, err := l.fs.Open(name)
	if errors.Is(err, fs.ErrNotExist) {
		return snapshot.Loaded{}, false, nil
	}
	if err != nil {
		l.log.Warn().Err(err).Msg("Cannot open the RDB file")
		return snapshot.Loaded{}, true, err
	}
	defer func() { _ = f.Close() }() // nothing was written
	size := int64(0)
	if info, err := f.Stat(); err == nil {
		size = info.Size()
	}
	how.runs = true
	if how.admit != nil {
		if err := how.admit(f); err != nil {
			return snapshot.Loaded{}, true, err
		}
	}
	how.locked(func() {
		l.beginLoading(size, false)
		l.announce(observe.FileLoadBegins, nil)
	})
	loaded, err := l.loadStream(l.loadOptions(f, size, how))
	how.locked(func() {
		l.endLoading()
		l.announce(observe.LoadEnded, err)
	})
	return loaded, true, err
}

// readFunctions makes the libraries that came with a snapshot. The engine lock is held.
func (l *loader) readFunctions(codes [][]byte) (*scripting.Libraries, error) {
	libraries, err := l.scripts.Read(codes, false)
	if err != nil {
		l.log.Warn().Err(err).Msg("Failed creating the functions of the RDB file")
		return nil, fmt.Errorf("%w: %w", errFunctions, err)
	}
	return libraries, nil
}

// replaceRest puts what a snapshot has beside keys, functions and search indexes, in the place of those that there are.
func (l *loader) replaceRest(loaded snapshot.Loaded) error {
	libraries, err := l.readFunctions(loaded.Functions)
	if err != nil {
		return err
	}
	slotMap, err := l.readSlotMap(loaded)
	if err != nil {
		l.log.Warn().Err(err).Msg("The snapshot is refused")
		return err
	}
	l.scripts.Replace(libraries)
	l.adoptSlotMap(slotMap)
	l.adoptSlots(loaded, false)
	l.restoreIndexes(loaded, false)
	l.noteWriter(loaded)
	return nil
}

// replaceByFile is loadFile in place of the data, for a caller that has the engine lock. how.begin precedes the flush.
func (l *loader) replaceByFile(name string, next successor, how load) (snapshot.Loaded, bool, error) {
	var consent permit
	how.admit = func(f vfs.File) (err error) {
		if next.evidence == noEvidence {
			err = l.vet(&next, f, load{locked: how.locked, runs: true})
		}
		if err == nil {
			consent, err = l.mayDiscard(next)
		}
		return err
	}
	begin := how.begin
	how.begin = func() {
		begin()
		consent.flushForLoad()
	}
	return l.loadFile(name, how)
}
