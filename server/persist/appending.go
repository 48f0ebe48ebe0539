package persist

import (
	"context"
	"errors"
	"fmt"
	"os"
	"sync"
	"time"

	"valkey/configs"
	"valkey/frontend/shell"
	"valkey/internal/clock"
	"valkey/internal/wake"
	"valkey/server/aof"
	"valkey/server/engine"
	"valkey/server/persist/core"
	"valkey/server/snapshot"
)

// appending is the server's state for the append-only file (AOF). The engine lock guards all but log, wake and files.
type appending struct {
	log *aof.Log
	// folder is the directory of the AOF's parts. It is empty until the manifest there has been read.
	folder string
	// base identifies the AOF's first part; see auxLogged.
	base fingerprint
	// wake tells the KeepLog goroutine that it has work. Its capacity is 1.
	wake chan struct{}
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
func (s *Storage) openLog() {
	a := &s.appending
	a.wake = make(chan struct{}, 1)
	a.lastTook = -1
	a.log = aof.New(aof.Options{
		FS: s.fs, Folder: s.logFolder(), Name: s.config.Appendfilename, Log: s.tell,
		Fatal: func(error) {
			os.Exit(1) // Exit at once: any further reply would acknowledge a write that is not on disk.
		},
		Synced: s.wake, // A client may be waiting for the fsync, as in WAITAOF.
	})
	s.setAppendfsync()
	a.log.SetTimestamps(s.config.AofTimestampEnabled)
}

// logFolder returns the configured AOF directory. After CONFIG SET dir, the AOF moves there only at its next rewrite.
func (s *Storage) logFolder() string { return shell.PathInDir(s.config, s.config.Appenddirname) }

func (s *Storage) setAppendfsync() {
	policies := map[configs.Appendfsync]aof.Policy{
		configs.FsyncAlways: aof.Always, configs.FsyncEverysec: aof.Everysec, configs.FsyncNo: aof.Never,
	}
	s.appending.log.SetPolicy(policies[s.config.Appendfsync])
}

// setAutoGC applies CONFIG SET aof-disable-auto-gc: it deletes the replaced AOF parts that were kept while that was on.
func (s *Storage) setAutoGC() error {
	if s.config.AofDisableAutoGc || s.schedule.Log.Rewriting {
		return nil
	}
	if err := s.appending.log.RemoveHistory(); err != nil {
		s.log.Warn().Err(err).Msg("Cannot remove replaced AOF files")
	}
	return nil
}

// errNoLog is the reply to CONFIG SET appendonly yes if the AOF's directory is unusable.
var errNoLog = errors.New("Unable to turn on AOF. Check server logs.") //nolint:staticcheck // wire text

var errShardLog = errors.New("a shard of a strict cluster needs the append-only file, which keeps its slots")

// setAppendonly applies CONFIG SET appendonly.
func (s *Storage) setAppendonly(on bool) error {
	switch {
	case on && !s.schedule.Log.On:
		if err := aof.Probe(s.fs, s.logFolder(), s.config.Appendfilename); err != nil {
			s.log.Warn().Err(err).Msg("The append-only file cannot be turned on")
			return errNoLog
		}
		s.startLog(true)
		s.resumePast()
	case !on && s.HasSlotMap() && s.schedule.Log.On:
		return errShardLog
	case !on:
		// The AOF will miss all later writes. So record a last position without strict mode's data id, which would certify
		// that the AOF has lost nothing.
		s.markLog()
		if s.past.ended.IsZero() {
			s.past.ended = time.Now()
		}
		s.stopLog()
	}
	return nil
}

// startLog turns the AOF on. Writes are appended from the moment at which its first rewrite begins its snapshot.
func (s *Storage) startLog(byHand bool) {
	s.appending.endedBadly = false
	s.step(core.LogOn{ByHand: byHand, InExec: s.engine.InExec()})
}

// stopLog turns the AOF off. KeepLog closes the file afterwards.
func (s *Storage) stopLog() {
	a := &s.appending
	if !s.schedule.Log.On {
		return
	}
	a.endedBadly = a.seen.Err != nil
	s.leaveFiles()
	s.step(core.LogOff{})
	s.wakeKeepLog()
}

// leaveFiles stops appending writes to the AOF. A call of closeStopped must follow, to close the file.
func (s *Storage) leaveFiles() {
	a := &s.appending
	a.stops = true
	a.seen.Err = nil // The error belongs to the abandoned file. A reopened AOF reports its errors afresh.
	s.feedLog(false)
}

// feedLog starts or stops appending effects to the AOF.
func (s *Storage) feedLog(on bool) {
	s.appending.fed = on
	s.routeEffects()
}

// routeEffects is the only place that connects the engine's effects to the AOF and the replication stream. During DEBUG
// LOADAOF it connects neither, since the replayed writes have been recorded already.
func (s *Storage) routeEffects() {
	a, e := &s.appending, s.engine
	e.Effects.SetAOF(nil)
	e.Effects.SetStream(nil)
	if a.reloads {
		return
	}
	e.Effects.SetStream(s.history)
	if a.fed {
		e.Effects.SetAOF(a.log)
	}
}

// RestartLog turns the AOF on again after a full sync or a restore has stopped it, if appendonly is set.
func (s *Storage) RestartLog() {
	if s.config.Appendonly && !s.schedule.Log.On {
		s.startLog(false)
	}
}

func (s *Storage) wakeKeepLog() {
	wake.Up(s.appending.wake)
}

// KeepLog is the goroutine that does the AOF's blocking work: closing it, rewriting it, and removing replaced files. It
// returns once ctx has ended and the work in progress is done.
func (s *Storage) KeepLog(ctx context.Context) {
	a := &s.appending
	for {
		select {
		case <-ctx.Done():
			return
		case <-s.tendSetAside():
			continue
		case <-a.wake:
		}
		a.files.Lock()
		s.closeStopped()
		rewrites := false
		// If the AOF was stopped again meanwhile, closing it comes first. That stop has already signalled a.wake.
		s.Hold(func() { rewrites = s.schedule.Log.Rewriting && !a.stops })
		if rewrites {
			s.rewrite(ctx)
		}
		a.files.Unlock()
	}
}

// closeStopped closes the AOF's file if leaveFiles has asked for that. The caller holds appending.files.
func (s *Storage) closeStopped() {
	a, stops := &s.appending, false
	s.Hold(func() { stops, a.stops = a.stops, false })
	if !stops {
		return
	}
	if err := a.log.Stop(); err != nil {
		s.log.Warn().Err(err).Msg("Cannot close the AOF")
	}
}

// FinishLog is called by a shutdown, and returns an error if stopping now would lose data: an AOF whose first base is
// not yet written cannot be loaded. With force it only warns.
func (s *Storage) FinishLog(force bool) error {
	l := &s.schedule.Log
	switch {
	case l.Rewriting && l.Waiting && !force:
		// Matched by Valkey's tests: the whole text.
		s.log.Warn().Msg("Writing initial AOF, can't exit.")
		return errFirstBase
	case l.Baseless && !s.isReplica() && !force:
		s.log.Warn().Msg("No file has the data, since the first AOF could not be written. Make room on the disk, " +
			"or use SHUTDOWN FORCE to stop with the older files")
		return errFirstBase
	case l.Rewriting && l.Waiting:
		s.log.Warn().Msg("The first AOF is incomplete, but the shutdown is forced")
	case l.Rewriting:
		s.log.Warn().Msg("There is an AOF rewrite. Cancelling it!")
	}
	if l.On {
		s.log.Info().Msg("Syncing the AOF to disk") // CloseLog does the fsync.
	}
	return nil
}

var errFirstBase = errors.New("the first base of the append-only file is being written")

// CloseLog writes, fsyncs and closes the AOF when the server stops, so that nothing appended is lost.
func (s *Storage) CloseLog() {
	if err := s.appending.log.Close(); err != nil {
		s.log.Warn().Err(err).Msg("Cannot close the AOF")
	}
}

// Unwritten returns how many bytes of the AOF are only in memory.
func (s *Storage) Unwritten() int { return s.appending.log.Status().Buffered }

// SyncDelays returns how long replies wait for the AOF's fsync; see [aof.Log.SyncDelays].
func (s *Storage) SyncDelays() (lower, upper time.Duration, measured bool) {
	if !s.schedule.Log.On {
		return 0, 0, false
	}
	return s.appending.log.SyncDelays()
}

// TendLog is the AOF's housekeeping: it passes the replication position to the AOF, refuses writes while the AOF has an
// error, and starts rewrites that are due. It returns when it must run next, or 0 if it needs no timer.
func (s *Storage) TendLog(nowMs clock.Instant) (nextMs clock.Instant) {
	a, l := &s.appending, &s.schedule.Log
	if !l.On && !l.Scheduled {
		return 0
	}
	s.markLog()
	st := a.log.Status()
	if !sameError(st.Err, a.seen.Err) {
		a.seen.Err = st.Err
		s.step(core.Changed{})
	}
	a.log.SetQuiet(s.config.NoAppendfsyncOnRewrite && s.Running())
	if t := s.config.LatencyMonitorThreshold; t > 0 {
		s.aofLatency(a.log.TakeSlowness())
	}
	if nowMs < a.nextCheckMs {
		return a.nextCheckMs
	}
	a.nextCheckMs = nowMs + core.TickMs
	if s.engine.Effects.AOF() != nil {
		a.log.Note()
	}
	a.log.Trim()
	a.seen = st
	s.step(core.LogTick{})
	return a.nextCheckMs
}

// markLog tells the AOF which replication position its appended commands reach. It must precede every commit of the
// AOF, because the last position given determines which offset the commit makes durable. The engine lock is held.
func (s *Storage) markLog() {
	if s.engine.Effects.AOF() != nil && !s.history.Behind() {
		s.appending.log.Mark(s.position())
	}
}

// position returns the data's replication position, to be recorded in the AOF. Without a backlog no replica can share
// the history, so the position has no replication id and is not recorded.
func (s *Storage) position() aof.Position {
	h := s.history
	if !h.Active() {
		return aof.Position{Offset: h.Offset()}
	}
	p := aof.Position{
		ID: h.DataID(), Offset: h.Offset(), DB: max(h.DB(), 0), Source: aof.Source(h.Source()), Set: h.RecordText(),
		Ancestry: h.AncestryText(),
	}
	if s.KeepsAll() {
		p.Data = h.Holder().Data
	}
	return p
}

// KeepsAll reports whether strict mode can rely on the AOF to hold every write that the server acknowledges.
func (s *Storage) KeepsAll() bool {
	c := s.config
	return s.strict() && c.Appendonly && c.Appendfsync == configs.FsyncAlways && !c.NoAppendfsyncOnRewrite
}

func sameError(a, b error) bool {
	return a == nil && b == nil || a != nil && b != nil && a.Error() == b.Error()
}

func (s *Storage) aofLatency(slow aof.Slowness) {
	alone := "aof-write-alone"
	if s.Running() {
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
			s.engine.Metrics.LatencyEvent(l.event, l.took)
		}
	}
}

