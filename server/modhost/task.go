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
	// route is the command's cluster route. Its Keyed is set only if this node owned the slot when the command began.
	route session.Route
	// failure is the error with which a write by the module was refused, if that write may have been on behalf of this
	// command. Otherwise it is nil.
	failure error
}

// declaresWrite reports whether admission has treated the command as a write.
func (t *task) declaresWrite() bool { return t.flags&(command.Write|command.MayReplicate) != 0 }

// mayWrite reports whether the command might write. That includes the many module commands that declare neither write
// nor readonly, but not logins.
func (t *task) mayWrite() bool { return t.flags&(command.Readonly|command.NoAuth) == 0 }

func (t *task) demoted() bool { return t.onPrimary && host.engine.States.Any(state.Replica) }

// displaced returns an error if the command may write, but this server has been demoted or has lost the command's slot
// since it began.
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

// verdict returns the error that replaces the module's reply to cl, or nil. After a demotion even a read fails, as it
// may show data that the new primary lacks.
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
