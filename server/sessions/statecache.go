package sessions

import (
	"valkey/frontend/session"
	"valkey/protocol/keep"
	"valkey/server/sessions/receipts"
)

// stateCache caches the last serialized state of a crash-protected session, so that it is not rebuilt for every
// command.
type stateCache struct {
	// state is the session's last serialized state, or nil before the first call of describe.
	state       *receipts.State
	description session.Description
	// takenThen is how many bytes of the session's input had been consumed when state was made.
	takenThen uint64
	// sealedChanges is the position in the session's keep.ChangeLog that its receipts have reached.
	sealedChanges uint64
	// hasForeign is true if, at checkedLogin, the session had subscriptions that only an earlier login may have.
	hasForeign   bool
	checkedLogin *session.Login

	// mayDescribeMany limits a session that has more than manySubscriptions, but cannot use a keep.Delta, to one
	// description for each call of Tend. One change after another would otherwise cost quadratic time.
	mayDescribeMany bool
}

const (
	// manySubscriptions is the number of subscriptions above which a session's state is a keep.Delta.
	manySubscriptions = 64
	// repeatedChangesBytesMax is the size up to which a receipt has all unconfirmed changes of the subscriptions, and not
	// only the new ones. A successor of release 0.7.0 or older knows only the last receipt's state.
	repeatedChangesBytesMax = 1 << 10
)

// describe returns the session's state as of the point where taken bytes of its input have been consumed, or else why
// the session could not continue on another server.
func (v *protection) describe(taken uint64) (*receipts.State, obstacle) {
	cl := v.client
	v.all.subscribers.enroll(cl)
	if why := lastingObstacle(cl); why != noObstacle {
		return nil, why
	}
	if v.state == nil || !v.description.Fits(cl) {
		state, why := v.newState()
		if why != noObstacle {
			return nil, why
		}
		v.state = state
		v.description, v.takenThen = cl.Describe(), taken
	}
	if len(v.state.Script) > keep.CarriedMax {
		return nil, obstacleSize
	}
	return v.state, noObstacle
}

func (v *protection) newState() (*receipts.State, obstacle) {
	cl := v.client
	switch {
	case cl.QueuedBytes > keep.CarriedMax/2:
		return nil, obstacleRequest
	case cl.Subs.Count() <= manySubscriptions:
	case v.mayUseDelta():
		return v.newDelta()
	case !v.mayDescribeMany:
		return nil, obstacleLogin // A front port that takes no deltas is told no obstacle either.
	default:
		v.mayDescribeMany = false
	}
	cl.Kept.SubscriptionLog.Stop()
	v.checkedLogin, v.hasForeign = nil, false
	return &receipts.State{Script: v.all.Engine.Front.KeptState(cl, session.HandOver{})}, noObstacle
}

// mayUseDelta searches the subscriptions only after a login, since nothing else gives a user those of another.
func (v *protection) mayUseDelta() bool {
	kept := v.client.Kept
	if !kept.TakesDeltas {
		return false
	}
	if v.checkedLogin != kept.Login {
		v.checkedLogin, v.hasForeign = kept.Login, !v.client.OwnsSubscriptions()
	}
	return !v.hasForeign
}

// newDelta returns a state that has the changes of the subscriptions that the front port has not confirmed.
func (v *protection) newDelta() (*receipts.State, obstacle) {
	cl, log := v.client, &v.client.Kept.SubscriptionLog
	delta := &keep.Delta{Outline: v.all.Engine.Front.KeptOutline(cl)}
	room := delta.Room()
	if log.ScriptBytes > room {
		return nil, obstacleSize
	}
	log.DropBefore(v.sessionLog.ConfirmedChanges())
	if !log.IsOn() || len(log.Changes) > room {
		log.Start(&cl.Subs)
	}
	delta.Log = log.ChangeLog
	return &receipts.State{Delta: delta}, noObstacle
}

// replay returns keep.RecoveryPoint.Replay: how many bytes at the end of the consumed input are queued commands of a
// transaction that v.state does not include. It is 0 for a failed transaction, which queues nothing more.
func (v *protection) replay(taken uint64) uint64 {
	cl := v.client
	if cl.Multi == nil || cl.Multi.Dirty {
		return 0
	}
	return taken - max(v.takenThen, cl.Kept.MultiStart)
}

// sealedState returns the session's state for replicas, encrypted with the session's recovery token. It returns noState
// if the session cannot move to another server, or is being closed and so may have lost its reply.
func (v *protection) sealedState() *receipts.State {
	if v.client.CloseASAP {
		return noState
	}
	state, why := v.describe(v.client.Kept.RequestEnd)
	if why != noObstacle {
		return noState
	}
	if state.Sealed == nil {
		state.Sealed = seal(v.token, v.client.User.Name(), v.encodeForReceipt(state))
	}
	return state
}

// encodeForReceipt leaves out the changes of the subscriptions that the front port or earlier receipts have.
func (v *protection) encodeForReceipt(state *receipts.State) []byte {
	if state.Delta == nil {
		return state.Script
	}
	v.confirm()
	from, end := v.sessionLog.ConfirmedChanges(), state.Delta.Log.End()
	if end-from > repeatedChangesBytesMax {
		from = max(from, v.sealedChanges)
	}
	v.sealedChanges = end
	return state.Delta.Encode(from)
}
