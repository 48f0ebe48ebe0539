package persist

import (
	"valkey/configs"
	"valkey/frontend/shell"
	"valkey/internal/clock"
	"valkey/internal/vfs"
	"valkey/server/commands/scripting"
	"valkey/server/engine"
	"valkey/server/engine/observe"
	"valkey/server/engine/state"
	"valkey/server/repl"
	"valkey/server/setaside"
	"valkey/store"
)

// server holds the parts of the server that all parts of a Storage share. No field changes once loading has begun.
type server struct {
	config  *configs.Config
	engine  *engine.Engine
	scripts *scripting.Scripts
	store   *store.Store
	history *repl.History
	fs      vfs.FS
	log     *shell.Log
	version string
	wake    func()

	preserver *preserver
	keeper    *setaside.Keeper

	// recovers is true in a server that only turns an AOF into a dump. No operator has chosen its modules' names, so the
	// dump must not record them.
	recovers bool
}

// Hold runs f under the engine lock. Unlike Storage.Locked, it neither commits the AOF nor wakes the loop afterwards,
// so it suits many short holds in a row.
func (s *server) Hold(f func()) {
	s.engine.LockIdle()
	defer s.engine.Unlock()
	s.engine.Begin(clock.Read())
	f()
}

// announce notifies the engine's observers of an event. err is the result, for the kinds that mark the end of an
// operation.
func (s *server) announce(kind observe.Kind, err error) {
	s.engine.Observers.Announce(observe.Announcement{Kind: kind, Err: err})
}

// DataFile returns the path of the RDB file.
func (s *server) DataFile() string { return shell.PathInDir(s.config, s.config.Dbfilename) }

// Keys is how many keys there are in all databases.
func (s *server) Keys() (n int) {
	for db := range s.store.Each {
		n += db.Len()
	}
	return n
}

// Empty reports whether there is no key, no function and no slot map.
func (s *server) Empty() bool { return s.Keys() == 0 && len(s.scripts.Codes()) == 0 && !s.HasSlotMap() }

// isReplica reports whether the server is a replica.
func (s *server) isReplica() bool { return s.engine.States.Any(state.Replica) }

// known returns db if this server has a database of that number, and otherwise 0.
func (s *server) known(db int) int {
	if db < 0 || db >= s.store.Databases() {
		return 0
	}
	return db
}

func (s *server) tell(warn bool, line string) {
	if warn {
		s.log.Warn().Msg(line)
	} else {
		s.log.Info().Msg(line)
	}
}

// strict reports whether the server is in strict mode.
func (s *server) strict() bool { return s.config.MinSyncReplicas > 0 }

// standing returns the current replication id and offset, which change whenever the data does.
func (s *server) standing() repl.Span { return repl.Span{ID: s.history.ID(), End: s.history.Offset()} }

// freeSpace returns how many bytes the server can write to folder. It does not need the engine lock.
func (s *server) freeSpace(folder string) (bytes int64, known bool) {
	bytes, _, known = vfs.Space(s.fs, folder)
	if yields := s.keeper.Usage().RewrittenBytes; yields > 0 && vfs.SameDisk(s.fs, folder, s.keeper.Policy().LogFolder) {
		bytes += yields
	}
	return bytes, known
}

// logFolder returns the configured AOF directory. After CONFIG SET dir, the AOF moves there only at its next rewrite.
func (s *server) logFolder() string { return shell.PathInDir(s.config, s.config.Appenddirname) }

// KeepsAll reports whether strict mode can rely on the AOF to hold every write that the server acknowledges.
func (s *server) KeepsAll() bool {
	c := s.config
	return s.strict() && c.Appendonly && c.Appendfsync == configs.FsyncAlways && !c.NoAppendfsyncOnRewrite
}

// keepsID reports whether the AOF holds every write that was acknowledged under the given data id, so that the id may
// outlast a crash. That is also so while the server is the only member of its in-sync set.
func (s *server) keepsID(dataID string) bool {
	return s.KeepsAll() || s.strict() && s.config.Appendonly && s.history.Record().IsOnly(dataID)
}
