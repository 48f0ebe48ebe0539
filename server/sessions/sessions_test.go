package sessions_test

import (
	"io"
	"net"
	"testing"
	"time"

	"valkey/frontend/resp"
	"valkey/frontend/session"
	"valkey/protocol/keep"
	"valkey/server/engine/state"
	"valkey/server/strict/barrier"
)

func TestArrivalRefusesWhatCannotContinue(t *testing.T) {
	n, k := newNode(t).serve(), &kept{t: t}
	for state, want := range map[string]resp.Error{
		"KEEPSESSION nonsense\r\n":        keep.ErrState,
		"KEEPSESSION '{\"id\":7}'\r\n":    keep.ErrState,
		"SELECT 99\r\nKEEPSESSION {}\r\n": keep.ErrCommand,
	} {
		says(t, k.greet(n, keep.Resume, keep.Terms{}), keep.OK)
		says(t, k.request([]byte(state)), want)
	}
	n.demote()
	says(t, k.greet(n, keep.New, keep.Terms{}), keep.ErrNotPrimary)
}

func TestDepartureCarriesTheState(t *testing.T) {
	n := newNode(t).serve()
	worker, producer := n.connect(), n.connect()
	worker.send("SELECT 2; BLPOP jobs 0").awaitFlags(keep.Waits)
	producer.send("SELECT 2; MULTI; RPUSH jobs x").gets("+OK +OK +QUEUED")
	next := n.replica().promote(keep.SlowRequest{})
	n.demote()
	for _, k := range []*kept{worker, producer} {
		k.awaitFlags(keep.Moved)
		says(t, k.moveTo(next), keep.OK)
	}
	producer.send("EXEC").gets("*1 :1")
	worker.gets("+OK *2 $4 jobs $1 x")
}

// The front port's close of the first connection is lost, as when the former primary was cut off.
func TestSessionReturnsToAServerThatStillHasItsFormerConnection(t *testing.T) {
	n, next := newNode(t), newNode(t)
	n.Config.MinSyncReplicas, next.Config.MinSyncReplicas = 0, 0
	k := n.serve().connect()
	n.demote()
	k.awaitFlags(keep.Moved)
	says(t, k.moveTo(next.serve()), keep.OK)
	next.demote()
	k.awaitFlags(keep.Moved)
	n.batch(func() {
		n.Engine.SetState(state.Replica, false)
		n.keeper.Promoted(keep.SlowRequest{})
	})
	says(t, k.moveTo(n), keep.OK)
	k.send("PING").gets("+PONG")
	n.await("the session is one client", func() bool { return n.Engine.Front.Clients.Len() == 1 })
}

func TestRecoveryRunsEachRequestOnce(t *testing.T) {
	for _, isReplicated := range []bool{false, true} {
		n := newNode(t).serve()
		k, next := n.connect(), n.replica()
		n.batch(func() { n.lags = true })
		k.send("EXISTS n; INCR n; SELECT 1; INCRBY n 5; ECHO x")
		n.awaitCommand("echo")
		if isReplicated {
			next = n.replica()
		}
		n.demote()
		k.receive(func() bool { return k.frames.Lost })
		if len(k.deliverable()) > 0 {
			t.Fatalf("%q is deliverable before its commit", k.deliverable())
		}
		says(t, k.moveTo(next.promote(keep.SlowRequest{})), keep.OK)
		k.send("INCR n; SELECT 0; INCR n").gets(":0 :1 +OK :5 $1 x :6 +OK :2")
	}
}

func TestRecoveryNeedsProof(t *testing.T) {
	k := newNode(t).serve().connect().send("INCR n")
	says(t, k.moveTo(newNode(t).serve()), keep.ErrUnproven)
}

func TestRecoveryRepeatsNoAdministration(t *testing.T) {
	n := newNode(t).serve()
	k := n.connect().send("CONFIG SET hz 77")
	next := n.replica().promote(keep.SlowRequest{})
	says(t, k.moveTo(next), keep.OK)
	_, err := io.ReadAll(k.in)
	must(t, err)
	next.connect().send("CONFIG GET hz").gets("*2 $2 hz $2 10")
}

