package sessions_test

import (
	"bytes"
	"math"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"sync"
	"testing"
	"time"

	"valkey/configs"
	"valkey/frontend/netloop"
	"valkey/frontend/netloop/flow"
	"valkey/frontend/resp"
	"valkey/frontend/session"
	"valkey/frontend/shell"
	"valkey/internal/clock"
	"valkey/protocol/keep"
	"valkey/server/commands/families"
	"valkey/server/commands/scripting"
	"valkey/server/engine"
	"valkey/server/engine/enginetest"
	"valkey/server/engine/state"
	"valkey/server/sessions"
	"valkey/server/strict/barrier"
)

// patience only ends a hang.
const patience = 20 * time.Second

// node is a strict primary: a Keeper on a real engine and event loop, in virtual time. The test plays its replicas.
type node struct {
	*enginetest.Server
	t       *testing.T
	keeper  sessions.Keeper
	conns   shell.Conns
	barrier *barrier.Barrier
	address string

	// lags is true while the replicas acknowledge nothing.
	lags bool
	// beforeCommand, unless it is nil, runs before each request, in the same batch.
	beforeCommand func()
	// stream has all that the node has sent to its replicas.
	stream []sent
	// outOfBandBytes is the size of the messages beside that stream.
	outOfBandBytes int
	// witness is nil, or a direct subscriber whose output stays in its buffer.
	witness *session.Client
}

// sent is an out-of-band message, or else a command of the stream.
type sent struct {
	message, wire []byte
	db            int
	// end is the offset after the command, and witnessed the length of the witness's output by then.
	end       int64
	witnessed int
}

var serving = barrier.Access{HasSet: true, Serves: true}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func newNode(t *testing.T) *node {
	n := &node{Server: enginetest.New(t, append(families.All(), enginetest.Commands)...), t: t}
	log, err := shell.OpenLog(&configs.Server{Logfile: filepath.Join(t.TempDir(), "log")}, 'M')
	must(t, err)
	n.Config.MinSyncReplicas = 1
	scripting.Open(&n.Engine.Parts)
	n.Engine.History.Activate()
	n.Engine.Effects.SetStream(n)
	n.barrier = barrier.Attach(n.Engine)
	n.conns.Open(&n.Engine.Front)
	n.keeper.Open(sessions.Options{
		Engine: n.Engine, Log: log, SendOutOfBand: n.sendOutOfBand, LendOutOfBand: n.lendOutOfBand,
	})
	return n
}

func (n *node) serve() *node {
	n.barrier.Enable(serving)
	loops, err := netloop.New(netloop.Config{Limits: n.conns.Unauthenticated()}, n)
	must(n.t, err)
	must(n.t, loops.Listen([]string{"127.0.0.1"}, 0))
	n.address = loops.Addrs()[0]
	var running sync.WaitGroup
	running.Go(func() { _ = loops.Run(n.t.Context()) }) // It ends with the test.
	n.t.Cleanup(running.Wait)
	return n
}

func (n *node) sendOutOfBand(kind, body []byte) { n.lendOutOfBand(kind, body) }

func (n *node) lendOutOfBand(parts ...[]byte) {
	message := slices.Concat(parts...)
	n.outOfBandBytes += len(message)
	n.stream = append(n.stream, sent{message: message})
}

// Append implements effects.Sink.
func (n *node) Append(db int, wire []byte) {
	n.Engine.History.Append(db, wire)
	s := sent{wire: bytes.Clone(wire), db: db, end: n.Engine.History.Offset()}
	if n.witness != nil {
		s.witnessed = len(n.witness.W.Buf)
	}
	n.stream = append(n.stream, s)
}

// follow takes all out-of-band messages of stream, as those travel ahead, and its commands up to the offset end.
func (n *node) follow(stream []sent, end int64) {
	primary := n.Client("primary")
	primary.Replays = true
	for _, s := range stream {
		switch {
		case s.message != nil:
			n.keeper.Protector.TakeOutOfBand(s.message)
		case s.end > n.Engine.History.Offset() && s.end <= end:
			n.Exec(primary, [][]byte{[]byte("SELECT"), []byte(strconv.Itoa(max(s.db, 0)))})
			n.Exec(primary, enginetest.Words(s.wire))
			n.Append(s.db, s.wire)
		}
	}
}

