package sessions

import (
	"math/rand/v2"

	"valkey/frontend/session"
	"valkey/frontend/shell"
	"valkey/internal/clock"
	"valkey/server/commands/replication"
	"valkey/server/engine"
	"valkey/server/engine/state"
	"valkey/server/engine/waiting"
)

// Options are what a Keeper needs.
type Options struct {
	Engine *engine.Engine
	Log    *shell.Log
	// SendAside sends a message, which is made of parts, to the replicas that take receipts. See repl.Aside.Add.
	SendAside func(parts ...[]byte)
}

// Keeper is the kept sessions of one server. The engine lock guards it.
type Keeper struct {
	engine  *engine.Engine
	process uint64 // This is session.Kept.Process.
	used    bool   // A front port has brought a session at some time.

	failingOver state.Set     // A FAILOVER is running.
	leftMs      clock.Instant // Sessions were last handed over at this time.

	expected     bool          // The primary has announced that it may hand sessions over.
	journalEndMs clock.Instant // The journal of messages ends at this time.

	parked       []*arrival // These greetings wait for the server to serve.
	parkedView   parkedView // They were last looked at with this view, and are next at parkedLookMs.
	parkedLookMs clock.Instant

	Coverage Coverage
}

// journalMs is how long a new primary keeps messages for the subscribers of its predecessor.
const journalMs = 10_000

// Open makes a zero Keeper ready, and attaches it to an engine.
func (k *Keeper) Open(o Options) {
	e := o.Engine
	*k = Keeper{engine: e, process: rand.Uint64(), failingOver: e.States.New()}
	k.Coverage.open(o)
	engine.Register[replication.Sessions](e, k)
	e.AddCheck(engine.Check{
		Name: "kept session", Stage: engine.StageRouting, When: k.failingOver, Client: awaitHandOver,
	})
}

// Expect implements replication.Sessions.
func (k *Keeper) Expect(scripts [][]byte) {
	k.expected = true
	k.engine.Scripts().Import(scripts)
}

// Promoted is told that the server has become a primary. Unless hog is empty, it is a session of Coverage.Running that
// has kept the former primary busy until now.
func (k *Keeper) Promoted(hog string) {
	if k.expected {
		k.engine.Front.PubSub.Journal, k.journalEndMs = new(session.Journal), k.engine.Now()+journalMs
	}
	k.expected = false
	k.Coverage.promoted()
	k.Coverage.condemn(hog)
}

// Step ends a batch. It returns when it has to run next, or 0.
func (k *Keeper) Step(nowMs clock.Instant) (nextMs clock.Instant) {
	if subs := &k.engine.Front.PubSub; subs.Journal != nil && (nowMs >= k.journalEndMs || k.isReplica()) {
		subs.Journal = nil
	}
	nextMs = k.Coverage.step(nowMs)
	return waiting.Earlier(nextMs, k.wakeParked(nowMs))
}

func (k *Keeper) isReplica() bool { return k.engine.States.Any(state.Replica) }