func TestRecoveryDeliversMissedMessages(t *testing.T) {
	n := newNode(t).serve()
	listener, speaker := n.connect(), n.connect()
	listener.send("SUBSCRIBE c").gets("*3 $9 subscribe $1 c :1")
	speaker.send("PUBLISH c seen").gets(":1")
	listener.gets("*3 $7 message $1 c $4 seen")
	speaker.send("PUBLISH c missed").gets(":1")
	says(t, listener.moveTo(n.replica().promote(keep.SlowRequest{})), keep.OK)
	listener.send("PING").gets("*3 $7 message $1 c $6 missed *2 $4 pong")
}

func TestDeposedPrimaryLetsSubscribersRecover(t *testing.T) {
	n := newNode(t).serve()
	listener, writer := n.connect(), n.connect()
	listener.send("SUBSCRIBE c").gets("*3 $9 subscribe $1 c :1")
	next := n.replica().promote(keep.SlowRequest{})
	n.batch(func() { n.lags = true })
	writer.send("INCR n")
	n.awaitCommand("incr")
	n.demote()
	listener.receive(func() bool { return listener.frames.Lost || listener.frames.Progress.Flags.Has(keep.Moved) })
	next.connect().send("PUBLISH c early").gets(":0")
	says(t, listener.moveTo(next), keep.OK)
	listener.gets("*3 $7 message $1 c $5 early")
}

func TestOutageHoldsASessionForItsWait(t *testing.T) {
	for outageMs, want := range map[int]string{waitMs - 500: ":1", waitMs + 500: "-NOLEASE"} {
		n := newNode(t).serve()
		k := n.connect()
		n.batch(func() { n.barrier.Enable(barrier.Access{HasSet: true, Refusal: resp.Error("NOLEASE now")}) })
		k.send("INCR n")
		n.awaitCommand("incr")
		n.pass(time.Duration(outageMs) * time.Millisecond)
		n.batch(func() { n.barrier.Enable(serving) })
		k.gets(want)
	}
}

// endless is a command that yields at every batch, and outlasts any test.
const endless = "SLOW 1000000000 begun ended"

// awaitSlowRequest returns what the beats of n would report once a command has yielded.
func (n *node) awaitSlowRequest() (slow keep.SlowRequest) {
	n.await("a command yields", n.Engine.Busy)
	slow.Session, _, slow.Request = n.keeper.Protector.Running()
	return slow
}

func TestSlowRequestGetsAnErrorAndKeepsItsSession(t *testing.T) {
	for name, tt := range map[string]struct {
		pipeline, want string
		onward         bool
	}{
		"alone":         {endless, "-TOOSLOW :2", false},
		"in a pipeline": {"INCR n; SET a b; " + endless + "; SET c d; INCR n", ":2 +OK -TOOSLOW +OK :3 :4", false},
		"in MULTI":      {"MULTI; INCR n; " + endless + "; EXEC", "+OK +QUEUED +QUEUED -EXECABORT :2", false},
		"unanswered":    {"CLIENT REPLY SKIP; " + endless, ":2", false},
		"a pipeline":    {"SET a b; " + endless + "; INCR n; " + endless, "+OK -TOOSLOW :2 -TOOSLOW :3", true},
	} {
		t.Run(name, func(t *testing.T) {
			for _, isReplicated := range []bool{false, true} {
				n := newNode(t).serve()
				k, bystander := n.connect(), n.connect()
				k.send("INCR n").gets(":1")
				next := n.replica()
				k.send(tt.pipeline)
				slowRequest := n.awaitSlowRequest()
				slowRequest.Onward = tt.onward
				if isReplicated {
					next = n.replica()
				}
				says(t, k.moveTo(next.promote(slowRequest)), keep.OK)
				k.send("INCR n; EXISTS begun; SLOW 0 a b").gets(tt.want + " :0 :0")
				says(t, bystander.send("SLOW 0 a b").moveTo(next), keep.OK)
				bystander.gets(":0")
			}
		})
	}
}

