package sessions

import (
	"strings"
	"time"

	"valkey/frontend/command"
	"valkey/frontend/session"
	"valkey/internal/clock"
	"valkey/protocol/keep"
	"valkey/server/engine"
	"valkey/server/engine/state"
)

const (
	// slowCallsMs is how long after a promotion slow calls are refused. A client that gives up repeats its call within
	// that time, and stops at the error. Refusals do not extend it, since the call may have become quick.
	slowCallsMs = 10_000
	// slowCallsMax is how many calls are refused at once. The oldest makes room.
	slowCallsMax = 8
	// slowTurnMax is how long a repeated pipeline may run before the rest of its turn is refused.
	slowTurnMax = 250 * time.Millisecond
)

// slowCalls are the calls that have just kept primaries busy until they were replaced. A client that has given up
// sends its call again on a new connection, where only the content shows that it is the same.
type slowCalls struct {
	// list is copied to the replicas, or two slow calls could take turns to depose primaries.
	list []slowCall
	// refusing is set on a primary until untilMs.
	refusing state.Set
	untilMs  clock.Instant
	// repeater is the client, or nil, whose pipeline is refused until the end of this batch.
	repeater *session.Client
}

type slowCall struct {
	keep.SlowCall
	// sender is the last client that has sent the call, or nil.
	sender *session.Client
	// wasCut is set once the call's pipeline has been repeated, and cut short.
	wasCut bool
}

func (s *slowCalls) add(call keep.SlowCall) {
	s.list = append(s.list, slowCall{SlowCall: call})
	s.list = s.list[max(0, len(s.list)-slowCallsMax):]
}

func (s *slowCalls) encode() (text []byte) {
	for _, call := range s.list {
		text = append(text, call.String()+" "...)
	}
	return text
}

func (s *slowCalls) decode(text []byte) {
	s.list = nil
	for word := range strings.FieldsSeq(string(text)) {
		s.add(keep.ParseSlowCall(word))
	}
}

// refuses reports whether c repeats a slow call. A call of a pipeline is harmless alone, and may be a common one, so
// that pipeline has to prove slow again. If the call may write, once is enough, or each attempt would repeat it.
func (s *slowCalls) refuses(c *engine.Call) bool {
	if !c.Server.States.Any(s.refusing) || !c.MayBeSlow() {
		return false
	}
	if s.repeater == c.Client {
		return true
	}
	fingerprint := c.Fingerprint()
	for i := range s.list {
		switch call := &s.list[i]; {
		case call.sender == c.Client && c.TurnLength() > slowTurnMax:
			call.wasCut = true
			return true
		case call.Fingerprint != fingerprint:
		case !call.Onward:
			return true
		case call.wasCut && !c.Cmd.Flags.Has(command.Readonly):
			s.repeater = c.Client
			return true
		default:
			call.sender = c.Client
		}
	}
	return false
}

// noteSlowCall is called on promotion, with what the former primary's beats have reported.
func (c *Protector) noteSlowCall(call keep.SlowCall) {
	s := &c.slowCalls
	if call.Fingerprint == 0 {
		s.list = nil
		return
	}
	c.Log.Warn().Int("refused_ms", slowCallsMs).
		Msg("A call has kept the former primary busy until it was replaced, and is refused for a while")
	s.add(call)
	s.untilMs = c.Engine.Now() + slowCallsMs
	c.Engine.States.Set(s.refusing, true)
}

// expireSlowCalls ends the refusals when they are due. It returns when it must run next, or 0.
func (c *Protector) expireSlowCalls(nowMs clock.Instant, isReplica bool) (nextMs clock.Instant) {
	s, states := &c.slowCalls, &c.Engine.States
	if !states.Any(s.refusing) {
		return 0
	}
	s.repeater = nil
	if nowMs < s.untilMs && !isReplica {
		return s.untilMs
	}
	s.list = nil
	states.Set(s.refusing, false)
	if c.isLeading() && !c.Engine.Busy() { // A script that has yielded may be the next slow call.
		c.SendOutOfBand(typeSlowCalls, nil)
	}
	return 0
}
