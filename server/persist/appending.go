package persist

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path"
	"sync"
	"time"

	"valkey/configs"
	"valkey/internal/clock"
	"valkey/internal/wake"
	"valkey/server/aof"
	"valkey/server/engine"
	"valkey/server/persist/core"
	"valkey/server/snapshot"
)

// Appender maintains the append-only file (AOF): it feeds, commits and rewrites it. The engine lock guards all but aof,
// work and files.
type Appender struct {
	*Scheduler
	past past

	aof *aof.Log
	// folder is the directory of the AOF's parts. It is empty until the manifest there has been read.
	folder string
	// base identifies the AOF's first part; see auxLogged.
	base aof.Fingerprint
	// work tells the KeepLog goroutine that it has work. Its capacity is 1.
	work chan struct{}
	// files is held by any goroutine that closes or replaces the AOF's files.
	files sync.Mutex

	// stops is true if the AOF takes no more writes and KeepLog must close its file before doing anything else.
	stops bool
	// fed is true while effects (the writes that commands make) are appended to the AOF.
	fed bool
	// reloads is true while DEBUG LOADAOF replays the AOF.
	reloads bool

	request rewriteRequest
	// job is the snapshot of the running rewrite, or nil before that snapshot begins.
	job       *snapshot.Job
	startedAt clock.Instant
	// lastTook is the duration of the last rewrite in seconds, or -1 if there was none.
	lastTook int64
	lastOld  int64
	rewrites int64

	// nextCheckMs is when TendLog next checks whether a rewrite is due.
	nextCheckMs clock.Instant
	// seen is the AOF's status at TendLog's last periodic check. Its Err, the reason why the AOF takes no writes, is
	// updated after every batch.
	seen aof.Status
	// endedBadly is true if the AOF had a write error when it was turned off. INFO keeps reporting the error, as in
	// Valkey.
	endedBadly bool
}

// errLogOff aborts a running rewrite when the AOF is turned off, or is turned on again.
var errLogOff = fmt.Errorf("the append-only file was turned off: %w", ErrUnwanted)

// openLog creates the aof.Log, which stays closed until the data is loaded.
func (a *Appender) openLog() {
	a.work = make(chan struct{}, 1)
	a.lastTook = -1
	a.aof = aof.New(aof.Options{
		FS: a.fs, Folder: a.logFolder(), Name: a.config.Appendfilename, Log: a.tell,
		Fatal: func(error) {
			os.Exit(1) // Exit at once: any further reply would acknowledge a write that is not on disk.
		},
		Synced: a.wake, // A client may be waiting for the fsync, as in WAITAOF.
	})
	a.setAppendfsync()
	a.aof.SetTimestamps(a.config.AofTimestampEnabled)
}

func (a *Appender) setAppendfsync() {
	policies := map[configs.Appendfsync]aof.Policy{
		configs.FsyncAlways: aof.Always, configs.FsyncEverysec: aof.Everysec, configs.FsyncNo: aof.Never,
	}
	a.aof.SetPolicy(policies[a.config.Appendfsync])
}

// setAutoGC applies CONFIG SET aof-disable-auto-gc: it deletes the replaced AOF parts that were kept while that was on.
func (a *Appender) setAutoGC() error {
	if a.config.AofDisableAutoGc || a.schedule.Log.Rewriting {
		return nil
	}
	if err := a.aof.RemoveHistory(); err != nil {
		a.log.Warn().Err(err).Msg("Cannot remove replaced AOF files")
	}
	return nil
}

// errNoLog is the reply to CONFIG SET appendonly yes if the AOF's directory is unusable.
var errNoLog = errors.New("Unable to turn on AOF. Check server logs.") //nolint:staticcheck // wire text

var errShardLog = errors.New("a shard of a strict cluster needs the append-only file, which keeps its slots")

