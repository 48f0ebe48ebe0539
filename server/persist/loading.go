package persist

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"strconv"
	"time"

	"valkey/configs"
	"valkey/frontend/resp"
	"valkey/server/engine"
	"valkey/server/engine/scripting"
	"valkey/server/persist/core"
	"valkey/server/snapshot"
	"valkey/store/rdb"
)

// loading is how the load that runs, or the latest one, stands. Guarded by the engine lock.
type loading struct {
	on, async     bool
	started       int64 // Unix seconds
	bytes, total  int64
	usedMem       int64
	keys, expired int64
}

func (l *loading) report(p *engine.Persistence) {
	p.Loading, p.AsyncLoading, p.LoadStarted = l.on, l.async, l.started
	p.LoadBytes, p.LoadTotal, p.LoadUsedMem = l.bytes, l.total, l.usedMem
	p.LoadKeys, p.LoadExpired = l.keys, l.expired
}

// beginLoading refuses most commands, or, if data is loaded beside the old one, a few. The engine lock is held.
func (s *Storage) beginLoading(total int64, async bool) {
	s.loading = loading{on: true, async: async, started: time.Now().Unix(), total: total}
	if async {
		s.engine.SetGate(engine.GateAsyncLoading, true)
	} else {
		s.engine.SetGate(engine.GateLoading, true)
	}
}

// endLoading ends that.
func (s *Storage) endLoading() {
	s.loading.on, s.loading.async = false, false
	s.engine.SetGate(engine.GateLoading|engine.GateAsyncLoading, false)
}

// load is what differs from one load to another.
type load struct {
	into   snapshot.Databases
	locked func(func())    // runs a function under the engine lock
	quit   <-chan struct{} // gives the load up when closed
	begin  func()          // under the lock, once the head is accepted; may be nil
	before int64           // bytes that were loaded before it

	merges      bool // a key that exists is replaced
	keepExpired bool // even on a primary
	tellExpired bool // what is dropped is added to the history
}

// alreadyLocked is locked for a load by a command, which has the lock.
func alreadyLocked(f func()) { f() }

// loadOptions are the options of a load from r, of so many bytes, or 0 if that is not known.
func (s *Storage) loadOptions(r io.Reader, size int64, how load) snapshot.LoadOptions {
	expired, expiredFields := s.tellExpired, s.tellExpiredFields
	if !how.tellExpired {
		expired, expiredFields = nil, nil
	}
	return snapshot.LoadOptions{
		R: r, Size: size, Store: s.store, Into: how.into, NowMs: time.Now().UnixMilli(),
		Locked: how.locked, Quit: how.quit, Begin: how.begin, Replace: how.merges,
		Read: rdb.ReadOptions{
			Relaxed:        s.config.RdbVersionCheck == configs.RdbVersionRelaxed,
			IgnoreChecksum: !s.config.Rdbchecksum,
		},
		KeepExpired: how.keepExpired || s.isReplica(), Expired: expired, ExpiredFields: expiredFields,
		KeyDelay: s.keyLoadDelay.Load, Aux: s.tellAux, Empty: s.tellEmpty(),
		Progress: func(bytes, keys, expired int64) {
			s.loading.bytes, s.loading.keys, s.loading.expired = how.before+bytes, keys, expired
		},
	}
}

// tellAux logs what the head of a snapshot says of its origin. It runs in the goroutine that loads.
func (s *Storage) tellAux(name, value string) {
	switch name {
	case "valkey-ver":
		s.log.Info().Msg("Loading RDB produced by Valkey version " + value)
	case "redis-ver":
		s.log.Info().Msg("Loading RDB produced by Redis version " + value)
	case "ctime":
		t, _ := strconv.ParseInt(value, 10, 64)
		s.log.Info().Msg(fmt.Sprintf("RDB age %d seconds", max(time.Now().Unix()-t, 0)))
	case "used-mem":
		n, _ := strconv.ParseInt(value, 10, 64)
		s.log.Info().Msg(fmt.Sprintf("RDB memory usage when created %.2f Mb", float64(n)/(1<<20)))
		s.loadUsedMem.Store(n)
	case "aof-base":
		if value == "1" {
			s.log.Info().Msg("RDB is base AOF")
		}
	default:
		if len(name) > 0 && name[0] == '%' {
			s.log.Info().Msg(fmt.Sprintf("RDB '%s': %s", name, value))
		}
	}
}