// aofState returns the AOF's fields of INFO persistence.
func (s *Storage) aofState() engine.AOFState {
	a, l := &s.appending, &s.schedule.Log
	st := a.log.Status()
	out := engine.AOFState{
		Enabled: l.On, RewriteRunning: l.Rewriting, RewriteScheduled: l.Scheduled, LastRewriteTime: a.lastTook,
		RewriteTime: -1, LastRewriteOK: !l.Failed, Rewrites: a.rewrites, RewriteFailures: l.Failures,
		LastWriteOK: st.Err == nil && !a.endedBadly, LastOldBytes: a.lastOld, Size: st.Size, BaseSize: st.BaseSize,
		BufferBytes: int64(st.Buffered), PendingFsyncs: int64(st.Syncing), DelayedFsyncs: int64(st.Delayed),
		BufferMemory: int64(st.Memory), WriteNs: st.WriteTime.Nanoseconds(),
		OldestTime: s.oldestTime(), ReplacedBytes: s.keeper.Usage().ReplacedBytes,
	}
	if l.Rewriting {
		out.RewriteTime = max(s.engine.Now().SecondsSince(a.startedAt), 0)
	}
	return out
}

// SlowLog delays every write to the AOF by d, for DEBUG AOF-FLUSH-SLEEP.
func (s *Storage) SlowLog(d time.Duration) { s.appending.log.SetPause(d) }

// HurryLog asks for an early fsync of the AOF, for WAITAOF.
func (s *Storage) HurryLog() { s.appending.log.Hurry() }

// InsistOnSync schedules an fsync of everything appended so far, whatever appendfsync says. Once that is done, Durable
// covers the current offset.
func (s *Storage) InsistOnSync() {
	s.markLog()
	s.appending.log.Insist()
}

// RewriteLog implements BGREWRITEAOF. Inside a transaction it only schedules the rewrite.
func (s *Storage) RewriteLog(inExec bool) (string, error) {
	switch s.step(core.RewriteAsked{InExec: inExec}) {
	case core.Started:
		// Matched by clients: this text and the next are BGREWRITEAOF's replies.
		return "Background append only file rewriting started", nil
	case core.Scheduled:
		return "Background append only file rewriting scheduled", nil
	default:
		return "", engine.ErrRewriteRuns
	}
}

// LoadLog implements DEBUG LOADAOF. It holds the engine lock throughout.
func (s *Storage) LoadLog() error {
	if s.schedule.Log.Rewriting {
		return engine.ErrRewriteRuns
	}
	err := s.appending.log.Flush()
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