// setAppendonly applies CONFIG SET appendonly.
func (a *Appender) setAppendonly(on bool) error {
	if err := a.config.CheckStrict(); err != nil {
		return err
	}
	switch {
	case on && !a.schedule.Log.On:
		if err := aof.Probe(a.fs, a.logFolder(), a.config.Appendfilename); err != nil {
			a.log.Warn().Err(err).Msg("The append-only file cannot be turned on")
			return errNoLog
		}
		a.startLog(true)
		a.resumePast()
	case !on && a.HasSlotMap() && a.schedule.Log.On:
		return errShardLog
	case !on:
		// The AOF will miss all later writes. So record a last position without strict mode's data id, which would certify
		// that the AOF has lost nothing.
		a.markLog()
		a.past.end()
		a.stopLog()
	}
	return nil
}

// startLog turns the AOF on. Writes are appended from the moment at which its first rewrite begins its snapshot.
func (a *Appender) startLog(byHand bool) {
	a.endedBadly = false
	a.step(core.LogOn{ByHand: byHand, InExec: a.engine.InExec()})
}

// stopLog turns the AOF off. KeepLog closes the file afterwards.
func (a *Appender) stopLog() {
	if !a.schedule.Log.On {
		return
	}
	a.endedBadly = a.seen.Err != nil
	a.leaveFiles()
	a.step(core.LogOff{})
	a.wakeKeepLog()
}

// leaveFiles stops appending writes to the AOF. A call of closeStopped must follow, to close the file.
func (a *Appender) leaveFiles() {
	a.stops = true
	a.seen.Err = nil // The error belongs to the abandoned file. A reopened AOF reports its errors afresh.
	a.feedLog(false)
}

// feedLog starts or stops appending effects to the AOF.
func (a *Appender) feedLog(on bool) {
	a.fed = on
	a.routeEffects()
}

// routeEffects is the only place that connects the engine's effects to the AOF and the replication stream. During DEBUG
// LOADAOF it connects neither, since the replayed writes have been recorded already.
func (a *Appender) routeEffects() {
	e := a.engine
	e.Effects.SetAOF(nil)
	e.Effects.SetStream(nil)
	if a.reloads {
		return
	}
	e.Effects.SetStream(a.history)
	if a.fed {
		e.Effects.SetAOF(a.aof)
	}
}

// RestartLog turns the AOF on again after a full sync or a restore has stopped it, if appendonly is set.
func (a *Appender) RestartLog() {
	if a.config.Appendonly && !a.schedule.Log.On {
		a.startLog(false)
	}
}

func (a *Appender) wakeKeepLog() {
	wake.Up(a.work)
}

// KeepLog is the goroutine that does the AOF's blocking work: closing it, rewriting it, and removing replaced files. It
// returns once ctx has ended and the work in progress is done.
func (a *Appender) KeepLog(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-a.tendSetAside():
			continue
		case <-a.work:
		}
		a.files.Lock()
		a.closeStopped()
		rewrites := false
		// If the AOF was stopped again meanwhile, closing it comes first. That stop has already signalled a.work.
		a.Hold(func() { rewrites = a.schedule.Log.Rewriting && !a.stops })
		if rewrites {
			a.rewrite(ctx)
		}
		a.files.Unlock()
	}
}

// closeStopped closes the AOF's file if leaveFiles has asked for that. The caller holds appender.files.
func (a *Appender) closeStopped() {
	stops := false
	a.Hold(func() { stops, a.stops = a.stops, false })
	if !stops {
		return
	}
	if err := a.aof.Stop(); err != nil {
		a.log.Warn().Err(err).Msg("Cannot close the AOF")
	}
}

