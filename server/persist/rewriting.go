package persist

import (
	"cmp"
	"context"
	"fmt"
	"path/filepath"
	"time"

	"valkey/internal/clock"
	"valkey/server/aof"
	"valkey/server/engine/observe"
	"valkey/server/persist/core"
	"valkey/server/snapshot"
	"valkey/store/rdb"
)

// rewriteRequest describes the AOF rewrite that KeepLog is to run.
type rewriteRequest struct {
	format string
	// starts is true if this rewrite turns the AOF on, by writing its first base.
	starts bool
	// ended is why the rewrite was cancelled, or nil.
	ended error
}

// startRewrite requests an AOF rewrite from the goroutine that runs KeepLog. first is true if the rewrite turns the AOF
// on.
func (s *Storage) startRewrite(first bool) {
	a := &s.appending
	a.request = rewriteRequest{format: s.baseFormat(), starts: first}
	a.rewrites++
	a.startedAt = s.engine.Now()
	s.wakeKeepLog()
}

func (s *Storage) baseFormat() string {
	if s.config.AofUseRdbPreamble {
		return aof.FormatRDB
	}
	return aof.FormatCommands
}

// abortRewrite cancels the rewrite that is running or about to start.
func (s *Storage) abortRewrite() {
	a := &s.appending
	a.request.ended = errLogOff
	if a.job != nil {
		a.job.Abort(errLogOff)
	}
}

// rewrite runs the requested AOF rewrite on the KeepLog goroutine, and blocks until it is over.
func (s *Storage) rewrite(ctx context.Context) {
	a := &s.appending
	var result snapshot.Result
	err := s.moveLog()
	if err == nil {
		var request rewriteRequest
		s.Hold(func() { request = a.request })
		result, err = s.tryRewrite(ctx, request)
	}
	s.Locked(func() { s.rewritten(result, err) })
}

// moveLog runs before a rewrite, and moves the AOF to the configured directory if it is not there. A manifest names
// files in one directory only, so the AOF starts over as if it had just been turned on. If the new directory is
// unusable, the AOF stays as it is. An AOF that was off at startup has no directory yet, and reads its manifest here
// for the first time. The caller holds appending.files.
func (s *Storage) moveLog() (err error) {
	a := &s.appending
	folder := ""
	name := ""
	s.Hold(func() { folder, name = s.logFolder(), s.config.Appendfilename })
	if folder == a.folder {
		return nil
	}
	if err = aof.Probe(s.fs, folder, name); err != nil {
		return err
	}
	if err = s.keepIgnoredLog(folder, name); err != nil {
		return err
	}
	s.Locked(func() {
		if err = a.request.ended; err == nil && a.fed {
			s.log.Info().Str("from", a.folder).Str("to", folder).
				Msg("The AOF moves to another folder: it holds the data again when the rewrite is done")
			a.request.starts = true
			s.leaveFiles()
			s.step(core.LogMoves{})
		}
	})
	if err != nil {
		return err
	}
	s.closeStopped()
	s.Hold(func() {
		if err = a.log.Move(folder); err == nil {
			a.folder = folder
		}
	})
	return err
}

func (s *Storage) tryRewrite(ctx context.Context, request rewriteRequest) (r snapshot.Result, err error) {
	w, err := s.appending.log.Begin(request.format, request.starts)
	if err != nil {
		return r, err
	}
	ended := make(chan snapshot.Result, 1)
	s.Locked(func() { err = s.snapshotForLog(ctx, w, request, ended) })
	if err == nil {
		r = <-ended
		err = r.Err
	}
	if err == nil {
		s.log.Info().Msg("AOF rewrite: the new base file is written")
	}
	return r, s.finishRewrite(w, request, err)
}

// finishRewrite replaces the AOF's old files by the new ones. It aborts w instead if err is not nil or the rewrite was
// cancelled.
func (s *Storage) finishRewrite(w *aof.Rewrite, request rewriteRequest, err error) error {
	keep := false
	s.Hold(func() {
		keep = s.config.AofDisableAutoGc
		err = cmp.Or(err, s.appending.request.ended)
	})
	if err == nil {
		s.keepReplaced(w)
		err = w.Finish(keep)
	}
	if err == nil {
		s.Hold(func() {
			if !s.appending.stops { // Otherwise these facts are about the new files, which have been left meanwhile.
				s.past.restored, s.past.ended = false, time.Time{}
			}
		})
		s.noteBase()
		s.wakeKeepLog()
		return nil
	}
	if request.starts {
		s.Hold(func() { s.feedLog(false) })
	}
	w.Abort()
	return err
}

// snapshotForLog starts the rewrite's snapshot and switches the AOF to its new increment in the same instant. The
// snapshot gets all earlier writes, and the increment all later ones. The engine lock is held.
func (s *Storage) snapshotForLog(ctx context.Context, w *aof.Rewrite, request rewriteRequest,
	ended chan<- snapshot.Result,
) error {
	a := &s.appending
	switch {
	case a.request.ended != nil:
		return a.request.ended
	case ctx.Err() != nil:
		return ErrUnwanted
	}
	o := s.baseOptions(w.BaseName(), request.format)
	job, err := s.Jobs.Start(Rewrite, o, func(r snapshot.Result) { ended <- r })
	if err != nil {
		return err
	}
	a.job = job
	w.Switch(s.position())
	if request.starts {
		s.feedLog(true)
	}
	s.announce(observe.BackgroundBase, nil)
	return nil
}

