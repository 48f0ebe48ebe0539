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
	"valkey/store"
)

// server is what all parts of the package have of the server. Its fields never change once it loads.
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

	kept keptState // It does change, under the engine lock.

	// recovers is true in a server that only turns a log into a dump. Nobody has chosen the names of its modules.
	recovers bool
}

// Hold is Storage.Locked without the end of a batch: for many short holds one after the other.
func (s *server) Hold(f func()) {
	s.engine.LockIdle()
	defer s.engine.Unlock()
	s.engine.Begin(clock.Read())
	f()
}

// announce tells the observers. err is for the kinds that end something.
func (s *server) announce(kind observe.Kind, err error) {
	s.engine.Observers.Announce(observe.Announcement{Kind: kind, Err: err})
}

// DataFile is the path of the snapshot file.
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

// isReplica reports whether the data is a primary's.
func (s *server) isReplica() bool { return s.engine.States.Any(state.Replica) }

// known is a database of a stream, if there is one of that number.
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
