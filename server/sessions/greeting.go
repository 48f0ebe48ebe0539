package sessions

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"

	"valkey/frontend/keep"
	"valkey/frontend/netloop"
	"valkey/frontend/session"
	"valkey/internal/clock"
)

// arrival is a session in its handshake. It implements session.Arrival.
type arrival struct {
	keeper   *Keeper
	conn     *netloop.Conn
	client   *session.Client
	isNew    bool
	recovery *recovery // It is nil unless the session's server was lost.
	isParked bool      // The greeting has no answer yet.
}

// parkedLookMs is how often the greetings that wait are looked at, beside each commit.
const parkedLookMs = 50

// greet answers the first request of a front port, or leaves it to be refused as an unknown command.
func (k *Keeper) greet(conn *netloop.Conn, cl *session.Client, args [][]byte) bool {
	if k.engine.Config.ElectingCluster() || len(args) < 2 || string(args[0]) != keep.Version {
		return false
	}
	switch word := string(args[1]); {
	case len(args) == 3 && word == keep.Link:
		return share(conn, cl, args[2])
	case word != keep.New && word != keep.Resume:
		return false
	case len(args) == 2:
		k.begin(conn, cl, word, keep.Terms{})
		return true
	case len(args) == 3 && conn.IsStream():
		terms, ok := keep.ParseTerms(args[2])
		if ok {
			terms.WaitMs = max(terms.WaitMs, 1)
			k.begin(conn, cl, word, terms)
		}
		return ok
	}
	return false
}

// share makes a link of a connection. A replica does so too, as it refuses each session by itself.
func share(conn *netloop.Conn, cl *session.Client, word []byte) bool {
	number, err := strconv.ParseUint(string(word), 10, 32)
	if err != nil || !conn.MayShare() {
		return false
	}
	conn.Send(fmt.Appendf(nil, "%s%d\r\n", keep.LinkOK, conn.Loop().ActiveLoops()))
	conn.Share(uint32(number))
	cl.CloseAfter = true
	return true
}

// begin takes the greeting of a session that is new, or about to resume.
func (k *Keeper) begin(conn *netloop.Conn, cl *session.Client, word string, terms keep.Terms) {
	cl.Kept = &session.Kept{Process: k.process, Origin: conn.Origin()}
	cl.Kept.WaitMs, cl.Kept.Doubtful = terms.WaitMs, terms.Sent
	k.engine.Front.LogInDefault(cl) // A login by the front port's certificate is not its clients'.
	if unannounced := k.engine.States.Any(k.failingOver) && !k.used; unannounced || k.isReplica() {
		refuse(conn, cl, keep.ErrNotPrimary)
		return
	}
	k.used = true
	a := &arrival{keeper: k, conn: conn, client: cl, isNew: word == keep.New, isParked: true}
	if q := terms.Recovery; q != nil && !a.isNew {
		a.recovery = &recovery{question: q, key: keyOf(q.Ticket)}
	}
	if terms.WaitMs > 0 {
		k.Coverage.want()
	}
	cl.Kept.Arrival = a
	a.Continue()
	if a.isParked {
		k.parked = append(k.parked, a)
	}
}

// Continue implements session.Arrival.
func (a *arrival) Continue() {
	k, cl := a.keeper, a.client
	if !a.isParked || cl.CloseAfter || cl.CloseASAP || a.mustWait() {
		return
	}
	switch r := a.recovery; {
	case k.isReplica():
		refuse(a.conn, cl, keep.ErrNotPrimary)
	case a.isNew:
		for !k.engine.Front.Clients.Renumber(cl, idMin+rand.Uint64N(idEnd-idMin)) {
			continue
		}
		k.accept(a.conn, cl)
	case r == nil:
		a.conn.Send([]byte(keep.OK))
	case k.Coverage.isStrict() && k.Coverage.canCover() && !k.Coverage.find(r):
		return
	case r.isProven || r.question.Idle && r.found.Ran == 0:
		a.conn.Send(r.outcome())
	default:
		k.Coverage.unproven++
		refuse(a.conn, cl, keep.ErrUnproven)
	}
	a.isParked = false
}

// mustWait reports whether the greeting has come before the server can give the session an anchor. Only a recovery with
// requests needs that. Any other session is taken after half of its time, so that a server which never serves can say
// why.
func (a *arrival) mustWait() bool {
	c, waitMs := &a.keeper.Coverage, a.client.Kept.WaitMs
	switch {
	case waitMs == 0 || !c.isStrict() || a.keeper.isReplica():
		return false
	case a.recovery != nil && (c.canCover() || !a.recovery.question.Idle):
		return !c.mayRecover()
	}
	return !c.canCover() && c.Engine.Now().MsSince(c.sinceMs) < waitMs/2
}

// wakeParked has the greetings answered that need not wait any longer. It returns when it has to run next, or 0.
func (k *Keeper) wakeParked(nowMs clock.Instant) (nextMs clock.Instant) {
	if len(k.parked) == 0 {
		return 0
	}
	now := parkedView{k.Coverage.committed, k.Coverage.mayRecover()}
	if now == k.parkedView && nowMs < k.parkedLookMs {
		return k.parkedLookMs
	}
	k.parkedView, k.parkedLookMs = now, nowMs+parkedLookMs
	k.parked = slices.DeleteFunc(k.parked, func(a *arrival) bool { return !a.isParked || a.client.CloseASAP })
	for _, a := range k.parked {
		if !a.mustWait() {
			a.client.Wake()
		}
	}
	return k.parkedLookMs
}

// parkedView is what the greetings that wait depend on, beside the time.
type parkedView struct {
	committed  keep.Point
	mayRecover bool
}
