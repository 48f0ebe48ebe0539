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

// appending is the append-only file as the server runs it. All but log is guarded by the engine lock.
type appending struct {
	log    *aof.Log
	folder string        // of its parts; empty until the manifest there has been read
	wake   chan struct{} // capacity 1: KeepLog has something to do
	files  sync.Mutex    // A goroutine holds it while it closes or replaces the log's files.

	stops   bool // KeepLog has to close the log before anything else
	fed     bool // the log has a file that takes effects
	reloads bool // DEBUG LOADAOF runs its commands

	request   rewriteRequest
	job       *snapshot.Job // of the rewrite; nil before it begins
	startedAt clock.Instant
	lastTook  int64 // seconds; -1: there was none
	lastOld   int64
	rewrites  int64

	nextCheckMs clock.Instant // when to look for rewrites that are due
	seen        aof.Status    // at the latest of those times; its Err is why the log takes no writes, as of the last batch
	endedBadly  bool          // it took none when it was turned off: INFO goes on to say so, as Valkey's does
}

// errLogOff ends a rewrite of a log that is turned off, or on anew.
var errLogOff = fmt.Errorf("the append-only file was turned off: %w", ErrUnwanted)

// openLog makes the log, which is closed until the data is loaded.
func (s *Storage) openLog() {
	a := &s.appending
	a.wake = make(chan struct{}, 1)
	a.lastTook = -1
	a.log = aof.New(aof.Options{
		FS: s.fs, Folder: s.logFolder(), Name: s.config.Appendfilename, Log: s.tell,
		Fatal: func(error) {
			os.Exit(1) // at once: a reply that leaves now would break its promise
		},
		Synced: s.wake, // somebody may wait for the disk
	})
	s.setAppendfsync()
	a.log.SetTimestamps(s.config.AofTimestampEnabled)
}

// logFolder is where the configuration wants the log. After CONFIG SET dir it gets there with its next rewrite.
func (s *Storage) logFolder() string { return shell.PathInDir(s.config, s.config.Appenddirname) }

func (s *Storage) setAppendfsync() {
	policies := map[configs.Appendfsync]aof.Policy{
		configs.FsyncAlways: aof.Always, configs.FsyncEverysec: aof.Everysec, configs.FsyncNo: aof.Never,
	}
	s.appending.log.SetPolicy(policies[s.config.Appendfsync])
}

// setAutoGC removes what was kept while aof-disable-auto-gc was on.
func (s *Storage) setAutoGC() error {
	if s.config.AofDisableAutoGc || s.schedule.Log.Rewriting {
		return nil
	}
	if err := s.appending.log.RemoveHistory(); err != nil {
		s.log.Warn().Err(err).Msg("Cannot remove replaced AOF files")
	}
	return nil
}

// errNoLog refuses CONFIG SET appendonly yes.
var errNoLog = errors.New("Unable to turn on AOF. Check server logs.") //nolint:staticcheck // wire text

var errShardLog = errors.New("a shard of a strict cluster needs the append-only file, which keeps its slots")

// setAppendonly is CONFIG SET appendonly.
func (s *Storage) setAppendonly(on bool) error {
	switch {
	case on && !s.schedule.Log.On:
		if err := aof.Probe(s.fs, s.logFolder(), s.config.Appendfilename); err != nil {
			s.log.Warn().Err(err).Msg("The append-only file cannot be turned on")
			return errNoLog
		}
		s.startLog(true)
	case !on && s.HasSlotMap() && s.schedule.Log.On:
		return errShardLog
	case !on:
		s.markLog() // the last note has no data id, as the files fall behind from now on
		s.stopLog()
	}
	return nil
}

// startLog turns the log on. Effects are logged from the cut of its first rewrite on.
func (s *Storage) startLog(byHand bool) {
	s.appending.endedBadly = false
	s.step(core.LogOn{ByHand: byHand, InExec: s.engine.InExec()})
}

// stopLog turns the log off.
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

// leaveFiles has the log take no more effects. closeStopped has to follow.
func (s *Storage) leaveFiles() {
	a := &s.appending
	a.stops = true
	a.seen.Err = nil // of a file that nobody writes to any more; one that is opened again tells its own
	s.feedLog(false)
}

// feedLog says whether the log takes effects from now on.
func (s *Storage) feedLog(on bool) {
	s.appending.fed = on
	s.routeEffects()
}

