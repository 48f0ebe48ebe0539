package sessions_test

import (
	"bytes"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"valkey/configs"
	"valkey/frontend/session"
	"valkey/protocol/keep"
	"valkey/server/engine"
	"valkey/server/engine/enginetest"
)

const allEvents = configs.NotifyKeyspace | configs.NotifyKeyevent | configs.NotifyAll | configs.NotifyKeyMiss

func newNotifier(t *testing.T) *node {
	n := newNode(t)
	n.Config.NotifyKeyspaceEvents = allEvents
	return n.serve()
}

// run executes commands, which are separated by "; ", as a direct client. The caller holds the engine lock.
func (n *node) run(client *session.Client, pipeline string) {
	for request := range strings.SplitSeq(pipeline, "; ") {
		batch := []engine.Prepared{{Client: client, Argv: bytes.Fields([]byte(request))}}
		n.Engine.Prepare(batch)
		n.Engine.Execute(&batch[0])
	}
}

func (n *node) play(pipeline string) { n.batch(func() { n.run(n.Client("direct"), pipeline) }) }

// sweep lets time pass, and runs active expiry. The caller holds the engine lock.
func (n *node) sweep(d time.Duration) {
	n.Sleep(d)
	n.Engine.Begin(n.Now())
	n.Engine.Cron()
	n.Engine.After()
}

// listen returns a session that has a recovery point after the given request.
func (n *node) listen(request string) *kept {
	k := n.connect().send(request)
	k.awaitFlags(keep.Listens)
	k.replies = nil
	return k
}

// hears checks all messages since the last call.
func (k *kept) hears(want string) {
	k.t.Helper()
	const pong = "*2\r\n$4\r\npong\r\n$0\r\n\r\n"
	k.send("PING").receive(func() bool { return bytes.HasSuffix(k.deliverable(), []byte(pong)) })
	if got := string(k.replies); got != want+pong {
		k.t.Fatalf("the subscriber gets\n%q, want\n%q", got, want+pong)
	}
	k.replies = nil
}

func event(name, key string) string { return published("__keyevent@0__:"+name, key) }

func published(channel, text string) string {
	return fmt.Sprintf("*3\r\n$7\r\nmessage\r\n$%d\r\n%s\r\n$%d\r\n%s\r\n", len(channel), channel, len(text), text)
}

// relink makes the replica n follow another primary up to the offset end.
func (n *node) relink(primary *node, end int64) {
	primary.batch(func() {
		n.keeper.Protector.BeginLink()
		opening := slices.Concat(primary.keeper.Protector.Opening(n.Engine.History.Offset())...)
		const head = "*2\r\n$5\r\nASIDE\r\n"
		for _, rest := range strings.Split(string(opening), head)[1:] {
			n.keeper.Protector.TakeOutOfBand(enginetest.Words([]byte(head + rest))[1])
		}
		n.follow(slices.DeleteFunc(slices.Clone(primary.stream), func(s sent) bool { return s.message != nil }), end)
	})
}

// story is a random history, which a direct subscriber of each primary witnesses.
type story struct {
	*rand.Rand
	subscription string
	names        int
}

var chapters = []string{
	"SET k# v PX 50; SET l# v PX 50", "HSETEX h# PX 50 FIELDS 1 f v", "GET missing#", "PUBLISH c #", "KEYS *",
	"SELECT 0", "SELECT 1", "MULTI; PUBLISH c a#; SET m# v; PUBLISH c b#; GET missing#; DEL m#; PUBLISH c c#; EXEC",
	"EVAL redis.call('set','s#',1)redis.call('publish','c','#')redis.call('del','s#') 0",
	"EVAL redis.set_repl(0)redis.call('publish','c','local#') 0", "sleep", "sweep", "timer",
}

func (s *story) begin(n *node) {
	n.batch(func() {
		n.witness = n.Client("witness")
		n.run(n.witness, s.subscription)
		n.witness.W.Buf = nil
	})
}

func (s *story) tell(n *node) {
	for range 25 {
		s.names++
		name := strconv.Itoa(s.names)
		n.batch(func() {
			switch chapter := chapters[s.IntN(len(chapters))]; chapter {
			case "sleep":
				n.Sleep(100 * time.Millisecond)
			case "sweep":
				n.sweep(100 * time.Millisecond)
			case "timer":
				n.Engine.Front.PublishLocal(session.FromModules, session.Channel, []byte("c"), []byte(name))
				n.Engine.Effects.Propagate(true)
			default:
				n.run(n.Client("direct"), strings.ReplaceAll(chapter, "#", name))
			}
		})
	}
}

