package sessions

import (
	"valkey/frontend/keep"
	"valkey/frontend/session"
	"valkey/server/sessions/receipts"
)

// portrait is a cover's last description of its session's state.
type portrait struct {
	state       *receipts.State // It is nil before the first.
	description session.Description
	takenThen   uint64 // The session's input had been taken up to here.

	mayGetEvents    bool
	mayDescribeMany bool // No state with many subscriptions has been made since the last Tend.
}

// manySubscriptions is the number beyond which a session is described only once a second. A client that subscribes to
// one channel after the other would otherwise cost time with the square of their number.
const manySubscriptions = 64

// describe returns the session's state with its input taken up to a position. It is nil if the session could not
// continue on another server.
func (v *cover) describe(taken uint64) *receipts.State {
	e, cl := v.all.Engine, v.client
	if cl.Kept.Pinned || cl.IsMonitor || cl.Replica != nil {
		return nil
	}
	if v.state == nil || !v.description.Fits(cl) {
		if cl.QueuedBytes > keep.CarriedMax/2 {
			return nil
		}
		if cl.Subs.Count() > manySubscriptions {
			if !v.mayDescribeMany {
				return nil
			}
			v.mayDescribeMany = false
		}
		v.state = &receipts.State{Script: e.Front.KeptState(cl, session.HandOver{})}
		v.description, v.takenThen = cl.Describe(), taken
		v.mayGetEvents = cl.Subs.MayGetEvents()
	}
	if cl.Subs.Count() > 0 && v.mayMissMessages() || len(v.state.Script) > keep.CarriedMax {
		return nil
	}
	return v.state
}

// mayMissMessages reports whether a subscriber can get messages that are not in the stream: events, or a library's.
func (v *cover) mayMissMessages() bool {
	e := v.all.Engine
	libraries := e.Front.Libraries
	return v.mayGetEvents && e.Config.NotifyKeyspaceEvents != 0 || libraries != nil && len(libraries()) > 0
}

// replay is keep.Anchor.Replay for the last description. A transaction that has failed queues nothing more.
func (v *cover) replay(taken uint64) uint64 {
	cl := v.client
	if cl.Multi == nil || cl.Multi.Dirty {
		return 0
	}
	return taken - max(v.takenThen, cl.Kept.MultiStart)
}

// sealedState returns the state for a receipt. A client that is being closed may have lost its reply.
func (v *cover) sealedState() *receipts.State {
	if v.client.CloseASAP {
		return noState
	}
	state := v.describe(v.client.Kept.RequestEnd)
	if state == nil {
		return noState
	}
	if state.Sealed == nil {
		state.Sealed = seal(v.ticket, v.client.User.Name(), state.Script)
	}
	return state
}