// routeEffects alone tells the engine where effects go. Those of a log that is reloaded go nowhere: they are old.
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

// RestartLog turns a log on again that stopLog has turned off for a while.
func (s *Storage) RestartLog() {
	if s.config.Appendonly && !s.schedule.Log.On {
		s.startLog(false)
	}
}

func (s *Storage) wakeKeepLog() {
	wake.Up(s.appending.wake)
}

// KeepLog does what blocks: it closes and rewrites the log, and removes replaced files. It ends with ctx, and with what
// it has begun.
func (s *Storage) KeepLog(ctx context.Context) {
	a := &s.appending
	for {
		select {
		case <-ctx.Done():
			return
		case <-s.removeReplaced():
			continue
		case <-a.wake:
		}
		a.files.Lock()
		s.closeStopped()
		rewrites := false
		s.Hold(func() { rewrites = s.schedule.Log.Rewriting && !a.stops }) // a new stop comes first, and has woken us
		if rewrites {
			s.rewrite(ctx)
		}
		a.files.Unlock()
	}
}

// closeStopped closes the log if it was turned off. The caller has its files.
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

// FinishLog is a shutdown's question whether the log may end now. One without a base would be lost.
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
		s.log.Info().Msg("Syncing the AOF to disk") // CloseLog does
	}
	return nil
}

var errFirstBase = errors.New("the first base of the append-only file is being written")

// CloseLog ends the log with the server: nothing that has been appended is lost.
func (s *Storage) CloseLog() {
	if err := s.appending.log.Close(); err != nil {
		s.log.Warn().Err(err).Msg("Cannot close the AOF")
	}
}

// SyncDelays tells how long replies wait for the log's disk; see [aof.Log.SyncDelays].
func (s *Storage) SyncDelays() (lower, upper time.Duration, measured bool) {
	if !s.schedule.Log.On {
		return 0, 0, false
	}
	return s.appending.log.SyncDelays()
}

// TendLog keeps the log and the engine informed of each other, and starts rewrites that are due. It returns when it has
// to run next, 0 for no such time.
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

// markLog tells the log up to where the replication stream goes of what has been appended: before every commit, as what
// that makes durable is known by the mark that it finds. The engine lock is held.
func (s *Storage) markLog() {
	if s.engine.Effects.AOF() != nil && !s.history.Behind() {
		s.appending.log.Mark(s.position())
	}
}

// position is where the data is in the history. One that nobody can have is none.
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

// KeepsAll reports whether strict mode relies on the log to hold all that the server acknowledges.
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

// aofState is how the append-only file stands, for INFO.
func (s *Storage) aofState() engine.AOFState {
	a, l := &s.appending, &s.schedule.Log
	st := a.log.Status()
	out := engine.AOFState{
		Enabled: l.On, RewriteRunning: l.Rewriting, RewriteScheduled: l.Scheduled, LastRewriteTime: a.lastTook,
		RewriteTime: -1, LastRewriteOK: !l.Failed, Rewrites: a.rewrites, RewriteFailures: l.Failures,
		LastWriteOK: st.Err == nil && !a.endedBadly, LastOldBytes: a.lastOld, Size: st.Size, BaseSize: st.BaseSize,
		BufferBytes: int64(st.Buffered), PendingFsyncs: int64(st.Syncing), DelayedFsyncs: int64(st.Delayed),
		BufferMemory: int64(st.Memory), WriteNs: st.WriteTime.Nanoseconds(),
	}
	if l.Rewriting {
		out.RewriteTime = max(s.engine.Now().SecondsSince(a.startedAt), 0)
	}
	return out
}

// SlowLog is DEBUG AOF-FLUSH-SLEEP.
func (s *Storage) SlowLog(d time.Duration) { s.appending.log.SetPause(d) }

// HurryLog is WAITAOF's wish for a sync.
func (s *Storage) HurryLog() { s.appending.log.Hurry() }

// InsistOnSync has all that the log has taken synced soon, whatever appendfsync says. Durable then covers it.
func (s *Storage) InsistOnSync() {
	s.markLog()
	s.appending.log.Insist()
}

// RewriteLog is BGREWRITEAOF. Inside a transaction it only schedules the rewrite.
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

// LoadLog is DEBUG LOADAOF: the engine lock is held all the time.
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