// adoptWithLog restarts the stopped AOF with file, a snapshot from a full sync, as its base, which avoids a rewrite.
// The callback take makes the snapshot the server's data, and the AOF starts before the engine lock is released again.
// take is called exactly once even if the AOF fails, and its error is returned. If quit is closed, the AOF is left
// alone.
func (s *Storage) adoptWithLog(file string, quit <-chan struct{}, take func() error) (err error) {
	a := &s.appending
	a.files.Lock() // Stopping the AOF has aborted any rewrite that holds this lock, so the wait is short.
	defer a.files.Unlock()
	select {
	case <-quit:
		s.Locked(func() { err = take() })
		return err
	default:
	}
	s.closeStopped()
	request := rewriteRequest{format: aof.FormatRDB, starts: true}
	s.Hold(func() {
		a.request = request
		s.step(core.LogAdopts{})
	})
	var w *aof.Rewrite
	logErr := s.moveLog()
	if logErr == nil {
		w, logErr = a.log.Begin(request.format, request.starts)
	}
	if logErr == nil {
		logErr = w.AddBase(file)
	}
	s.Locked(func() {
		if err = take(); err != nil {
			logErr = fmt.Errorf("the copy is not taken: %w: %w", err, ErrUnwanted)
		}
		if logErr = cmp.Or(logErr, a.request.ended); logErr == nil {
			w.Switch(s.position())
			s.feedLog(true)
			// Matched by Valkey's tests: the whole text.
			s.log.Info().Str("file", w.BaseName()).Msg("Reused RDB file from primary sync as AOF base file")
		}
	})
	if w != nil {
		logErr = s.finishRewrite(w, request, logErr)
	}
	s.Locked(func() { s.rewriteEnded(logErr) })
	return err
}

// baseOptions returns the options for a snapshot that becomes the AOF's base file of the given name and format.
func (s *Storage) baseOptions(name, format string) snapshot.Options {
	folder := s.appending.folder
	f := &snapshot.File{
		FS: s.fs, Temp: filepath.Join(folder, s.appending.log.TempBase()), Warrant: s.appending.log.Unlisted,
		Name: filepath.Join(folder, name), Incremental: s.config.AofRewriteIncrementalFsync,
	}
	if format == aof.FormatRDB {
		o := s.Jobs.Options(f, rdb.V80, true)
		o.CompressWith(s.FileCodec())
		return o
	}
	stamp := int64(0)
	if s.config.AofTimestampEnabled {
		stamp = clock.WallNow().Seconds()
	}
	through := aof.NewTranslator(f, s.store.Kinds(), stamp, s.fs, s.Jobs.tempFile("spill"))
	o := s.Jobs.Options(translated{f, through}, rdb.V80, true)
	o.Compress = false
	o.Checksum = false
	o.Rewrites = true
	return o
}

// translated is a snapshot.Target that converts the snapshot into commands before writing it to the file.
type translated struct {
	*snapshot.File
	through *aof.Translator
}

func (t translated) Write(p []byte) (int, error) { return t.through.Write(p) }
func (t translated) Finish(err error) error      { return t.File.Finish(t.through.Finish(err)) }

// rewritten records a finished rewrite's statistics for INFO, and then calls rewriteEnded.
func (s *Storage) rewritten(r snapshot.Result, err error) {
	a := &s.appending
	a.lastTook = s.engine.Now().SecondsSince(a.startedAt)
	a.lastOld = r.OldBytes
	if err == nil {
		s.log.Info().Int("keys", r.Keys).Int64("bytes", r.Bytes).Int64("longest_stall_us", r.LongestStall.Microseconds()).
			Msg("AOF rewrite complete")
	}
	s.rewriteEnded(err)
}

// rewriteEnded logs a failed or cancelled rewrite, and reports the outcome to the schedule.
func (s *Storage) rewriteEnded(err error) {
	outcome := outcomeOf(err)
	switch outcome {
	case core.Succeeded:
	case core.Unwanted:
		s.log.Warn().Msg("Background AOF rewrite was cancelled")
	case core.Failed:
		s.log.Warn().Err(err).Msg("AOF rewrite failed")
	}
	s.appending.job = nil
	s.step(core.RewriteEnded{Outcome: outcome})
}

// firstBase returns the callback with which aof.Log.Start saves a base if the server starts without an AOF.
func (s *Storage) firstBase(format string) func(folder, name string) error {
	return func(_, name string) (err error) {
		s.Locked(func() {
			s.announce(observe.BaseBegins, nil)
			err = s.snapshotNow(s.baseOptions(name, format))
		})
		return err
	}
}