// crash goes on without acknowledgements. It returns two offsets at which replicas may then stand, in order, and what
// the witness had got by the later one.
func (s *story) crash(n *node) (behind, ahead int64, witnessed string) {
	var committed int64
	n.batch(func() { n.lags, committed = true, n.Engine.History.Offset() })
	s.tell(n)
	n.batch(func() {
		var ends []sent
		isOpen := false
		for _, each := range n.stream {
			isOpen = (isOpen || bytes.Contains(each.wire, []byte("MULTI"))) && !bytes.Contains(each.wire, []byte("EXEC"))
			if each.end >= committed && !isOpen {
				ends = append(ends, each)
			}
		}
		i := s.IntN(len(ends))
		behind, ahead = ends[s.IntN(i+1)].end, ends[i].end
		witnessed = string(n.witness.W.Buf[:ends[i].witnessed])
	})
	return behind, ahead, witnessed
}

func TestSubscriberHearsExactlyTheSurvivingHistory(t *testing.T) {
	const channels = "SUBSCRIBE c __keyevent@0__:expired __keyevent@1__:del __keyevent@0__:keymiss"
	for seed := range uint64(60) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			s := story{Rand: rand.New(rand.NewPCG(seed, 0)), subscription: []string{"PSUBSCRIBE *", channels}[seed%2]}
			n := newNotifier(t)
			n.batch(func() { n.Engine.Front.PubSub.HasModules = true })
			listener := n.listen(s.subscription)
			s.begin(n)
			s.tell(n)
			var early string
			n.batch(func() { early = string(n.witness.W.Buf) })
			listener.hears(early)

			behind, ahead, all := s.crash(n)
			next := n.replicaUpTo(ahead)
			if s.IntN(2) == 0 { // The successor crashes too, before the subscriber has come.
				third := n.replicaUpTo(behind)
				s.begin(next.promote(keep.SlowRequest{}))
				_, end, more := s.crash(next)
				third.relink(next, end)
				next, all = third, all+more
			} else { // The successor has the start of a further effect, such as its SELECT.
				next.Engine.History.AppendRaw([]byte("\n"), 0)
			}
			s.begin(next.promote(keep.SlowRequest{}))
			s.tell(next)
			next.batch(func() {
				next.sweep(5 * time.Second)
				all += string(next.witness.W.Buf)
			})
			says(t, listener.moveTo(next), keep.OK)
			listener.hears(all[len(early):])

			count := func(event string) int { return strings.Count(all, "__:"+event+"\r\n") }
			if seed%2 == 0 && (count("expire") != count("expired") || count("hexpire") != count("hexpired")) {
				t.Errorf("not everything expires exactly once: %q", all)
			}
		})
	}
}

func TestReadThatWasHeardRunsOnce(t *testing.T) {
	n := newNotifier(t)
	listener, reader := n.listen("SUBSCRIBE __keyevent@0__:keymiss"), n.connect().send("GET k")
	listener.gets("*3 $7 message $22 __keyevent@0__:keymiss $1 k")
	next := n.replica().promote(keep.SlowRequest{})
	says(t, reader.moveTo(next), keep.OK)
	reader.gets("$-1")
	says(t, listener.moveTo(next), keep.OK)
	listener.hears("")
}

func TestPauseDelaysNoEvent(t *testing.T) {
	n := newNotifier(t)
	listener := n.listen("SUBSCRIBE __keyevent@0__:keymiss")
	n.play("CLIENT PAUSE 100000 WRITE; GET k")
	listener.hears(event("keymiss", "k"))
	if listener.frames.Progress.Flags.Has(keep.CrashProtected) {
		t.Fatal("a recovery point includes an event that has no place in the stream")
	}
	n.play("CLIENT UNPAUSE")
	listener.hears("")
	listener.awaitFlags(keep.CrashProtected)
	says(t, listener.moveTo(n.replica().promote(keep.SlowRequest{})), keep.OK)
	listener.hears("")
}

// flood causes more events than a log holds.
func (n *node) flood() {
	for range 40 {
		n.play("GET " + strings.Repeat("k", 500_000))
	}
}

