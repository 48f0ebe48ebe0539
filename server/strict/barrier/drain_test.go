package barrier_test

import (
	"strings"
	"testing"
	"time"

	"valkey/frontend/resp"
	"valkey/frontend/session"
	"valkey/server/engine"
	"valkey/server/engine/waiting"
	"valkey/server/strict/barrier"
)

// newAsync returns a primary with replicas, outside strict mode.
func newAsync(t *testing.T) stalled {
	s := newStalled(t)
	s.barrier.Disable()
	return s
}

// unreadLink is a connection on which the test says how many bytes have arrived and are not executed yet.
type unreadLink struct{ unread int }

func (l *unreadLink) QueryBuffer() (used, size int) { return l.unread, l.unread }
func (*unreadLink) Notify()                         {}
func (*unreadLink) Unsent() resp.Unsent             { return resp.Unsent{} }
func (*unreadLink) FD() int                         { return -1 }
func (*unreadLink) Remote() string                  { return "10.0.0.1:1" }
func (*unreadLink) Local() string                   { return "127.0.0.1:6379" }
func (*unreadLink) IsUnix() bool                    { return false }

// linked connects a client, sends commands from it, and discards their replies as read.
func (s stalled) linked(name string, commands ...string) (*session.Client, *unreadLink) {
	c, link := s.Client(name), &unreadLink{}
	c.Link = link
	for _, line := range commands {
		s.send(c, strings.Fields(line)...)
	}
	c.W.Buf = nil
	return c, link
}

const (
	shortGap = 10 * time.Millisecond // a pause within a pipeline
	longGap  = 30 * time.Millisecond // a pause that ends a pipeline
)

func TestFailoverLetsPipelinesFinish(t *testing.T) {
	s := newAsync(t)
	idle, _ := s.linked("idle", "INCR idle")
	s.Advance(time.Second)
	busy, link := s.linked("busy", "INCR n")
	s.Engine.Pause(s.Engine.Now()+60_000, false)
	s.Engine.Pauses.PauseWrites(waiting.ForFailover)
	s.Engine.Front.FinishPipelines()

	s.send(idle, "INCR", "idle")
	s.want("a pipeline that begins in the pause", idle, "", "")
	s.Advance(shortGap)
	s.send(busy, "INCR", "n")
	link.unread = 5
	s.Advance(longGap)
	if !busy.Withholding() || s.Engine.Front.PipelinesFinished() {
		t.Fatal("the drain ended in the middle of a request")
	}
	link.unread = 0
	s.send(busy, "INCR", "n")
	s.Advance(longGap)
	if busy.Withholding() || !s.Engine.Front.PipelinesFinished() {
		t.Fatal("the drain goes on in silence")
	}
	s.send(busy, "INCR", "n")
	s.want("the next pipeline waits", busy, ":2 :3", "")
	if s.Engine.Front.MidPipeline(busy) {
		t.Error("a client whose pipeline has not begun counts as being in the middle of it")
	}
}

func TestFailoverDoesNotWaitForEver(t *testing.T) {
	s := newAsync(t)
	_, link := s.linked("endless", "INCR n")
	link.unread = 5
	s.Engine.Front.FinishPipelines()
	s.Advance(time.Second)
	if !s.Engine.Front.PipelinesFinished() {
		t.Error("a client that never ends its request holds the failover up")
	}
}

func TestSentinelsKillWaitsForThePipeline(t *testing.T) {
	s := newAsync(t)
	idle, _ := s.linked("idle", "INCR idle")
	s.Advance(time.Second)
	busy, _ := s.linked("busy", "INCR n")
	s.lines("MULTI; CLIENT KILL TYPE normal; EXEC")
	s.send(busy, "INCR", "n")
	if !idle.CloseASAP || busy.CloseASAP || busy.CloseAfter {
		t.Fatalf("closed at once: the idle client %t, the busy one %t", idle.CloseASAP, busy.CloseASAP || busy.CloseAfter)
	}
	s.Advance(longGap)
	s.want("the rest of the pipeline", busy, ":2", "")
	if !busy.CloseAfter {
		t.Error("the connection stays open")
	}

	other, _ := s.linked("other", "INCR n")
	s.lines("CLIENT KILL TYPE normal")
	if !other.CloseASAP {
		t.Error("an operator's CLIENT KILL waits")
	}
}

func TestEachUncommittedReplyFails(t *testing.T) {
	for commands, want := range map[string]string{
		"INCR n; PING; GET clean; GET n; INCR n": ":1, $1 1, :2",
		"MULTI; INCR n; EXEC; INCR n":            "*1 :1, :2",
		"CLIENT REPLY SKIP; INCR n; INCR n":      "the rest",
		"INCR n; BLPOP popped 0.01":              ":1, *-1",
	} {
		s := newStalled(t)
		s.lines("RPUSH popped x")
		s.commit()
		s.lines("LPOP popped")
		c, _ := s.linked("c")
		for line := range strings.SplitSeq(commands, ";") {
			s.send(c, strings.Fields(line)...)
		}
		s.Advance(longGap)
		s.barrier.GiveUp()
		if got := failedReplies(c); got != want || c.CloseAfter != (want == "the rest") {
			t.Errorf("%s: failed %q, closing %t", commands, got, c.CloseAfter)
		}
	}
}

func TestFencedPrimarySendsClientsAway(t *testing.T) {
	for _, fenced := range []bool{false, true} {
		s := newStalled(t)
		blocked, _ := s.linked("blocked", "BLPOP l 0")
		waiting, _ := s.linked("waiting", "WAIT 1 0")
		reader, _ := s.linked("reader")
		admin, _ := s.linked("admin")
		s.barrier.Enable(barrier.Access{HasSet: true, Refusal: engine.ErrNoSet, Fenced: fenced})
		s.send(reader, "GET", "a")
		s.send(admin, "PING")
		s.Advance(longGap)
		for _, c := range []*session.Client{blocked, waiting, reader} {
			answer := "-" + engine.ErrNoSet.Error()
			if fenced && c == blocked {
				answer = "" // An error would tell this client nothing, and libraries move on only when the socket closes.
			}
			s.want("the answer", c, answer, "")
			if c.CloseAfter != fenced || admin.CloseAfter {
				t.Errorf("fenced %t: client %d is closing %t, the admin %t", fenced, c.ID, c.CloseAfter, admin.CloseAfter)
			}
		}
	}
}

func TestFencedPrimaryKeepsOnlyTheSentinelsChannel(t *testing.T) {
	for channel, closes := range map[string]bool{"news": true, session.HelloChannel: false} {
		s := newStalled(t)
		early, _ := s.linked("early", "SUBSCRIBE "+channel)
		late, _ := s.linked("late")
		publisher, _ := s.linked("publisher")
		s.barrier.Enable(barrier.Access{HasSet: true, Refusal: engine.ErrNoSet, Fenced: true})
		s.send(late, "SUBSCRIBE", channel)
		s.send(publisher, "PUBLISH", channel, "m")
		s.Advance(longGap)
		for _, c := range []*session.Client{early, late, publisher} {
			if c.CloseAfter != closes {
				t.Errorf("%s: client %d is closing: %t", channel, c.ID, c.CloseAfter)
			}
		}
	}
}

// failedReplies returns the client's replies that are to be replaced by errors.
func failedReplies(c *session.Client) string {
	var all []string
	for _, h := range c.Held.Failed {
		if h.To == session.OpenEnded {
			all = append(all, "the rest")
		} else {
			all = append(all, flat(string(c.W.Buf[h.From:h.To])))
		}
	}
	return strings.Join(all, ", ")
}
