package sessions

import (
	"math/rand/v2"

	"valkey/frontend/netloop"
	"valkey/frontend/session"
	"valkey/frontend/shell"
	"valkey/internal/clock"
	"valkey/protocol/keep"
	"valkey/server/commands/replication"
	"valkey/server/engine"
	"valkey/server/engine/observe"
	"valkey/server/engine/state"
	"valkey/server/engine/waiting"
)

// Options are what a Keeper needs.
type Options struct {
	Engine *engine.Engine
	Log    *shell.Log
	// SendOutOfBand sends kind and body as one message to the replicas that accept receipts (records of which session
	// requests have run). See repl.OutOfBandLog.Add. It runs for every batch, and a variadic list would go to the heap.
	SendOutOfBand func(kind, body []byte)
	// LendOutOfBand is SendOutOfBand for parts that never change, and so need no copy.
	LendOutOfBand func(parts ...[]byte)
}

// Keeper manages one server's kept sessions: client connections that a front port (a proxy) moves from one primary to
// the next. The engine lock guards it.
type Keeper struct {
	engine *engine.Engine
	// process is a random number that identifies this process; see session.Kept.Process.
	process uint64
	// used is true once any front port (proxy) has opened a kept session on this server.
	used bool

	// failingOver is set while a FAILOVER is running.
	failingOver state.Set
	// leftMs is when this server last handed its sessions back to their front ports, to move to another primary.
	leftMs clock.Instant

	// expected is true if this replica's primary has announced a failover, in which its sessions may move to this server.
	expected bool
	// succeedsOld is true if this primary has taken over from a Redis or Valkey, by its FAILOVER.
	succeedsOld bool
	// journalEndMs is when a new primary drops its journal of Pub/Sub messages; see journalMs.
	journalEndMs clock.Instant

	// parked lists the arriving sessions whose handshake is on hold until the server can serve them.
	parked []*arrival
	// parkedView is the server's state when the parked sessions were last checked, and parkedLookMs is the time of the
	// next check.
	parkedView   parkedView
	parkedLookMs clock.Instant

	// loop is any event loop of the server, or nil until a front port has made a link.
	loop *netloop.Loop
	// absenceReviewMs is the earliest time of the next review of who is absent.
	absenceReviewMs clock.Instant

	guests    guests
	Protector Protector
}

// journalMs is how long a new primary keeps published messages for subscribers that are still moving over from its
// predecessor.
const journalMs = 10_000

// Open initializes a zero Keeper, and attaches it to an engine.
func (k *Keeper) Open(o Options) {
	e := o.Engine
	*k = Keeper{engine: e, process: rand.Uint64(), failingOver: e.States.New()}
	k.Protector.open(o)
	k.Protector.failingOver = k.failingOver
	k.guests.looks = map[*session.Client]int{}
	e.Observers.Add(observe.Observer{When: state.Always, Disconnected: k.guests.remove})
	engine.Register[replication.Sessions](e, k)
	e.AddCheck(engine.Check{
		Name: "kept session", Stage: engine.StageRouting, When: k.failingOver, Client: awaitHandOver,
	})
	e.AddCheck(engine.Check{
		Name: "too slow", Stage: engine.StageRouting, When: k.Protector.slowRequest.refusing | k.Protector.slowCalls.refusing,
		Client: k.Protector.refuseTooSlow,
	})
}

// Expect implements replication.Sessions.
func (k *Keeper) Expect(scripts [][]byte) {
	k.expected = true
	k.engine.Scripts().Import(scripts)
}

// Promoted is called when the server has become a primary. slowRequest, unless zero, has kept the former primary busy
// until it was replaced.
func (k *Keeper) Promoted(slowRequest keep.SlowRequest) {
	if k.expected {
		k.beginJournal()
	}
	k.expected, k.succeedsOld = false, false
	k.Protector.noteSlowCall(slowRequest.Call)
	k.Protector.promoted()
	k.Protector.noteSlowRequest(slowRequest)
}

// SucceedOld follows Promoted if a Redis or Valkey has handed over. That announces no sessions, but may have some.
func (k *Keeper) SucceedOld() {
	k.succeedsOld = true
	k.beginJournal()
}

func (k *Keeper) beginJournal() {
	k.engine.Front.PubSub.Journal, k.journalEndMs = new(session.Journal), k.engine.Now()+journalMs
}

// extendJournal keeps the journal for an arriving session whose subscriptions take many requests.
func (k *Keeper) extendJournal(cl *session.Client) {
	if cl.Subs.Count() >= keep.NamesPerRequestMax {
		k.journalEndMs = k.engine.Now() + journalMs
	}
}

// Step runs at the end of a batch. It returns when it must run next, or 0.
func (k *Keeper) Step(nowMs clock.Instant) (nextMs clock.Instant) {
	if subs := &k.engine.Front.PubSub; subs.Journal != nil && (nowMs >= k.journalEndMs || k.isReplica()) {
		subs.Journal = nil
	}
	nextMs = waiting.Earlier(k.Protector.step(nowMs), k.refuseSilentGuests(nowMs))
	nextMs = waiting.Earlier(nextMs, k.Protector.expireSlowCalls(nowMs, k.isReplica()))
	nextMs = waiting.Earlier(nextMs, k.watchAbsent(nowMs))
	return waiting.Earlier(nextMs, k.wakeParked(nowMs))
}

func (k *Keeper) isReplica() bool { return k.engine.States.Any(state.Replica) }