func TestSubscriberThatMayMissEventsIsClosed(t *testing.T) {
	withoutEvents := func(n *node) *node {
		next := n.replica()
		next.Config.NotifyKeyspaceEvents &^= configs.NotifyExpired
		return next.promote(keep.SlowRequest{})
	}
	for name, successorOf := range map[string]func(*node) *node{
		"the successor has fewer classes": withoutEvents,
		"a primary in between has none": func(n *node) *node {
			second, third := n.replica(), n.replica()
			second.Config.NotifyKeyspaceEvents = 0
			third.relink(second.promote(keep.SlowRequest{}), math.MaxInt64)
			return third.promote(keep.SlowRequest{})
		},
		"a class is switched on too late": func(n *node) *node {
			next := withoutEvents(n)
			next.batch(func() { next.Config.NotifyKeyspaceEvents = allEvents })
			next.listen("PSUBSCRIBE *")
			return next
		},
		"it comes too late": func(n *node) *node {
			next := n.replica().promote(keep.SlowRequest{})
			next.listen("SUBSCRIBE __keyevent@0__:del")
			next.pass(40 * time.Second)
			return next
		},
		"the log overflows": func(n *node) *node {
			next := n.replica().promote(keep.SlowRequest{})
			next.flood()
			return next
		},
		"one script has too many": func(n *node) *node {
			next := n.replica().promote(keep.SlowRequest{})
			next.play("EVAL " + strings.Repeat("redis.call('get',('k'):rep(500000))", 20) + " 0")
			return next
		},
	} {
		t.Run(name, func(t *testing.T) {
			n := newNotifier(t)
			listener, ordinary := n.listen("SUBSCRIBE __keyevent@0__:expired"), n.listen("SUBSCRIBE c")
			next := successorOf(n)
			next.play("PUBLISH c x")
			says(t, listener.moveTo(next), keep.ErrMessages)
			says(t, ordinary.moveTo(next), keep.OK)
			ordinary.hears(published("c", "x"))
		})
	}
}

func TestQuietSubscriberOutlastsTheLog(t *testing.T) {
	n := newNotifier(t)
	quiet := n.listen("SUBSCRIBE __keyevent@0__:del")
	n.listen("SUBSCRIBE __keyevent@0__:set")
	n.play("SET k v")
	first := quiet.frames.Progress.Point
	n.pass(40 * time.Second)
	quiet.receive(func() bool { return quiet.frames.Progress.Point != first })
	n.batch(func() { n.Engine.Front.PubSub.Listeners([]byte("__keyevent@0__:del"), n.Engine.Front.Kill) })
	n.play("DEL k")
	says(t, quiet.moveTo(n), keep.OK)
	quiet.hears(event("del", "k"))
}

func TestOnlyEventsWithAKeptSubscriberAreRelayed(t *testing.T) {
	n := newNotifier(t)
	n.listen("SUBSCRIBE c")
	n.batch(func() { n.run(n.Client("witness"), "PSUBSCRIBE *") })
	n.play("SET unheard v")
	next := n.replica().promote(keep.SlowRequest{})
	next.play("SET unheard v")
	next.listen("SUBSCRIBE __keyevent@0__:del")
	gone := next.listen("SUBSCRIBE __keyevent@0__:expired")
	gone.send("QUIT")
	next.await("the session has ended", func() bool { return next.keeper.Protector.Status().Protected == 1 })
	next.batch(func() { next.keeper.Protector.Release(gone.frames.Token) })
	next.play("SET unheard v; SET wanted v; DEL wanted")
	relays := func(n *node, key string) (does bool) {
		hasKey := func(s sent) bool { return bytes.Contains(s.message, []byte(key)) }
		n.batch(func() { does = slices.ContainsFunc(n.stream, hasKey) })
		return does
	}
	if relays(n, "unheard") || relays(next, "unheard") || !relays(next, "wanted") {
		t.Error("the replicas should get only the deletion")
	}
}

func TestOlderReleasesTakeOnlyAHandedOverEventSubscriber(t *testing.T) {
	n := newNotifier(t)
	listener := n.listen("PSUBSCRIBE __k*")
	const noID = `"id":0,`
	says(t, string(listener.frames.State.Script()), noID)
	n.batch(func() { n.lags = true })
	n.play("PUBLISH __k uncommitted")
	listener.receive(func() bool { return len(listener.replies) > 0 })
	n.batch(n.keeper.BeginFailover)
	n.play("CLIENT PAUSE 100000 WRITE")
	n.batch(func() {
		n.run(n.Client("direct"), "GET missing")
		n.stepDown()
	})
	listener.receive(func() bool { return listener.frames.Lost || listener.frames.Progress.Flags.Has(keep.Moved) })
	if state := string(listener.frames.State.Script()); strings.Contains(state, noID) {
		t.Errorf("the state has no id: %q", state)
	}
}

func TestRelayedEventAllocatesNothing(t *testing.T) {
	n := newNotifier(t)
	n.listen("PSUBSCRIBE *")
	next, key := n.replica().promote(keep.SlowRequest{}), []byte("k")
	next.batch(func() {
		const batches = 10_000
		messages := 0
		next.keeper.Protector.SendOutOfBand = func(_, _ []byte) { messages++ }
		allocations := testing.AllocsPerRun(batches, func() {
			next.Engine.Events.Publish(configs.NotifyString, "set", 0, key)
			next.Engine.Effects.Propagate(true)
			next.keeper.Protector.Flush()
		})
		if allocations > 0 || messages < batches {
			t.Errorf("a batch with an event takes %v allocations, and %d messages are sent", allocations, messages)
		}
	})
}