// FinishLog is called by a shutdown, and returns an error if stopping now would lose data: an AOF whose first base is
// not yet written cannot be loaded. With force it only warns.
func (a *Appender) FinishLog(force bool) error {
	l := &a.schedule.Log
	switch {
	case l.Rewriting && l.Waiting && !force:
		// Matched by Valkey's tests: the whole text.
		a.log.Warn().Msg("Writing initial AOF, can't exit.")
		return errFirstBase
	case l.Baseless && !a.isReplica() && !force:
		a.log.Warn().Msg("No file has the data, since the first AOF could not be written. Make room on the disk, " +
			"or use SHUTDOWN FORCE to stop with the older files")
		return errFirstBase
	case l.Rewriting && l.Waiting:
		a.log.Warn().Msg("The first AOF is incomplete, but the shutdown is forced")
	case l.Rewriting:
		a.log.Warn().Msg("There is an AOF rewrite. Cancelling it!")
	}
	if l.On {
		a.log.Info().Msg("Syncing the AOF to disk") // CloseLog does the fsync.
	}
	return nil
}

var errFirstBase = errors.New("the first base of the append-only file is being written")

// CloseLog writes, fsyncs and closes the AOF when the server stops, so that nothing appended is lost.
func (a *Appender) CloseLog() {
	if err := a.aof.Close(); err != nil {
		a.log.Warn().Err(err).Msg("Cannot close the AOF")
	}
}

// Unwritten returns how many bytes of the AOF are only in memory.
func (a *Appender) Unwritten() int { return a.aof.Status().Buffered }

// SyncDelays returns how long replies wait for the AOF's fsync; see [aof.Log.SyncDelays].
func (a *Appender) SyncDelays() (lower, upper time.Duration, measured bool) {
	if !a.schedule.Log.On {
		return 0, 0, false
	}
	return a.aof.SyncDelays()
}

// TendLog is the AOF's housekeeping: it passes the replication position to the AOF, refuses writes while the AOF has an
// error, and starts rewrites that are due. It returns when it must run next, or 0 if it needs no timer.
func (a *Appender) TendLog(nowMs clock.Instant) (nextMs clock.Instant) {
	l := &a.schedule.Log
	if !l.On && !l.Scheduled {
		return 0
	}
	a.markLog()
	st := a.aof.Status()
	if !sameError(st.Err, a.seen.Err) {
		a.seen.Err = st.Err
		a.step(core.Changed{})
	}
	a.aof.SetQuiet(a.config.NoAppendfsyncOnRewrite && a.Running())
	if t := a.config.LatencyMonitorThreshold; t > 0 {
		a.aofLatency(a.aof.TakeSlowness())
	}
	if nowMs < a.nextCheckMs {
		return a.nextCheckMs
	}
	a.nextCheckMs = nowMs + core.TickMs
	if a.engine.Effects.AOF() != nil {
		a.aof.Note()
	}
	a.aof.Trim()
	a.seen = st
	a.step(core.LogTick{})
	return a.nextCheckMs
}

// markLog tells the AOF which replication position its appended commands reach. It must precede every commit of the
// AOF, because the last position given determines which offset the commit makes durable. The engine lock is held.
func (a *Appender) markLog() {
	if a.engine.Effects.AOF() != nil && !a.history.Behind() {
		a.aof.Mark(a.position())
	}
}

// position returns the data's replication position, to be recorded in the AOF. Without a backlog no replica can share
// the history, so the position has no replication id and is not recorded.
func (a *Appender) position() aof.Position {
	h := a.history
	if !h.Active() {
		return aof.Position{Offset: h.Offset()}
	}
	p := aof.Position{
		ID: h.DataID(), Offset: h.Offset(), DB: max(h.DB(), 0), Source: aof.Source(h.Source()), Set: h.RecordText(),
		Ancestry: h.AncestryText(),
	}
	if a.keepsID(h.Holder().Data) {
		p.Data = h.Holder().Data
	}
	return p
}

func sameError(a, b error) bool {
	return a == nil && b == nil || a != nil && b != nil && a.Error() == b.Error()
}

func (a *Appender) aofLatency(slow aof.Slowness) {
	alone := "aof-write-alone"
	if a.Running() {
		alone = "aof-write-active-child"
	}
	for _, l := range []struct {
		event string
		took  time.Duration
	}{
		{"aof-write-pending-fsync", slow.WriteDuringSync}, {alone, slow.Write}, {"aof-write", slow.Write},
		{"aof-fsync-always", slow.SyncAlways},
	} {
		if l.took > 0 {
			a.engine.Metrics.LatencyEvent(l.event, l.took)
		}
	}
}

