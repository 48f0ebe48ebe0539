package persist

import (
	"time"

	"valkey/configs"
	"valkey/frontend/shell"
	"valkey/internal/clock"
	"valkey/internal/vfs"
	"valkey/server/commands/persistence"
	"valkey/server/commands/scripting"
	"valkey/server/engine"
	"valkey/server/persist/core"
	"valkey/server/setaside"
)

// Options are what a Storage needs.
type Options struct {
	Config *configs.Config
	Engine *engine.Engine
	FS     vfs.FS
	Log    *shell.Log
	// Version is the Valkey version that snapshots name as their writer.
	Version string
	// Wake makes the first event loop tick soon. It may be called from any goroutine.
	Wake func()
}

// Storage manages the server's data on disk. It connects its parts, and runs the loads, which involve them all. The
// engine lock guards the parts, and callers of their methods must hold it unless a method says otherwise.
type Storage struct {
	*server
	Scheduler Scheduler
	Saver     Saver
	Appender  Appender
	loader    loader

	// crowded is true if the last full sync ran out of memory while it loaded alongside the old data, so the next one goes
	// through a file.
	crowded bool
}

// Open initializes a zero Storage. The server is in the loading state until Serve is called.
func (s *Storage) Open(o Options) {
	s.server = &server{
		config: o.Config, engine: o.Engine, scripts: scripting.Open(&o.Engine.Parts), store: o.Engine.Store,
		history: o.Engine.History, log: o.Log, version: o.Version, wake: o.Wake,
	}
	s.Scheduler.server = s.server
	s.preserver = &preserver{server: s.server, tendSoon: s.Appender.wakeKeepLog}
	s.keeper = setaside.NewKeeper(o.FS, s.preserver.yielded)
	s.fs = s.keeper.Serving()
	s.Scheduler.Jobs.server, s.loader.server = s.server, s.server
	s.Scheduler.schedule, s.Scheduler.stepAt = core.New(clock.Read()), s.decide
	s.Saver = Saver{Scheduler: &s.Scheduler, aux: s.Appender.loggedAux, lastTook: -1}
	s.Appender = Appender{Scheduler: &s.Scheduler, past: past{server: s.server, started: time.Now().Unix()}}
	s.loader.beginLoading(0, false)
	s.Appender.openLog()
	s.watchConfig()
	engine.Register[persistence.SetAsideFiles](s.engine, s.preserver)
	engine.Register[persistence.History](s.engine, &s.Appender)
}

// FS returns the file system on which kept files give way when the disk is full.
func (s *Storage) FS() vfs.FS { return s.fs }

// watchConfig registers what a CONFIG SET does beyond changing the value.
func (s *Storage) watchConfig() {
	c, log := s.config, s.Appender.aof
	s.setKeyDelays()
	c.OnChange(func() error { s.setKeyDelays(); return nil }, "key-load-delay", "rdb-key-save-delay")
	c.OnChange(func() error { s.Scheduler.step(core.Changed{}); return nil }, "save", "stop-writes-on-bgsave-error",
		"extended-redis-compatibility")
	c.OnChange(func() error { return s.Appender.setAppendonly(c.Appendonly) }, "appendonly")
	c.OnChange(func() error { s.Appender.setAppendfsync(); return nil }, "appendfsync")
	c.OnChange(func() error {
		log.SetTimestamps(c.AofTimestampEnabled)
		s.Appender.resumePast()
		return nil
	}, "aof-timestamp-enabled")
	c.OnChange(s.Appender.setAutoGC, "aof-disable-auto-gc")
	c.OnChange(func() error { s.Appender.wakeKeepLog(); return nil }, "aof-keep-replaced-seconds",
		"kept-max-bytes", "set-aside")
}

func (s *Storage) setKeyDelays() {
	s.loader.keyDelay.Store(s.config.KeyLoadDelay)
	s.Scheduler.Jobs.keyDelay.Store(s.config.RdbKeySaveDelay)
}

// Persistence returns the fields of INFO persistence.
func (s *Storage) Persistence() engine.Persistence {
	v := &s.Saver
	j := &s.Scheduler.Jobs
	f := &s.Scheduler.schedule.File
	p := engine.Persistence{
		SaveRunning: s.Scheduler.Running(Save, Sync), Saves: v.counted, LastSave: f.LastSave.Seconds(), LastSaveOK: !f.Failed,
		LastSaveTime: v.lastTook, SaveTime: -1, LastOldBytes: v.lastOld,
		Snapshots: j.count, LatestStall: j.latestStall.Microseconds(), OldBytesPeak: j.oldBytesPeak,
		AOF: s.Appender.aofState(), SetAside: s.preserver.reportSetAside(),
	}
	if p.SaveRunning {
		p.SaveTime = max(s.engine.Now().SecondsSince(v.startedAt), 0)
	}
	for _, r := range j.running {
		p.SaveKeys = r.job.Keys()
		p.SaveProcessed = r.job.Encoded()
		p.OldBytes = r.job.OldBytes()
		p.SaveElapsed = time.Since(r.began)
	}
	p.OldBytesPeak = max(p.OldBytesPeak, p.OldBytes)
	s.loader.report(&p)
	return p
}

// ResetStats clears the counters of INFO persistence that CONFIG RESETSTAT resets.
func (s *Storage) ResetStats() {
	s.Saver.counted = 0
	s.Appender.rewrites = 0
	s.Scheduler.Jobs.count = 0
	s.Scheduler.Jobs.latestStall = 0
	s.Appender.aof.ResetStats()
}

// Dispensable returns how many bytes of replaced AOFs the server would delete for a write that finds the disk full.
func (s *Storage) Dispensable() int64 { return s.keeper.Usage().RewrittenBytes }

// NoteStrict records that strict mode has been switched on.
func (s *Storage) NoteStrict() { s.preserver.noteStrict() }
