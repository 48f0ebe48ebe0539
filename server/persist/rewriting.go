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
func (a *Appender) startRewrite(first bool) {
	a.request = rewriteRequest{format: a.baseFormat(), starts: first}
	a.rewrites++
	a.startedAt = a.engine.Now()
	a.wakeKeepLog()
}

func (a *Appender) baseFormat() string {
	if a.config.AofUseRdbPreamble {
		return aof.FormatRDB
	}
	return aof.FormatCommands
}

// abortRewrite cancels the rewrite that is running or about to start.
func (a *Appender) abortRewrite() {
	a.request.ended = errLogOff
	if a.job != nil {
		a.job.Abort(errLogOff)
	}
}

// rewrite runs the requested AOF rewrite on the KeepLog goroutine, and blocks until it is over.
func (a *Appender) rewrite(ctx context.Context) {
	var result snapshot.Result
	err := a.moveLog()
	if err == nil {
		var request rewriteRequest
		a.Hold(func() { request = a.request })
		result, err = a.tryRewrite(ctx, request)
	}
	a.Locked(func() { a.rewritten(result, err) })
}

// moveLog runs before a rewrite, and moves the AOF to the configured directory if it is not there. A manifest names
// files in one directory only, so the AOF starts over as if it had just been turned on. If the new directory is
// unusable, the AOF stays as it is. An AOF that was off at startup has no directory yet, and reads its manifest here
// for the first time. The caller holds appender.files.
func (a *Appender) moveLog() (err error) {
	folder := ""
	name := ""
	a.Hold(func() { folder, name = a.logFolder(), a.config.Appendfilename })
	if folder == a.folder {
		return nil
	}
	if err = aof.Probe(a.fs, folder, name); err != nil {
		return err
	}
	if err = a.preserver.keepIgnoredLog(folder, name); err != nil {
		return err
	}
	a.Locked(func() {
		if err = a.request.ended; err == nil && a.fed {
			a.log.Info().Str("from", a.folder).Str("to", folder).
				Msg("The AOF moves to another folder: it holds the data again when the rewrite is done")
			a.request.starts = true
			a.leaveFiles()
			a.step(core.LogMoves{})
		}
	})
	if err != nil {
		return err
	}
	a.closeStopped()
	a.Hold(func() {
		if err = a.aof.Move(folder); err == nil {
			a.folder = folder
		}
	})
	return err
}

func (a *Appender) tryRewrite(ctx context.Context, request rewriteRequest) (r snapshot.Result, err error) {
	w, err := a.aof.Begin(request.format, request.starts)
	if err != nil {
		return r, err
	}
	ended := make(chan snapshot.Result, 1)
	a.Locked(func() { err = a.snapshotForLog(ctx, w, request, ended) })
	if err == nil {
		r = <-ended
		err = r.Err
	}
	if err == nil {
		a.log.Info().Msg("AOF rewrite: the new base file is written")
	}
	return r, a.finishRewrite(w, request, err)
}

// finishRewrite replaces the AOF's old files by the new ones. It aborts w instead if err is not nil or the rewrite was
// cancelled.
func (a *Appender) finishRewrite(w *aof.Rewrite, request rewriteRequest, err error) error {
	keep, complete := false, false
	a.Hold(func() {
		keep = a.config.AofDisableAutoGc
		complete = a.fed && !request.starts && !a.aof.Status().Doubtful
		err = cmp.Or(err, a.request.ended)
	})
	if err == nil {
		a.past.keepReplaced(w, complete)
		err = w.Finish(keep)
	}
	if err == nil {
		a.Hold(func() {
			a.past.gapsAtBase = a.past.gapsAtRewrite
			if !a.stops { // Otherwise these facts are about the new files, which have been left meanwhile.
				a.past.restored, a.past.ended = false, time.Time{}
			}
		})
		a.noteBase()
		a.wakeKeepLog()
		return nil
	}
	if request.starts {
		a.Hold(func() { a.feedLog(false) })
	}
	w.Abort()
	return err
}

// snapshotForLog starts the rewrite's snapshot and switches the AOF to its new increment in the same instant. The
// snapshot gets all earlier writes, and the increment all later ones. The engine lock is held.
func (a *Appender) snapshotForLog(ctx context.Context, w *aof.Rewrite, request rewriteRequest,
	ended chan<- snapshot.Result,
) error {
	switch {
	case a.request.ended != nil:
		return a.request.ended
	case ctx.Err() != nil:
		return ErrUnwanted
	}
	o := a.baseOptions(w.BaseName(), request.format)
	job, err := a.Jobs.Start(Rewrite, o, func(r snapshot.Result) { ended <- r })
	if err != nil {
		return err
	}
	a.job = job
	a.switchTo(w)
	if request.starts {
		a.feedLog(true)
	}
	a.announce(observe.BackgroundBase, nil)
	return nil
}

