package persist

import (
	"sync"

	"valkey/configs"
	"valkey/frontend/shell"
	"valkey/internal/clock"
	"valkey/internal/vfs"
	"valkey/server/commands/persistence"
	"valkey/server/commands/scripting"
	"valkey/server/engine"
	"valkey/server/persist/core"
)

// Options are what a Storage needs.
type Options struct {
	Config  *configs.Config
	Engine  *engine.Engine
	FS      vfs.FS
	Log     *shell.Log
	Version string // of Valkey, which files say that they are written by
	Wake    func() // has the first loop tick soon; from any goroutine
}

// Storage is what the server keeps of its data on the disk. It saves and keeps the log as its schedule says. Its parts
// Jobs and loader know neither it nor each other. The engine lock guards all three; methods want it unless they say
// otherwise.
type Storage struct {
	*server
	Jobs   Jobs
	loader loader

	schedule  core.Schedule
	saving    saving
	appending appending
	adding    sync.Mutex // A goroutine holds it while it sets data aside for a copy.
	crowded   bool       // The last copy found no room beside the data, so the next one goes by file.
}

// Open makes a zero Storage ready. Until Serve the server counts as loading.
func (s *Storage) Open(o Options) {
	s.server = &server{
		config: o.Config, engine: o.Engine, scripts: scripting.Open(&o.Engine.Parts), store: o.Engine.Store,
		history: o.Engine.History, fs: o.FS, log: o.Log, version: o.Version, wake: o.Wake,
	}
	s.Jobs.server, s.loader.server = s.server, s.server
	s.saving.lastTook, s.schedule = -1, core.New(clock.Read())
	s.loader.beginLoading(0, false)
	s.openLog()
	s.watchConfig()
	engine.Register[persistence.Kept](s.engine, s)
}

// watchConfig registers what a CONFIG SET does beyond changing the value.
func (s *Storage) watchConfig() {
	c, log := s.config, s.appending.log
	s.setKeyDelays()
	c.OnChange(func() error { s.setKeyDelays(); return nil }, "key-load-delay", "rdb-key-save-delay")
	c.OnChange(func() error { s.step(core.Changed{}); return nil }, "save", "stop-writes-on-bgsave-error",
		"extended-redis-compatibility")
	c.OnChange(func() error { return s.setAppendonly(c.Appendonly) }, "appendonly")
	c.OnChange(func() error { s.setAppendfsync(); return nil }, "appendfsync")
	c.OnChange(func() error { log.SetTimestamps(c.AofTimestampEnabled); return nil }, "aof-timestamp-enabled")
	c.OnChange(s.setAutoGC, "aof-disable-auto-gc")
	c.OnChange(func() error { s.wakeKeepLog(); return nil }, "aof-keep-replaced-seconds")
}

func (s *Storage) setKeyDelays() {
	s.loader.keyDelay.Store(s.config.KeyLoadDelay)
	s.Jobs.keyDelay.Store(s.config.RdbKeySaveDelay)
}

// Locked runs f as a batch of its own, under the engine lock: from any goroutine but those of the loops. When it
// returns, what f has changed is as durable as appendfsync says.
func (s *Storage) Locked(f func()) {
	s.Lock(false)
	f()
	s.Unlock()
}

// Lock is the first half of Locked. With try, it fails instead of waiting.
func (s *Storage) Lock(try bool) bool {
	switch {
	case !try:
		s.engine.LockIdle()
	case !s.engine.Front.TryLock():
		return false
	case s.engine.Busy():
		s.engine.Unlock()
		return false
	}
	s.engine.Begin(clock.Read())
	return true
}

// Unlock is the second half of Locked.
func (s *Storage) Unlock() {
	s.Release()
	s.Commit()
	s.wake() // ends the batch: a tick does what follows, and what clients are sent goes out
}

// Release takes the place of Unlock for a caller that has ended the batch itself, and sees to its Commit.
func (s *Storage) Release() {
	s.markLog()
	s.engine.Unlock()
}

// Commit makes what a batch has changed as durable as its replies promise. It runs outside the engine lock and before
// the replies are written.
func (s *Storage) Commit() { s.appending.log.Commit() }

// Synced is up to which offset of the replication stream the append-only file holds it for good, -1 without one. It may
// be called from any goroutine.
func (s *Storage) Synced() int64 { return s.appending.log.Synced() }

// Durable is Synced for WAITAOF, under the engine lock. A file that is being turned on counts once INFO says that its
// first rewrite is over.
func (s *Storage) Durable() int64 {
	if l := &s.schedule.Log; !l.On || l.Waiting {
		return -1
	}
	return s.Synced()
}

// Running reports whether a snapshot of one of some kinds is being made; without a kind, whether any is. A rewrite
// counts also before its snapshot begins, and while its files take their places.
func (s *Storage) Running(kinds ...Kind) bool {
	return s.schedule.Log.Rewriting && Rewrite.among(kinds) || s.Jobs.runs(kinds)
}
