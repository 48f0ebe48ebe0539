package barrier_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"valkey/configs"
	"valkey/frontend/command"
	"valkey/frontend/command/commandtest"
	"valkey/frontend/session"
	"valkey/server/commands/families"
	"valkey/server/commands/scripting"
	"valkey/server/engine"
	"valkey/server/engine/enginetest"
	"valkey/server/strict/barrier"
)

// stalled is a primary in strict mode whose replicas acknowledge only when the test says so.
type stalled struct {
	*enginetest.Server
	t       *testing.T
	barrier *barrier.Barrier
}

var serving = barrier.Access{HasSet: true, Serves: true}

func newStalled(t *testing.T) stalled {
	s := stalled{Server: enginetest.New(t, append(families.All(), []engine.Command{enginetest.Slow})...), t: t}
	s.barrier = barrier.Attach(s.Engine)
	scripting.Open(&s.Engine.Parts)
	s.Engine.History.Activate()
	s.barrier.Enable(serving)
	return s
}

func (s stalled) commit() {
	s.barrier.Commit(s.Engine.History.Offset())
	s.barrier.Release()
}

// run sends commands from a new client. It returns the output that the client is sent, and the output that is held.
func (s stalled) run(calls ...[]string) (sent, held string) {
	c := &session.Client{}
	s.Engine.Front.Connect(c)
	defer s.Engine.Disconnect(c)
	for _, call := range calls {
		s.send(c, call...)
	}
	if c.Block != nil {
		s.Engine.Unblock(c, nil)
	}
	s.Engine.Unpause()
	return output(c)
}

func (s stalled) send(c *session.Client, call ...string) {
	argv := make([][]byte, len(call))
	for i, word := range call {
		argv[i] = []byte(word)
	}
	s.Exec(c, argv)
	s.barrier.Release()
}

func output(c *session.Client) (sent, held string) {
	at := len(c.W.Buf)
	if c.Holding() {
		at = c.Held.Holds[0].From
	}
	return string(c.W.Buf[:at]), string(c.W.Buf[at:])
}

// lines is like run for commands separated by semicolons. A tilde stands for a space within a word.
func (s stalled) lines(text string) (sent, held string) {
	var calls [][]string
	for line := range strings.SplitSeq(text, ";") {
		words := strings.Split(strings.TrimSpace(line), " ")
		for i := range words {
			words[i] = strings.ReplaceAll(words[i], "~", " ")
		}
		calls = append(calls, words)
	}
	return s.run(calls...)
}

// aboutTheServer are commands whose replies vary with the process. They show no key's value, and must be answered even
// while the replicas acknowledge nothing.
var aboutTheServer = map[string]bool{
	"info": true, "client": true, "hello": true, "memory|stats": true, "memory|doctor": true, "latency": true,
	"memory|malloc-stats": true, "debug": true, "role": true, "lolwut": true, "acl": true, "commandlog": true,
	"slowlog": true, "config": true, "function|stats": true,
}

// TestEveryCommandAgainstAStalledReplica runs calls of every declared command on an empty server, and again while each
// of their arguments names a key with an uncommitted value. A reply that is sent must be the same both times. A call
// that adds a change to the stream must be held, and one that finds its keys clean must not.
func TestEveryCommandAgainstAStalledReplica(t *testing.T) {
	s, g := newStalled(t), commandtest.NewGenerator(1)
	fills := []string{"SET %s 1", "RPUSH %s 1", "SADD %s 1", "ZADD %s 1 1", "HSET %s 1 1", "XADD %s 1-1 1 1"}
	reset := func() { s.lines("FLUSHALL; FUNCTION FLUSH; SCRIPT FLUSH"); s.commit() }
	for id := range s.Engine.Cmds.Len() {
		d := s.Engine.Cmds.Decl(id)
		name, _, _ := strings.Cut(d.FullName, "|")
		if d.IsContainer() || aboutTheServer[name] || aboutTheServer[d.FullName] || name == "slow" {
			continue
		}
		for _, fill := range fills {
			call := enginetest.Strings(g.Valid(d))
			reset()
			s.lines("SET unrelated 1")
			before := s.Engine.History.Offset()
			sent, held := s.run(call)
			wrote := s.Engine.History.Offset() != before && d.Group != command.GroupPubsub
			namesItsKeys := d.HasKeys() && !d.Flags.Has(command.DynamicKeys)
			if wrote && sent != "" || !wrote && namesItsKeys && held != "" {
				t.Errorf("%q on clean keys: wrote %t, sent %q, held %q", call, wrote, sent, held)
			}
			reset()
			clean, held := s.run(call)
			reset()
			for _, word := range call[1:] {
				words := strings.Fields(fill)
				words[1] = word
				s.run(words)
			}
			s.lines("SET unrelated 1")
			if sent, _ = s.run(call); sent != "" && sent != clean+held {
				t.Errorf("%q after %q: sent %q, but %q without the uncommitted keys", call, fill, sent, clean+held)
			}
		}
	}
}

