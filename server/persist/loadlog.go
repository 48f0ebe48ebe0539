package persist

import (
	"context"
	"errors"
	"fmt"

	"valkey/server/aof"
	"valkey/server/engine"
	"valkey/server/persist/core"
)

// loadLog loads the AOF at startup and opens it for appending. It reports whether an AOF existed.
func (s *Storage) loadLog(ctx context.Context) (found bool, err error) {
	a := &s.Appender
	s.Appender.Locked(func() {
		a.folder = s.logFolder()
		s.Scheduler.step(core.LogFound{})
	})
	if err := a.aof.Open(); err != nil {
		s.tellManifestError(err)
		return false, errors.New("the append-only file cannot be read")
	}
	files, filesErr := a.aof.Files() // The load may cut the files, and so change their times.
	r := &replay{replayer: s.replayer(), locked: s.Hold, quit: ctx.Done()}
	if found, err = r.all(); err != nil || ctx.Err() != nil {
		return found, err
	}
	if err := r.restoreCheckpoint(); err != nil {
		return found, err
	}
	s.Hold(func() {
		r.concludeLoad()
		r.noteOrigin()
	})
	if !found {
		err = errors.Join(s.preserver.keepIgnoredDump(), s.preserver.keepIgnoredLog(a.folder, s.config.Appendfilename))
	} else if err = filesErr; err == nil {
		err = s.preserver.keepNewerDump(ctx, &s.loader, files, r.checkpoint.Position)
	}
	if err != nil {
		return found, err
	}
	format := s.Appender.baseFormat()
	if err := a.aof.Start(format, s.Appender.firstBase(format)); err != nil {
		s.log.Warn().Err(err).Msg("The append-only file cannot be opened")
		return found, err
	}
	s.Appender.noteBase()
	s.Appender.Locked(func() {
		s.Appender.feedLog(true)
		s.Appender.markLog()
		a.aof.Note() // Record the replication position in the AOF at once, so that it applies to everything just loaded.
	})
	if !s.config.AofDisableAutoGc {
		if err := a.aof.RemoveHistory(); err != nil {
			s.log.Warn().Err(err).Msg("Cannot remove replaced AOF files")
		}
	}
	return found, nil
}

// LoadLog implements DEBUG LOADAOF. It holds the engine lock throughout.
func (s *Storage) LoadLog() error {
	if s.Scheduler.schedule.Log.Rewriting {
		return engine.ErrRewriteRuns
	}
	err := s.Appender.aof.Flush()
	if err == nil {
		err = s.reloadLog()
	}
	if err != nil {
		s.log.Warn().Err(err).Msg("DEBUG LOADAOF")
		return engine.ErrLoadLog
	}
	s.log.Info().Msg("DEBUG LOADAOF has reloaded the data")
	return nil
}

// reloadLog replaces the data by the AOF's content, for DEBUG LOADAOF. The engine lock is held.
func (s *Storage) reloadLog() error {
	if err := s.Appender.aof.Reread(); err != nil {
		s.tellManifestError(err)
		return err
	}
	next := successor{evidence: ownFiles, lineage: unrelated}
	if s.Appender.Durable() >= 0 { // The AOF is on and has its base, so it holds the current data.
		next.lineage = descends
	}
	consent, err := s.mayDiscard(next)
	if err != nil {
		return err
	}
	s.Appender.reloads = true
	s.Appender.routeEffects()
	consent.flush(false)
	_, err = (&replay{replayer: s.replayer(), locked: s.alreadyLocked}).all()
	s.loader.checkStream()
	s.engine.Keyspace.SetDirty(0)
	s.Appender.reloads = false
	s.Appender.routeEffects()
	return err
}

func (s *Storage) tellManifestError(err error) {
	bad, ok := errors.AsType[*aof.ManifestError](err)
	if !ok {
		s.log.Warn().Err(err).Msg("The append-only file cannot be read")
		return
	}
	text := "The AOF manifest is invalid: "
	if bad.Text != "" {
		text += fmt.Sprintf("At line %d, '%s': ", bad.Line, bad.Text)
	}
	s.log.Warn().Msg(text + bad.Reason)
}

func (s *Storage) replayer() replayer {
	return replayer{server: s.server, loader: &s.loader, aof: s.Appender.aof, batch: s.Appender.Locked}
}
