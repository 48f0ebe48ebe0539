package sessions

import (
	"math/rand/v2"
	"slices"
	"strconv"

	"valkey/frontend/netloop"
	"valkey/frontend/session"
	"valkey/internal/clock"
	"valkey/protocol/keep"
	"valkey/server/cluster/routing"
)

// arrival is a session from a front port that is still in its handshake. It implements session.Arrival.
type arrival struct {
	keeper *Keeper
	conn   *netloop.Conn
	client *session.Client
	isNew  bool
	// recovery is nil unless the session is recovering from the loss of its previous primary.
	recovery *recovery
	// isParked is true while the greeting, the front port's first request, has not been answered.
	isParked bool
	// isOptional is true if the last request of the state may fail.
	isOptional bool
}

// parkedLookMs is how often the front ports' waiting first requests (greetings) are checked. They are also checked
// whenever the committed offset advances.
const parkedLookMs = 50

// greet handles a front port's first request, KEEPSESSION. It reports false if that is malformed or unsupported here,
// and the engine then refuses it as an unknown command.
func (k *Keeper) greet(conn *netloop.Conn, cl *session.Client, args [][]byte) bool {
	if k.engine.Config.ElectingCluster() || len(args) < 2 || string(args[0]) != keep.Version {
		return false
	}
	switch word := string(args[1]); {
	case word == keep.Link && (len(args) == 3 || len(args) == 4 && k.isOfShard(string(args[3]))):
		k.loop = conn.Loop()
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

func (k *Keeper) isOfShard(id string) bool {
	view := routing.View(&k.engine.Parts)
	return view != nil && view.Myself.ShardID == id
}

// share turns conn into a link that multiplexes many sessions. A replica accepts links too, and refuses each session on
// them separately.
func share(conn *netloop.Conn, cl *session.Client, word []byte) bool {
	number, err := strconv.ParseUint(string(word), 10, 32)
	if err != nil || !conn.MayShare() {
		return false
	}
	conn.Send(keep.LinkAnswer(uint32(number), conn.Loop().ActiveLoops()))
	conn.Share(uint32(number))
	cl.CloseAfter = true
	return true
}

// begin starts the handshake of a session that is new, or is about to resume.
func (k *Keeper) begin(conn *netloop.Conn, cl *session.Client, word string, terms keep.Terms) {
	cl.Kept = &session.Kept{Process: k.process, Secret: newSecret(), Origin: conn.Origin()}
	cl.Kept.WaitMs, cl.Kept.Doubtful = terms.WaitMs, terms.Sent
	cl.Kept.TakesDeltas = terms.Deltas
	cl.Kept.Entrance = terms.Entrance
	k.engine.Front.LogInDefault(cl) // The client must not inherit a login made by the front port's TLS certificate.
	if unannounced := k.engine.States.Any(k.failingOver) && !k.used; unannounced || k.isReplica() {
		refuse(conn, cl, keep.ErrNotPrimary)
		return
	}
	k.used = true
	a := &arrival{keeper: k, conn: conn, client: cl, isNew: word == keep.New, isParked: true}
	if q := terms.Recovery; q != nil && !a.isNew {
		a.recovery = &recovery{question: q, key: keyOf(q.Token)}
	}
	if terms.WaitMs > 0 {
		k.Protector.want()
	}
	cl.Kept.Arrival = a
	a.Continue()
	if a.isParked {
		k.parked = append(k.parked, a)
	}
}

// Continue answers the front port's waiting first request, if the server is now ready to. It implements
// session.Arrival.
func (a *arrival) Continue() {
	k, cl := a.keeper, a.client
	if !a.isParked || cl.CloseAfter || cl.CloseASAP || a.mustWait() {
		return
	}
	if c, r := &k.Protector, a.recovery; r != nil && c.canProtect() && c.protections[r.key] != nil {
		a.displace(c.protections[r.key].client)
	}
	switch r := a.recovery; {
	case k.isReplica():
		refuse(a.conn, cl, keep.ErrNotPrimary)
	case a.isNew && !k.seat(cl, a.conn.Loop().EmptyLinks()):
		refuse(a.conn, cl, k.countRejection(cl))
	case a.isNew:
		for !k.engine.Front.Clients.Renumber(cl, keep.IDMin+rand.Uint64N(keep.IDEnd-keep.IDMin)) {
			continue
		}
		k.accept(a.conn, cl)
	case r == nil:
		a.conn.Send([]byte(keep.OK))
	case k.Protector.isStrict() && k.Protector.canProtect() && !k.Protector.find(r):
		return
	case r.isProven || r.question.Idle && r.found.Ran == 0:
		a.conn.Send(r.outcome())
	default:
		k.Protector.unproven++
		refuse(a.conn, cl, keep.ErrUnproven)
	}
	a.isParked = false
}

// displace closes an old connection of the arriving session, and takes its place among maxclients. There is one if this
// server has not crashed, and only the front port's connection to it has broken. Its remaining input must not run.
func (a *arrival) displace(old *session.Client) {
	a.keeper.engine.Front.Kill(old)
	a.keeper.guests.remove(a.client)
}

// mustWait reports whether the front port's first request must keep waiting, because the server cannot yet protect the
// session against a crash. A recovery with outstanding requests waits for as long as that takes. Any other session is
// accepted after half of its WaitMs, so that a server that never serves can tell the client why.
func (a *arrival) mustWait() bool {
	c, waitMs := &a.keeper.Protector, a.client.Kept.WaitMs
	switch {
	case waitMs == 0 || !c.isStrict() || a.keeper.isReplica():
		return false
	case a.recovery != nil && (c.canProtect() || !a.recovery.question.Idle):
		return !c.mayRecover()
	}
	return !c.canProtect() && c.Engine.Now().MsSince(c.sinceMs) < waitMs/2
}

// wakeParked wakes the sessions whose waiting first requests (greetings) can now be answered. It returns when it must
// run next, or 0.
func (k *Keeper) wakeParked(nowMs clock.Instant) (nextMs clock.Instant) {
	if len(k.parked) == 0 {
		return 0
	}
	now := parkedView{k.Protector.committed, k.Protector.mayRecover()}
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

// parkedView is the state, other than time, that determines whether a front port's waiting first requests (greetings)
// can be answered. When it changes, they are checked again.
type parkedView struct {
	committed  keep.Point
	mayRecover bool
}