// aofState returns the AOF's fields of INFO persistence.
func (a *Appender) aofState() engine.AOFState {
	l := &a.schedule.Log
	st := a.aof.Status()
	out := engine.AOFState{
		Enabled: l.On, RewriteRunning: l.Rewriting, RewriteScheduled: l.Scheduled, LastRewriteTime: a.lastTook,
		RewriteTime: -1, LastRewriteOK: !l.Failed, Rewrites: a.rewrites, RewriteFailures: l.Failures,
		LastWriteOK: st.Err == nil && !a.endedBadly, LastOldBytes: a.lastOld, Size: st.Size, BaseSize: st.BaseSize,
		BufferBytes: int64(st.Buffered), PendingFsyncs: int64(st.Syncing), DelayedFsyncs: int64(st.Delayed),
		BufferMemory: int64(st.Memory), WriteNs: st.WriteTime.Nanoseconds(),
		OldestTime: a.past.oldestTime(a.datesWrites()), ReplacedBytes: a.keeper.Usage().ReplacedBytes,
		HistoryShort: a.past.isShort(),
	}
	if l.Rewriting {
		out.RewriteTime = max(a.engine.Now().SecondsSince(a.startedAt), 0)
	}
	return out
}

// SlowLog delays every write to the AOF by d, for DEBUG AOF-FLUSH-SLEEP.
func (a *Appender) SlowLog(d time.Duration) { a.aof.SetPause(d) }

// HurryLog asks for an early fsync of the AOF, for WAITAOF.
func (a *Appender) HurryLog() { a.aof.Hurry() }

// InsistOnSync schedules an fsync of everything appended so far, whatever appendfsync says. Once that is done, Durable
// covers the current offset.
func (a *Appender) InsistOnSync() {
	a.markLog()
	a.aof.Insist()
}

// SyncStream is like InsistOnSync, but asks for no fsync if the disk has every write already.
func (a *Appender) SyncStream() {
	a.markLog()
	if a.Durable() < a.history.Offset() {
		a.aof.Insist()
	}
}

// RewriteLog implements BGREWRITEAOF. Inside a transaction it only schedules the rewrite.
func (a *Appender) RewriteLog(inExec bool) (string, error) {
	switch a.step(core.RewriteAsked{InExec: inExec}) {
	case core.Started:
		// Matched by clients: this text and the next are BGREWRITEAOF's replies.
		return "Background append only file rewriting started", nil
	case core.Scheduled:
		return "Background append only file rewriting scheduled", nil
	default:
		return "", engine.ErrRewriteRuns
	}
}

// tendSetAside holds the kept files within their limits, and measures them for INFO. The returned channel fires when it
// should run again, and is nil if nothing is to be kept.
func (a *Appender) tendSetAside() <-chan time.Time {
	a.files.Lock()
	defer a.files.Unlock()
	a.Hold(a.preserver.instructKeeper)
	a.preserver.dropOvertakenDump(a.Durable)
	logs, err := a.keeper.Trim(time.Now())
	manifest := ""
	a.Hold(func() {
		if a.datesWrites() {
			manifest = path.Join(a.folder, a.config.Appendfilename+".manifest")
		}
	})
	if manifest != "" {
		a.past.measure(manifest)
	}
	switch {
	case err != nil:
		a.log.Warn().Err(err).Msg("Cannot remove replaced AOF files")
		return time.After(retrimEvery)
	case len(logs) > 0:
		return time.After(min(time.Until(a.keeper.Policy().Due(logs[0])), relistEvery))
	case len(a.keeper.Usage().Items) > 0:
		return time.After(relistEvery)
	case a.keeper.Policy().Past > 0: // The keeper has to know the disk before a passing file appears.
		return time.After(retrimEvery)
	}
	return nil
}