func TestMarks(t *testing.T) {
	const library = "#!lua~name=l\nserver.register_function('f',function()~return~1~end)"
	for _, c := range []struct{ committed, uncommitted, then, sent, held string }{
		{"", "SET a 1", "GET b; PING; GET a; PING", "$-1 +PONG", "$1 1 +PONG"},
		{"", "SET a 1", "MGET b a", "", "*2 $-1 $1 1"},
		{"", "SET a 1", "PUBLISH a m; INFO nothing", ":0 $0", ""},
		{"SET a 1", "DEL a", "EXISTS a", "", ":0"},
		{"SET a 1", "MOVE a 1", "SELECT 1; GET a", "+OK", "$1 1"},
		{"SET a 1", "FLUSHDB", "GET a", "", "$-1"},
		{"SET a 1", "SWAPDB 0 1", "GET a", "", "$-1"},
		{"SADD a 1", "SUNIONSTORE b a", "SCARD a; SCARD b", ":1", ":1"},
		{"RPUSH l x", "SET wx 1", "SORT_RO l BY nosort GET w*", "", "*1 $1 1"},
		{"XADD s 1-1 f v; XGROUP CREATE s g 0", "XREADGROUP GROUP g c STREAMS s >", "XLEN s", "", ":1"},
		{"", "SET a 1", "MULTI; GET b; EXEC; MULTI; GET a; EXEC", "+OK +QUEUED *1 $-1 +OK +QUEUED", "*1 $1 1"},
		{"", "SET a 1", "EVAL return~server.call('get','b') 0; EVAL return~server.call('get','a') 0", "$-1", "$1 1"},
		{"", "EVAL server.call('set','a',1) 0", "GET b; GET a", "$-1", "$1 1"},
		{"", "FUNCTION LOAD " + library, "FCALL f 0", "", ":1"},
	} {
		s := newStalled(t)
		s.lines(c.committed)
		s.commit()
		s.lines(c.uncommitted)
		sent, held := s.lines(c.then)
		if flat(sent) != c.sent || flat(held) != c.held {
			t.Errorf("%s, then %s: sent %q, held %q", c.uncommitted, c.then, flat(sent), flat(held))
		}
	}
}

func flat(replies string) string { return strings.Join(strings.Fields(replies), " ") }

func (s stalled) want(what string, c *session.Client, sent, held string) {
	s.t.Helper()
	if gotSent, gotHeld := output(c); flat(gotSent) != sent || flat(gotHeld) != held {
		s.t.Errorf("%s: sent %q and held %q, want %q and %q", what, flat(gotSent), flat(gotHeld), sent, held)
	}
}

func TestWhatOthersCauseIsHeld(t *testing.T) {
	s := newStalled(t)
	waiter := s.Client("w")
	watcher := s.Client("t")
	listener := s.Client("l")
	bystander := s.Client("b")
	s.Config.NotifyKeyspaceEvents = configs.NotifyKeyevent | configs.NotifyString
	s.send(waiter, "BLPOP", "l", "0")
	s.send(watcher, "WATCH", "a")
	s.send(listener, "SUBSCRIBE", "__keyevent@0__:set")
	s.send(bystander, "SUBSCRIBE", "news")
	listener.W.Buf, bystander.W.Buf = nil, nil
	monitor := s.Client("m")
	s.send(monitor, "MONITOR")
	s.lines("RPUSH l x; SET a 1; PUBLISH news m")
	s.send(watcher, "MULTI")
	s.send(watcher, "EXEC")
	s.want("BLPOP", waiter, "", "*2 $1 l $1 x")
	s.want("WATCH", watcher, "+OK +OK", "*-1")
	s.want("event", listener, "", "*3 $7 message $18 __keyevent@0__:set $1 a")
	s.want("message", bystander, "*3 $7 message $4 news $1 m", "")
	if sent, held := output(monitor); strings.Contains(sent, "RPUSH") || !strings.Contains(held, "RPUSH") {
		t.Errorf("MONITOR: sent %q, held %q", sent, held)
	}
	s.commit()
	if s.barrier.Holding() != 0 || waiter.Holding() || listener.Holding() {
		t.Error("replies are held after the commit")
	}
}