// replica returns a server that has all that n has sent so far.
func (n *node) replica() *node { return n.replicaUpTo(math.MaxInt64) }

func (n *node) replicaUpTo(end int64) *node {
	r := newNode(n.t)
	r.Engine.SetState(state.Replica, true)
	n.batch(func() {
		r.Config.NotifyKeyspaceEvents = n.Config.NotifyKeyspaceEvents
		r.Engine.Front.PubSub.HasModules = n.Engine.Front.PubSub.HasModules
		r.follow(n.stream, end)
	})
	return r
}

func (n *node) promote(slowRequest keep.SlowRequest) *node {
	n.Engine.SetState(state.Replica, false)
	n.keeper.Promoted(slowRequest)
	n.Append(-1, resp.AppendCommand(nil, "PING")) // It stands for the record of the new set.
	return n.serve()
}

func (n *node) demote() { n.batch(n.stepDown) }

func (n *node) stepDown() {
	n.keeper.Protector.Following()
	n.barrier.Demote()
	n.Engine.SetState(state.Replica, true)
	n.keeper.HandOver()
}

// batch runs do under the engine lock, and then what the server does at the end of a batch.
func (n *node) batch(do func()) {
	n.Engine.Lock()
	defer n.Engine.Unlock()
	n.Engine.Begin(n.Now())
	do()
	n.Engine.After()
	n.keeper.Step(n.Engine.Now())
	n.keeper.Protector.Flush()
	if !n.lags {
		n.barrier.Commit(n.Engine.History.Offset())
		n.keeper.Step(n.Engine.Now())
		n.barrier.Release()
	}
}

// await runs batches until holds, which is called under the engine lock, is true.
func (n *node) await(what string, holds func() bool) {
	n.t.Helper()
	for done, end := false, time.Now().Add(patience); !done; runtime.Gosched() {
		n.batch(func() { done = holds() })
		if time.Now().After(end) {
			n.t.Fatalf("it never happens that %s", what)
		}
	}
}

func (n *node) awaitCommand(name string) {
	n.t.Helper()
	hasSent := func(cl *session.Client) bool { return cl.LastCommand == name }
	n.await(name+" arrives", func() bool {
		return slices.ContainsFunc(slices.Collect(n.Engine.Front.Clients.All), hasSent)
	})
}

// pass lets virtual time pass, a tick at a time.
func (n *node) pass(d time.Duration) {
	const tick = 100 * time.Millisecond
	for range d / tick {
		n.batch(func() { n.Sleep(tick) })
	}
}

// Open and the following methods implement netloop.Handler.
func (n *node) Open(c *netloop.Conn) (reject []byte) {
	n.batch(func() {
		var cl *session.Client
		if cl, reject = n.keeper.Connect(&n.conns, c); cl != nil {
			n.conns.Limit(c, cl)
		}
	})
	return reject
}

func (n *node) Run(r *netloop.Round) {
	n.batch(func() {
		for i := range r.Commands {
			cmd := &r.Commands[i]
			cl := cmd.Conn.State.(*session.Client)
			if cl.HasLeft() {
				cmd.Conn.Hold(flow.ForClient)
			}
			if r.Take(i) && !cl.CloseASAP {
				n.execute(cmd, cl)
			}
			if r.Last(i) {
				n.conns.Flush(cmd.Conn)
			}
		}
		n.conns.FlushAll(r.Notified)
	})
}

func (n *node) execute(cmd *netloop.Command, cl *session.Client) {
	if n.beforeCommand != nil {
		n.beforeCommand()
	}
	if !sessions.Concerns(cl) || !n.keeper.Take(&n.conns, cmd, cl) {
		batch := []engine.Prepared{{Client: cl, Argv: cmd.Args, Size: cmd.Size}}
		n.Engine.Prepare(batch)
		n.Engine.Execute(&batch[0])
	}
	n.conns.After(cmd.Conn, cl)
}

func (n *node) Closed(c *netloop.Conn) {
	if cl, ok := c.State.(*session.Client); ok {
		n.batch(func() { n.Engine.Disconnect(cl) })
		c.State = nil
	}
}

func (n *node) Tick() clock.Instant { return clock.Read().Instant().Add(time.Hour) }
