package persist

import (
	"fmt"
	"sync/atomic"
	"time"

	"valkey/configs"
	"valkey/frontend/shell"
	"valkey/internal/vfs"
	"valkey/server/engine"
	"valkey/server/engine/scripting"
	"valkey/server/persist/core"
	"valkey/server/repl"
	"valkey/store"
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

// Storage is what the server keeps of its data on the disk, and every snapshot that is made of it. The engine lock
// guards its fields; methods want it unless they say otherwise.
type Storage struct {
	config  *configs.Config
	engine  *engine.Engine
	scripts *scripting.Scripts
	store   *store.Store
	history *repl.History
	fs      vfs.FS
	log     *shell.Log
	version string
	wake    func()

	schedule  core.Schedule
	jobs      jobs
	saving    saving
	appending appending
	loading   loading

	loadUsedMem  atomic.Int64 // what the head of a snapshot says; read by INFO while it is loaded
	keyLoadDelay atomic.Int64 // key-load-delay, for the goroutine that loads
	keySaveDelay atomic.Int64 // rdb-key-save-delay, for those that save
}

// Open makes a zero Storage ready. Until Serve the server counts as loading.
func (s *Storage) Open(o Options) error {
	s.config, s.engine, s.fs, s.log, s.version, s.wake = o.Config, o.Engine, o.FS, o.Log, o.Version, o.Wake
	s.store, s.history, s.scripts = o.Engine.Store, o.Engine.History, scripting.Open(o.Engine)
	s.saving.lastTook, s.schedule = -1, core.New(time.Now().UnixMilli())
	s.beginLoading(0, false)
	if err := s.openLog(); err != nil {
		return fmt.Errorf("persist: %w", err)
	}
	s.watchConfig()
	return nil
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
}

func (s *Storage) setKeyDelays() {
	s.keyLoadDelay.Store(s.config.KeyLoadDelay)
	s.keySaveDelay.Store(s.config.RdbKeySaveDelay)
}

// Locked runs f as a batch of its own, under the engine lock: from any goroutine but those of the loops. When it
// returns, what f has changed is as durable as appendfsync says.
func (s *Storage) Locked(f func()) {
	s.engine.LockIdle()
	s.engine.Begin(time.Now())
	f()
	s.markLog()
	s.engine.Unlock()
	s.Commit()
	s.wake() // ends the batch: a tick does what follows, and what clients are sent goes out
}

// Hold is Locked without the end of a batch: for many short holds one after the other.
func (s *Storage) Hold(f func()) {
	s.engine.LockIdle()
	defer s.engine.Unlock()
	s.engine.Begin(time.Now())
	f()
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

// isReplica reports whether the data is a primary's.
func (s *Storage) isReplica() bool { return s.engine.Gated(engine.GateReplica) }
