package waiting

import (
	"valkey/frontend/command"
	"valkey/frontend/session"
	"valkey/server/engine/state"
)

// KeyLocks are the keys that a MIGRATE or a COPY is reading over several batches. A lock covers the name in all
// databases. state.KeysLocked is set while there is a lock.
type KeyLocks struct {
	states *state.Register
	// shared has an entry for each locked key, which is true if readers may pass.
	shared map[string]bool
	// exclusive counts the locks that keep readers out too, because their keys are about to be deleted.
	exclusive int
	// waiting lists the clients with a wait of kind BlockMoving, in the order of arrival.
	waiting []*session.Client
	// unlocked is true if a key has been unlocked since the waiting commands last ran.
	unlocked bool
}

// NewKeyLocks returns a table without locks.
func NewKeyLocks(states *state.Register) *KeyLocks {
	return &KeyLocks{states: states, shared: map[string]bool{}}
}

// Lock keeps the writers of a key out, and unless the lock is shared its readers too.
func (l *KeyLocks) Lock(key []byte, shared bool) {
	l.remove(key)
	l.shared[string(key)] = shared
	if !shared {
		l.exclusive++
	}
	l.states.Set(state.KeysLocked, true)
}

// Unlock releases a key.
func (l *KeyLocks) Unlock(key []byte) {
	l.remove(key)
	l.unlocked = true
	l.states.Set(state.KeysLocked, len(l.shared) > 0)
}

func (l *KeyLocks) remove(key []byte) {
	if shared, locked := l.shared[string(key)]; locked && !shared {
		l.exclusive--
	}
	delete(l.shared, string(key))
}

// Locked reports whether a key has a lock.
func (l *KeyLocks) Locked(key []byte) bool {
	_, locked := l.shared[string(key)]
	return locked
}

// Conflict reports whether a command has to wait for a lock.
func (l *KeyLocks) Conflict(cmd *command.Decl, argv [][]byte) bool {
	switch {
	case cmd.Name == "swapdb":
		return true // SWAPDB would exchange the database that holds the locked keys.
	case !cmd.HasKeys():
		return false
	case l.exclusive == 0:
	case cmd.Group == command.GroupScripting && !cmd.Flags.Has(command.Readonly):
		return true // the script may write to a key that it does not declare
	case cmd.Name == "migrate" && len(l.waiting) > 0:
		return true // overlapping migrations would starve scripts
	}
	var space [4]command.KeyRef
	keys, err := cmd.AppendKeys(argv, space[:0])
	if err != nil {
		return false // the handler reports the syntax error
	}
	for _, k := range keys {
		shared, locked := l.shared[string(argv[k.Index])]
		reads := k.Flags&command.RO != 0 && !cmd.Flags.Has(command.NotesReaders)
		if locked && !(shared && reads) {
			return true
		}
	}
	return false
}