// switchTo directs all later writes to the new increment of w.
func (a *Appender) switchTo(w *aof.Rewrite) {
	w.Switch(a.position())
	a.past.gapsAtRewrite = a.engine.Effects.Gaps()
}

// adoptWithLog restarts the stopped AOF with file, a snapshot from a full sync, as its base, which avoids a rewrite.
// The callback take makes the snapshot the server's data, and the AOF starts before the engine lock is released again.
// take is called exactly once even if the AOF fails, and its error is returned. If quit is closed, the AOF is left
// alone.
func (a *Appender) adoptWithLog(file string, quit <-chan struct{}, take func() error) (err error) {
	a.files.Lock() // Stopping the AOF has aborted any rewrite that holds this lock, so the wait is short.
	defer a.files.Unlock()
	select {
	case <-quit:
		a.Locked(func() { err = take() })
		return err
	default:
	}
	a.closeStopped()
	request := rewriteRequest{format: aof.FormatRDB, starts: true}
	a.Hold(func() {
		a.request = request
		a.step(core.LogAdopts{})
	})
	var w *aof.Rewrite
	logErr := a.moveLog()
	if logErr == nil {
		w, logErr = a.aof.Begin(request.format, request.starts)
	}
	if logErr == nil {
		logErr = w.AddBase(file)
	}
	a.Locked(func() {
		if err = take(); err != nil {
			logErr = fmt.Errorf("the copy is not taken: %w: %w", err, ErrUnwanted)
		}
		if logErr = cmp.Or(logErr, a.request.ended); logErr == nil {
			a.switchTo(w)
			a.feedLog(true)
			// Matched by Valkey's tests: the whole text.
			a.log.Info().Str("file", w.BaseName()).Msg("Reused RDB file from primary sync as AOF base file")
		}
	})
	if w != nil {
		logErr = a.finishRewrite(w, request, logErr)
	}
	a.Locked(func() { a.rewriteEnded(logErr) })
	return err
}

// baseOptions returns the options for a snapshot that becomes the AOF's base file of the given name and format.
func (a *Appender) baseOptions(name, format string) snapshot.Options {
	folder := a.folder
	f := &snapshot.File{
		FS: a.fs, Temp: filepath.Join(folder, a.aof.TempBase()), Warrant: a.aof.Unlisted,
		Name: filepath.Join(folder, name), Incremental: a.config.AofRewriteIncrementalFsync,
	}
	if format == aof.FormatRDB {
		o := a.Jobs.Options(f, rdb.V80, true)
		o.CompressWith(a.FileCodec())
		return o
	}
	stamp := int64(0)
	if a.config.AofTimestampEnabled {
		stamp = clock.WallNow().Seconds()
	}
	through := aof.NewTranslator(f, a.store.Kinds(), stamp, a.fs, a.Jobs.tempFile("spill"))
	o := a.Jobs.Options(translated{f, through}, rdb.V80, true)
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
func (a *Appender) rewritten(r snapshot.Result, err error) {
	a.lastTook = a.engine.Now().SecondsSince(a.startedAt)
	a.lastOld = r.OldBytes
	if err == nil {
		a.log.Info().Int("keys", r.Keys).Int64("bytes", r.Bytes).Int64("longest_stall_us", r.LongestStall.Microseconds()).
			Msg("AOF rewrite complete")
	}
	a.rewriteEnded(err)
}

// rewriteEnded logs a failed or cancelled rewrite, and reports the outcome to the schedule.
func (a *Appender) rewriteEnded(err error) {
	outcome := outcomeOf(err)
	switch outcome {
	case core.Succeeded:
	case core.Unwanted:
		a.log.Warn().Msg("Background AOF rewrite was cancelled")
	case core.Failed:
		a.log.Warn().Err(err).Msg("AOF rewrite failed")
	}
	a.job = nil
	a.step(core.RewriteEnded{Outcome: outcome})
}

// firstBase returns the callback with which aof.Log.Start saves a base if the server starts without an AOF.
func (a *Appender) firstBase(format string) func(folder, name string) error {
	return func(_, name string) (err error) {
		a.Locked(func() {
			a.announce(observe.BaseBegins, nil)
			err = a.Jobs.snapshotNow(a.baseOptions(name, format))
		})
		return err
	}
}
