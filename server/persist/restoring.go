package persist

import (
	"context"
	"errors"
	"strconv"
	"time"

	"valkey/frontend/resp"
	"valkey/internal/invariant"
	"valkey/internal/vfs"
	"valkey/server/engine"
	"valkey/server/engine/effects"
	"valkey/server/persist/core"
	"valkey/server/snapshot"
)

// LoadAtStart loads the data at startup: from the AOF if appendonly is on, and otherwise from the RDB file. Clients get
// -LOADING meanwhile.
func (s *Storage) LoadAtStart(ctx context.Context) error {
	start := time.Now()
	links := linkParter{s.server, &s.Scheduler.Jobs}
	s.preserver.findSetAside()
	if s.config.Appendonly {
		found, err := s.loadLog(ctx)
		if err == nil && found {
			s.log.Info().Int64("took_ms", time.Since(start).Milliseconds()).Msg("Loaded the AOF")
		}
		if err == nil && !found {
			s.warnOfIgnoredDump()
		}
		if err == nil && ctx.Err() == nil {
			links.partLinks(found)
		}
		return err
	}
	var primary, strict bool
	// In strict mode expired keys are loaded too, since the data must not change without an in-sync set.
	s.Hold(func() { primary, strict = !s.isReplica(), s.strict() })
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
	links.partLinks(false)
	s.Appender.Locked(func() {
		err = s.loader.replaceRest(loaded)
		s.loader.restoreHistory(loaded.Aux)
		s.loader.adviseOfSnapshot()
		if found && !s.history.Active() {
			saved, _ := strconv.ParseInt(loaded.Aux["ctime"], 10, 64) // A file without a save time counts as very old.
			s.Scheduler.Jobs.unplaced = max(saved, 1)
		}
	})
	return err
}

// warnOfIgnoredDump warns of the classic mistake in a manual restore: an RDB file put in place with appendonly on.
func (s *Storage) warnOfIgnoredDump() {
	name := s.loader.DataFile()
	if f, err := s.loader.fs.Open(name); err == nil {
		_ = f.Close() // Nothing was written.
		s.log.Warn().Str("file", name).Msg("The RDB file is not loaded, because appendonly is yes: the server starts " +
			"empty, and its next save overwrites the file. To load it, run SHUTDOWN NOSAVE and start with appendonly no")
	}
}

// Serve ends the startup load, so that clients are served from now on.
func (s *Storage) Serve() {
	invariant.Check(s.Loading(), "persist: clients were served before the start was complete")
	s.Scheduler.step(core.Loaded{})
	s.Scheduler.Jobs.bornEmpty = s.Keys() == 0
	s.loader.endLoading()
	s.loader.serving = true
	s.Appender.wakeKeepLog()
}

// Loading reports whether data is being loaded.
func (s *Storage) Loading() bool { return s.loader.on }

// Partial reports whether the databases may hold only a part of a data set.
func (s *Storage) Partial() bool { return s.loader.on && !s.loader.vetting }

// LoadsReceivedCopy reports whether a full sync is loading its snapshot from disk, and so can finish without the
// primary.
func (s *Storage) LoadsReceivedCopy() bool { return s.loader.fromFile }

// Reload implements DEBUG RELOAD.
func (s *Storage) Reload(r engine.Reload) error {
	if r.Save {
		// A background save could overwrite the new file with older data before it is loaded.
		s.Scheduler.Jobs.Abort(ErrUnwanted, Save)
		if s.Saver.SaveNow() != nil {
			return engine.ErrSaveFailed
		}
	}
	s.engine.Effects.NoteGap()
	dirty := s.engine.Keyspace.Dirty()
	loaded, found, err := s.reloadFile(r)
	if errors.Is(err, errUnrelated) {
		s.log.Warn().Err(err).Msg("DEBUG RELOAD is refused")
	}
	s.engine.Keyspace.SetDirty(dirty)
	s.loader.restoreIndexes(loaded, true) // This is needed even after a failure, which may have loaded some keys.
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

// Pristine reports whether this process started without keys and has had none since.
func (s *Storage) Pristine() bool {
	return s.Scheduler.Jobs.bornEmpty && !s.engine.Keyspace.EverChanged()
}