// emptyKeysTold is how many keys without an element a load names in the log.
const emptyKeysTold = 10

// tellEmpty logs the first keys of a load that are dropped because they have no element, as old versions saved them.
func (s *Storage) tellEmpty() func(key []byte) {
	told := 0
	return func(key []byte) {
		if told++; told > emptyKeysTold {
			return
		}
		name := ""
		if !s.config.HideUserDataFromLog {
			name = ": " + string(key)
		}
		s.log.Info().Msg("The load is skipping empty key" + name)
	}
}

// loadStream loads a snapshot and logs how that went.
func (s *Storage) loadStream(o snapshot.LoadOptions) (snapshot.Loaded, error) {
	loaded, err := snapshot.Load(o)
	switch {
	case rdb.Refused(err) && loaded.Version > 0:
		s.log.Warn().Msg(fmt.Sprintf("Can't handle RDB format version %d", loaded.Version))
	case rdb.Refused(err):
		s.log.Warn().Err(err).Msg("Wrong signature trying to load DB from file")
	case err != nil:
		s.logLoadError(loaded.Version, err)
	default:
		if loaded.Unsummed && !o.Read.IgnoreChecksum {
			s.log.Info().Msg("RDB file was saved with checksum disabled: no check performed.")
		}
		empty := ""
		if loaded.Empty > 0 {
			empty = fmt.Sprintf("empty keys skipped: %d, ", loaded.Empty)
		}
		s.log.Info().Msg(fmt.Sprintf("Done loading RDB, keys loaded: %d, keys expired: %d, %sall fields expired hashes: %d.",
			loaded.Keys, loaded.Expired, empty, loaded.Hollow))
	}
	return loaded, err
}

// logLoadError says why a load ended, where operators expect it in the words that they expect.
func (s *Storage) logLoadError(v rdb.Version, err error) {
	warn := func(message string) { s.log.Warn().Err(err).Msg(message) }
	var corrupt *rdb.CorruptError
	var foreign *rdb.ForeignError
	switch {
	case errors.Is(err, snapshot.ErrAborted):
		warn("Loading was given up")
	case errors.Is(err, io.ErrUnexpectedEOF):
		warn("Short read or OOM loading DB. Unrecoverable error, aborting now.")
	case errors.As(err, &corrupt) && corrupt.Kind == rdb.CorruptChecksum:
		warn("RDB CRC error")
	case errors.As(err, &corrupt) && corrupt.Kind == rdb.CorruptType:
		warn("Unknown type or opcode when loading DB. Unrecoverable error, aborting now.")
	case errors.As(err, &corrupt):
		warn("The RDB file is corrupt")
	case errors.As(err, &foreign) && foreign.Code > 0 && v.Foreign():
		warn(fmt.Sprintf("Can't handle foreign type or opcode %d in RDB with version %d", foreign.Code, v))
	case errors.As(err, &foreign) && foreign.Code > 0:
		warn("Unknown type or opcode when loading DB. Unrecoverable error, aborting now.")
	default:
		warn("Error loading the RDB file")
	}
}

// loadFile loads the data file. It reports whether there was one.
func (s *Storage) loadFile(how load) (snapshot.Loaded, bool, error) {
	name := s.DataFile()
	f, err := s.fs.Open(name)
	if errors.Is(err, fs.ErrNotExist) {
		return snapshot.Loaded{}, false, nil
	}
	if err != nil {
		s.log.Warn().Err(err).Msg("Can't open the RDB file for reading")
		return snapshot.Loaded{}, true, fmt.Errorf("persist: open %s: %w", name, err)
	}
	defer func() { _ = f.Close() }() // nothing was written
	size := int64(0)
	if info, err := f.Stat(); err == nil {
		size = info.Size()
	}
	how.locked(func() { s.beginLoading(size, false) })
	loaded, err := s.loadStream(s.loadOptions(f, size, how))
	how.locked(s.endLoading)
	return loaded, true, err
}

