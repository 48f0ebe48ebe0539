//go:build cgo

package modhost

import (
	"valkey/frontend/command"
	"valkey/server/engine/observe"
	"valkey/server/engine/state"
)

// The key event fires before a key is deleted or overwritten. It is the only module event that fires in the middle of a
// change, because the module has to find the value still in place. The API forbids writes during it, and here they
// fail.

type keyInfo struct {
	version uint64
	// key is the handle of an open Key.
	key uintptr
}

func (v *events) keyLeaving(db int, key []byte, why observe.Departure) {
	host.access.Freeze(func() {
		ctx, name := host.enter(nil, nil), host.strings.get(key)
		ctx.db = db
		k := newKey(ctx, name, keyNamed(name).Hash, keyRead)
		fireWith(event{id: eventKey, subevent: int(why), db: db}, keyInfo{eventVersion, k.word()})
		apiCloseKey(k)
		host.strings.put(name)
		ctx.leave()
	})
}

// frozen reports whether the running module callback was called in the middle of a change to the data, and so may only
// read.
func (h *Host) frozen() bool { return h.types.frozen != nil || h.engine.States.Any(state.Frozen) }

// readsOnly reports whether a command changes nothing in the store, as those that declare command.Parallel do.
func readsOnly(args []*String) bool {
	cmd, known := host.engine.Cmds.Find(appendBytes(nil, args))
	return known && cmd.Flags.Has(command.Parallel)
}