func TestBystanderOfASlowRequestWaitsForAFailover(t *testing.T) {
	for _, failsOver := range []bool{false, true} {
		n := newNode(t).serve()
		bystander, next := n.connect(), n.replica()
		n.connect().send(endless)
		slowRequest := n.awaitSlowRequest()
		bystander.send("INCR n")
		n.awaitCommand("incr")
		n.pass(time.Second)
		n.batch(func() {
			if n.Engine.Stats.ErrorReplies > 0 {
				t.Error("the bystander is refused at once")
			}
		})
		if failsOver {
			says(t, bystander.moveTo(next.promote(slowRequest)), keep.OK)
			bystander.gets(":1")
		} else {
			n.pass(2 * time.Second)
			bystander.gets("-BUSY")
		}
	}
}

func TestSlowRequestBehindABlockedCommand(t *testing.T) {
	n := newNode(t).serve()
	k := n.connect()
	k.send("BLPOP jobs 0; " + endless + "; PING").awaitFlags(keep.Waits)
	next := n.replica()
	n.connect().send("RPUSH jobs x")
	says(t, k.moveTo(next.promote(n.awaitSlowRequest())), keep.OK)
	next.connect().send("RPUSH jobs y")
	k.gets("*2 $4 jobs $1 y -TOOSLOW +PONG")
}

func TestSlowRequestWithoutItsRequestIsClosed(t *testing.T) {
	n := newNode(t).serve()
	k := n.connect().send(endless)
	slowRequest := keep.SlowRequest{Session: n.awaitSlowRequest().Session}
	says(t, k.moveTo(n.replica().promote(slowRequest)), keep.ErrUnproven)
}

func TestReconnectingSessionCountsOnce(t *testing.T) {
	for _, maxclients := range []int64{2, 3, 4} {
		n := newNode(t).serve()
		all := []*kept{n.connect(), n.connect(), n.connect()}
		n.batch(func() { n.Config.Maxclients = maxclients })
		for _, k := range all {
			k.send("INCR n")
			says(t, k.moveTo(n), keep.OK)
			k.receive(func() bool { return len(k.deliverable()) > 0 })
		}
		all[0].send("INCR n").gets(":1 :4")
		n.await("each session is one client", func() bool { return n.Engine.Front.Clients.Len() == len(all) })
	}
}

func TestIdleSessionReconnectsWithoutReceipts(t *testing.T) {
	n := newNode(t)
	n.Config.MinSyncReplicas = 0
	k := n.serve().connect()
	n.batch(func() { n.Config.Maxclients = 1 })
	stale := *k
	says(t, k.moveTo(n), keep.OK)
	says(t, stale.moveTo(n), keep.ErrClosed) // It has the session's id, but not its present secret.
	k.send("PING").gets("+PONG")
}

func TestFullServerRefusesEveryoneElse(t *testing.T) {
	n := newNode(t).serve()
	k, stranger := n.connect(), &kept{t: t}
	n.batch(func() { n.Config.Maxclients = 1 })
	says(t, ask(n.dial(), "INCR n\r\n"), session.ErrMaxClients)
	says(t, stranger.greet(n, keep.New, keep.Terms{}), session.ErrMaxClients)
	other := newNode(t).serve()
	moved := other.connect()
	other.demote()
	moved.awaitFlags(keep.Moved)
	says(t, moved.moveTo(n), session.ErrMaxClients)
	n.await("the strangers have left", func() bool { return n.Engine.Front.Clients.Len() == 1 })

	silent := []net.Conn{n.dial(), n.dial(), n.dial()}
	says(t, ask(n.dial(), ""), session.ErrMaxClients) // There is no room for another guest.
	n.pass(2 * time.Second)
	for _, conn := range silent {
		says(t, ask(conn, ""), session.ErrMaxClients)
	}
	k.send("INCR n").gets(":1")
	n.await("all refusals are counted", func() bool { return n.Engine.Stats.RejectedConnections == 7 })
}