func TestExpiryAndEvictionAreChanges(t *testing.T) {
	s := newStalled(t)
	s.lines("SET lazy 1 PX 5; SET active 1 PX 50; HSET h f 1 g 1; HPEXPIRE h 50 FIELDS 1 f; SET stays 1")
	s.commit()
	s.Sleep(10 * time.Millisecond)
	check := func(what, commands, wantSent, wantHeld string) {
		t.Helper()
		if sent, held := s.lines(commands); flat(sent) != wantSent || flat(held) != wantHeld {
			t.Errorf("%s: sent %q, held %q", what, sent, held)
		}
	}
	check("lazy expiry", "GET lazy", "", "$-1")
	s.commit()

	s.barrier.Enable(barrier.Access{})
	before := s.Engine.History.Offset()
	s.Advance(time.Second)
	s.lines("PUBLISH c m")
	if s.Engine.History.Offset() != before {
		t.Error("the stream grows without a set")
	}
	s.barrier.Enable(serving)
	s.Advance(time.Second)
	check("active expiry", "GET stays; GET active", "$1 1", "$-1")
	check("expiry of a field", "HLEN h", "", ":1")
	s.commit()

	s.Config.Maxmemory, s.Config.MaxmemoryPolicy = 1, configs.PolicyAllkeysRandom
	check("a PING that evicts", "PING", "+PONG", "")
	check("eviction", "GET stays", "", "$-1")
}

func TestCommandsWaitForTheLease(t *testing.T) {
	s := newStalled(t)
	b := s.barrier
	reader := s.Client("r")
	tx := s.Client("t")
	b.Enable(barrier.Access{HasSet: true})
	for _, call := range []string{"MULTI", "DBSIZE", "EXEC"} {
		s.send(tx, call)
	}
	s.want("without a lease", tx, "+OK +QUEUED", "")
	b.Enable(serving)
	s.Advance(0)
	s.want("with it", tx, "+OK +QUEUED *1 :0", "")

	b.Enable(barrier.Access{HasSet: true})
	s.send(reader, "GET", "a")
	b.Enable(barrier.Access{HasSet: true, Refusal: engine.ErrNoSet})
	s.Advance(0)
	s.want("out of patience", reader, "-"+engine.ErrNoSet.Error(), "")
}

func TestCommandThatYields(t *testing.T) {
	for _, demoted := range []bool{false, true} {
		s := newStalled(t)
		c := s.Client("c")
		s.send(c, "PING")
		s.send(c, "SLOW", "3", "a", "b")
		c.W.Buf = c.W.Buf[:0] // The PONG is sent meanwhile.
		if demoted {
			s.barrier.Demote()
		}
		for s.Engine.Busy() {
			s.Advance(0)
		}
		if !demoted {
			s.want("before the commit", c, "", ":3")
		}
		s.commit()
		if c.Holding() || (failedReplies(c) == ":3") != demoted {
			t.Errorf("demoted %t: %+v", demoted, c.Held)
		}
	}
}

// TestManyDirtyKeys checks that a reply that shows a key is held back exactly until the key's change is committed. It
// writes enough keys for dirtyKeys to swap its old and new generations many times.
func TestManyDirtyKeys(t *testing.T) {
	const keys, lag = 5000, 700
	s := newStalled(t)
	ends := make([]int64, keys)
	for i := range keys {
		s.run([]string{"SET", fmt.Sprint(i), "v"})
		ends[i] = s.Engine.History.Offset()
		if i < lag || i%7 != 0 {
			continue
		}
		s.barrier.Commit(ends[i-lag])
		s.barrier.Release()
		sent, held := s.run([]string{"GET", fmt.Sprint(i - lag)}, []string{"GET", fmt.Sprint(i - lag + 1)})
		if sent != held || sent == "" {
			t.Fatalf("key %d: sent %q, held %q", i-lag, sent, held)
		}
	}
}
