//go:build cgo

package modhost

import (
	"valkey/frontend/command"
	"valkey/frontend/session"
	"valkey/server/cluster/routing"
	"valkey/server/engine"
	"valkey/server/engine/state"
)

// task is what the host knows of a blocked command that a module works on in the background.
type task struct {
	flags command.Flag
	// onPrimary is true if the server was a primary when the command began.
	onPrimary bool
	// route has Keyed set only if this cluster node owned the slot when the command began.
	route session.Route
	// failure is the error with which a write that may have been the command's was refused, or nil.
	failure error
}

// declaresWrite reports whether admission has treated the command as a write.
func (t *task) declaresWrite() bool { return t.flags&(command.Write|command.MayReplicate) != 0 }

// mayWrite is also true for the many commands of modules that declare nothing. It is false for logins.
func (t *task) mayWrite() bool { return t.flags&(command.Readonly|command.NoAuth) == 0 }

func (t *task) demoted() bool { return t.onPrimary && host.engine.States.Any(state.Replica) }

// displaced returns an error if the command's writes now belong on another server.
func (t *task) displaced() error {
	switch {
	case !t.mayWrite():
		return nil
	case t.demoted():
		return engine.ErrRoleChanged
	case t.route.Keyed && !ownsSlot(t.route.Slot):
		return errSlotMoved
	}
	return nil
}

// verdict returns the error that replaces the module's answer to a client, or nil. After a demotion even a read may
// show what the new primary lacks.
func (t *task) verdict(cl *session.Client) error {
	switch {
	case t == nil:
		return nil
	case t.failure != nil:
		return t.failure
	case t.flags.Has(command.Readonly) && t.demoted() && !cl.ReadOnly:
		return engine.ErrRoleChanged
	}
	return t.displaced()
}

func ownsSlot(n int) bool {
	v := routing.View(&host.engine.Parts)
	return v != nil && v.Owner(n) == v.Myself
}
