package persist

import (
	"context"
	"errors"
	"strconv"
	"time"

	"valkey/frontend/resp"
	"valkey/internal/vfs"
	"valkey/server/engine"
	"valkey/server/engine/effects"
	"valkey/server/persist/core"
	"valkey/server/snapshot"
)

// LoadAtStart loads what the server had when it ended: from the append-only file if that is on, else from the data
// file. Clients are answered -LOADING meanwhile.
func (s *Storage) LoadAtStart(ctx context.Context) error {
	start := time.Now()
	s.findKept()
	if s.config.Appendonly {
		found, err := s.loadLog(ctx)
		if err == nil && found {
			s.log.Info().Int64("took_ms", time.Since(start).Milliseconds()).Msg("Loaded the AOF")
		}
		if err == nil && !found {
			s.warnOfIgnoredDump()
		}
		return err
	}
	var primary, strict bool
	s.Hold(func() { primary, strict = !s.isReplica(), s.strict() }) // without a set, nothing may expire
	loaded, found, err := s.loader.loadFile(s.DataFile(), load{
		into: s.store, locked: s.Hold, quit: ctx.Done(), keepExpired: strict,
		record: func(db int, argv [][]byte) { s.history.Append(db, resp.AppendCommand(nil, argv...)) },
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
		// Matched by tools/bench, which reads this line from every server that it compares.
		s.log.Info().Msgf("DB loaded from disk: %.3f seconds", time.Since(start).Seconds())
	}
	s.Locked(func() {
		err = s.loader.replaceRest(loaded)
		s.restoreHistory(loaded.Aux)
		s.loader.adviseOfSnapshot()
		if found && !s.history.Active() {
			saved, _ := strconv.ParseInt(loaded.Aux["ctime"], 10, 64) // a file that does not tell is an old one
			s.Jobs.unplaced = max(saved, 1)
		}
	})
	return err
}

// warnOfIgnoredDump catches the classic mistake of a restore: a dump is put in place while appendonly is on.
func (s *Storage) warnOfIgnoredDump() {
	name := s.loader.DataFile()
	if f, err := s.loader.fs.Open(name); err == nil {
		_ = f.Close() // nothing was written
		s.log.Warn().Str("file", name).Msg("The RDB file is not loaded, because appendonly is yes: the server starts " +
			"empty, and its next save overwrites the file. To load it, run SHUTDOWN NOSAVE and start with appendonly no")
	}
}

// Serve ends the load at the start: from now on clients are served.
func (s *Storage) Serve() {
	s.step(core.Loaded{})
	s.Jobs.bornEmpty = s.Keys() == 0
	s.loader.endLoading()
	s.loader.serving = true
}

// Loading reports whether data is being loaded.
func (s *Storage) Loading() bool { return s.loader.on }

// Partial reports whether the databases may hold only a part of a data set.
func (s *Storage) Partial() bool { return s.loader.on && !s.loader.vetting }

// LoadsReceivedCopy reports whether a primary's copy is being loaded from the disk, which needs no primary to finish.
func (s *Storage) LoadsReceivedCopy() bool { return s.loader.fromFile }

// Reload is DEBUG RELOAD.
func (s *Storage) Reload(r engine.Reload) error {
	if r.Save {
		s.Jobs.Abort(ErrUnwanted, Save) // its older file could replace the new one before that is loaded
		if s.SaveNow() != nil {
			return engine.ErrSaveFailed
		}
	}
	dirty := s.engine.Keyspace.Dirty()
	loaded, found, err := s.reloadFile(r)
	if errors.Is(err, errUnrelated) {
		s.log.Warn().Err(err).Msg("DEBUG RELOAD is refused")
	}
	s.engine.Keyspace.SetDirty(dirty)
	s.loader.restoreIndexes(loaded, true) // also after a failure, which may have loaded some keys
	if err != nil || !found {
		return engine.ErrReloadFailed
	}
	s.adoptSlots(loaded, false)
	libraries, err := s.loader.readFunctions(loaded.Functions)
	if err == nil {
		err = s.scripts.Join(libraries, r.Merge)
	}
	if err != nil {
		return engine.ErrReloadFailed
	}
	s.log.Info().Msg("DEBUG RELOAD has reloaded the data")
	return nil
}

func (s *Storage) reloadFile(r engine.Reload) (snapshot.Loaded, bool, error) {
	how := load{
		into: s.store, locked: s.alreadyLocked, merges: r.Merge, keepExpired: s.engine.Expirer.Held(),
		record: func(db int, argv [][]byte) { s.engine.Effects.Record(effects.ToAll, db, argv) },
	}
	next := successor{lineage: unrelated}
	if r.Save {
		next = successor{evidence: ownFiles, lineage: descends}
	}
	if !r.Flush {
		how.admit = func(f vfs.File) error { return s.loader.vet(&next, f, load{locked: how.locked, runs: true}) }
		return s.loader.loadFile(s.DataFile(), how)
	}
	how.begin = func() { s.scripts.Replace(nil) }
	return s.loader.replaceByFile(s.DataFile(), next, how)
}