// LoadAtStart loads what the server had when it ended: from the append-only file if that is on, else from the data
// file. Clients are answered -LOADING meanwhile.
func (s *Storage) LoadAtStart(ctx context.Context) error {
	start := time.Now()
	if s.config.Appendonly {
		found, err := s.loadLog(ctx)
		if err == nil && found {
			s.log.Info().Msg(fmt.Sprintf("DB loaded from append only file: %.3f seconds", time.Since(start).Seconds()))
		}
		return err
	}
	primary := !s.isReplica()
	loaded, found, err := s.loadFile(load{
		into: s.store, locked: s.Hold, quit: ctx.Done(), tellExpired: primary,
		begin: func() {
			if primary {
				s.history.Activate()
			}
		},
	})
	if err != nil {
		return err
	}
	if found {
		s.log.Info().Msg(fmt.Sprintf("DB loaded from disk: %.3f seconds", time.Since(start).Seconds()))
	}
	s.Locked(func() {
		err = s.replaceFunctions(loaded.Functions)
		s.restoreHistory(loaded.Aux)
	})
	return err
}

// tellExpired has replicas that go on from before the restart delete what was not loaded. The engine lock is held.
func (s *Storage) tellExpired(db int, key []byte) {
	s.history.Append(db, resp.AppendCommand(nil, engine.Deletion(s.config.LazyfreeLazyExpire), key))
}

// fieldsPerDeletion is how many fields one HDEL names at most.
const fieldsPerDeletion = 1024

// tellExpiredFields is tellExpired for fields of a hash.
func (s *Storage) tellExpiredFields(db int, key []byte, fields [][]byte) {
	for some := range slices.Chunk(fields, fieldsPerDeletion) {
		s.history.Append(db, resp.AppendCommand(nil, append([][]byte{[]byte("HDEL"), key}, some...)...))
	}
}

// Serve ends the load at the start: from now on clients are served.
func (s *Storage) Serve() {
	s.step(core.Loaded{})
	s.saving.bornEmpty = s.Keys() == 0
	s.endLoading()
}

// Keys is how many keys there are in all databases.
func (s *Storage) Keys() (n int) {
	for db := range s.store.Each {
		n += db.Len()
	}
	return n
}

// Loading reports whether data is being loaded.
func (s *Storage) Loading() bool { return s.loading.on }

// Reload is DEBUG RELOAD.
func (s *Storage) Reload(r engine.Reload) error {
	if r.Save && s.SaveNow() != nil {
		return engine.ErrSaveFailed
	}
	dirty := s.engine.Dirty
	loaded, found, err := s.loadFile(load{
		into: s.store, locked: alreadyLocked, merges: r.Merge,
		begin: func() {
			if r.Flush {
				s.flushForLoad()
				s.scripts.Replace(nil)
			}
		},
	})
	s.engine.Dirty = dirty
	if err != nil || !found {
		return engine.ErrReloadFailed
	}
	libraries, err := s.readFunctions(loaded.Functions)
	if err == nil {
		err = s.scripts.Join(libraries, r.Merge)
	}
	if err != nil {
		return engine.ErrReloadFailed
	}
	s.log.Info().Msg("DB reloaded by DEBUG RELOAD")
	return nil
}

// readFunctions makes the libraries that came with a snapshot. The engine lock is held.
func (s *Storage) readFunctions(codes [][]byte) (*scripting.Libraries, error) {
	l, err := s.scripts.Read(codes, false)
	if err != nil {
		s.log.Warn().Err(err).Msg("Failed creating the functions of the RDB file")
		return nil, fmt.Errorf("persist: functions: %w", err)
	}
	return l, nil
}

// replaceFunctions puts them in the place of those that there are.
func (s *Storage) replaceFunctions(codes [][]byte) error {
	l, err := s.readFunctions(codes)
	if err == nil {
		s.scripts.Replace(l)
	}
	return err
}

// flushForLoad makes room for data that is about to be loaded. The engine lock is held.
func (s *Storage) flushForLoad() {
	s.log.Info().Msg("RDB signature and version check passed. Flushing old data")
	s.engine.FlushAll(s.config.ReplicaLazyFlush)
}
