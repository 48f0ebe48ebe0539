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
	"valkey/configs/upgrade"
	"valkey/internal/clock"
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

// loader loads snapshots into the store.
type loader struct {
	*server
	loading
	// serving is true once the startup load has ended.
	serving bool
	// writer describes the server that wrote the last snapshot that became the data.
	writer writer

	// advised holds the upgrade findings that have been logged already.
	advised map[upgrade.Finding]bool

	// usedMem is the used-mem field of the snapshot's header. INFO reads it while the snapshot loads.
	usedMem atomic.Int64
	// keyDelay mirrors key-load-delay for the loading goroutine, which does not hold the engine lock.
	keyDelay atomic.Int64
}

// loading is the progress of the running load, or else of the last one. The engine lock guards it.
type loading struct {
	on, async bool
	// vetting is true while a received snapshot is only being checked, so that the old data is still complete.
	vetting bool
	// fromFile is true if the load reads a primary's snapshot that has already arrived on disk in full.
	fromFile      bool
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

// beginLoading enters the loading state, which refuses most commands. With async, clients may still read the old data,
// and fewer commands are refused. total is the size in bytes, or 0. The engine lock is held.
func (l *loader) beginLoading(total int64, async bool) {
	l.loading = loading{on: true, async: async, started: clock.Read(), total: total}
	if async {
		l.engine.SetState(state.AsyncLoading, true)
	} else {
		l.engine.SetState(state.Loading, true)
	}
}

// endLoading leaves the state that beginLoading entered.
func (l *loader) endLoading() {
	l.on, l.async = false, false
	l.vetting, l.fromFile = false, false
	l.engine.SetState(state.Loading|state.AsyncLoading, false)
}

// load holds the parameters of one snapshot load.
type load struct {
	into snapshot.Databases
	// locked runs a function under the engine lock.
	locked func(func())
	// quit aborts the load when it is closed.
	quit <-chan struct{}
	// begin is called under the engine lock once the snapshot's header is accepted. It may be nil.
	begin func()
	// before is the size in bytes of the AOF parts already loaded, for progress reports.
	before int64

	// admit can refuse a file before it is loaded. It may be nil.
	admit func(vfs.File) error
	// seen is called for each key during the dry run that checks a file before it is loaded. It may be nil.
	seen func(db int, key []byte)

	// merges makes a loaded key replace an existing key of the same name, instead of failing the load.
	merges bool
	// keepExpired loads expired keys even on a primary. A replica always loads them.
	keepExpired bool
	// runs allows commands stored between the snapshot's keys, which act on the live databases. Otherwise such a command
	// fails the load.
	runs bool

	// record receives a deletion command for each key or hash field that the load drops as expired. Without that command,
	// a replica or an AOF would keep the key, apply a later write to it, and then lose that write to the old deadline.
	// record is nil if nothing else has a copy of the data.
	record func(db int, argv [][]byte)
}

// alreadyLocked is the load.locked function for a load that is run by a command, which holds the engine lock already. A
// cluster node yields after each step, or the other nodes would take its silence on the bus for a failure.
func (s *server) alreadyLocked(f func()) {
	f()
	if s.config.ClusterEnabled {
		s.engine.Yield(s.engine.LoadingError())
	}
}

// fieldsPerDeletion is how many fields one HDEL names at most.
const fieldsPerDeletion = 1024

// loadOptions returns the options for loading a snapshot from r. size is its length in bytes, or 0 if unknown.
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
	// The startup load has no memory limit: there is no data to protect, and swapping is better than failing.
	if l.serving {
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

// loadMemory adapts the engine's memory accounting to snapshot.Memory.
type loadMemory struct{ *reclaim.Memory }

func (m loadMemory) Heap(n int) bool { return m.Headroom().Heap(n) }

// readOptions returns the configured options for parsing snapshots. The engine lock is held.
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

// tellAux logs an aux field of a snapshot's header, if it describes the snapshot's origin. It runs in the loading
// goroutine.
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

// emptyKeysTold is how many empty keys one load names in the server's log.
const emptyKeysTold = 10

// tellEmpty returns a callback that logs the first few keys that a load drops for having no elements. Old versions
// saved such keys.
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

// loadStream loads a snapshot and logs the outcome.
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

// logLoadError logs why a load failed, in Valkey's words where operators and tests look for them.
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

// loadFile loads a snapshot from the named file. The bool reports whether the file exists.
func (l *loader) loadFile(name string, how load) (snapshot.Loaded, bool, error) {
	f, err := l.fs.Open(name)
	if errors.Is(err, fs.ErrNotExist) {
		return snapshot.Loaded{}, false, nil
	}
	if err != nil {
		l.log.Warn().Err(err).Msg("Cannot open the RDB file")
		return snapshot.Loaded{}, true, err
	}
	defer func() { _ = f.Close() }() // The file was only read.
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
		// The module event must fire outside the loading state. At startup, that state then lasts until Serve.
		if !l.serving {
			l.on = true
			l.engine.SetState(state.Loading, true)
		}
	})
	if err == nil {
		l.preserver.claimDump(name)
	}
	return loaded, true, err
}

// readFunctions compiles a snapshot's function libraries, without installing them. The engine lock is held.
func (l *loader) readFunctions(codes [][]byte) (*scripting.Libraries, error) {
	libraries, err := l.scripts.Read(codes, false)
	if err != nil {
		l.log.Warn().Err(err).Msg("Failed creating the functions of the RDB file")
		return nil, fmt.Errorf("%w: %w", errFunctions, err)
	}
	return libraries, nil
}

// replaceRest installs what a loaded snapshot holds besides keys: functions, slot state and search indexes. They
// replace the current ones.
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
	l.scripts.Adopt(loaded.Scripts)
	l.adoptSlotMap(slotMap)
	l.adoptSlots(loaded, false)
	l.restoreIndexes(loaded, false)
	l.noteWriter(loaded)
	return nil
}

// replaceByFile replaces the data with that of the named file, if mayDiscard allows the current data to be destroyed.
// The caller holds the engine lock. how.begin is called just before the databases are emptied.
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
