package core

import (
	"io"
	"net/netip"
	"strings"
	"syscall"
	"testing"
	"time"

	"valkey/protocol/keep"
)

const subscribed = "*3\r\n$9\r\nsubscribe\r\n$1\r\na\r\n:1\r\n"

// oldRig returns a rig whose session has exchanged that much with the old server of a move.
func oldRig(t *testing.T, requests, replies string) *rig {
	r := newRig(t)
	r.Close()
	r.client = socket{}
	r.lacksLinks = true
	r.adapts = true
	r.session = r.Admit(&r.client, netip.AddrPort{}, Entry{}, 0)
	r.connectOwn()
	r.request(requests)
	r.answerOwn(replies)
	if string(r.server.out) != requests || string(r.client.out) != replies {
		t.Fatalf("the server has %q, and the client %q", r.server.out, r.client.out)
	}
	r.server.out, r.client.out = nil, nil
	return r
}

func (r *rig) connectOwn() {
	r.server = new(socket)
	r.own.Connected(r.server)
}

func (r *rig) answerOwn(text string) {
	r.server.in = []byte(text)
	r.own.Serve(true)
	r.EndTurn()
}

func (r *rig) closeOwn() {
	r.server.readError = io.EOF
	r.answerOwn("")
}

// cutOver names a server of the fleet.
func (r *rig) cutOver() {
	r.adapts = false
	r.Reroute(nil)
	r.EndTurn()
}

// expectResume wants the session to come to that server with a state, and then to send it requests.
func (r *rig) expectResume(state, requests string) {
	r.t.Helper()
	if r.client.hasEnded || r.session.phase != greeting {
		r.t.Fatalf("the session is in phase %d", r.session.phase)
	}
	r.connectOwn()
	r.answerOwn(keep.OK)
	if !strings.Contains(string(r.server.out), state) {
		r.t.Errorf("the state is %q", r.server.out)
	}
	r.server.out = nil
	r.answerOwn(keep.OK)
	if string(r.server.out) != requests || len(r.client.out) > 0 {
		r.t.Errorf("the new primary gets %q, and the client %q", r.server.out, r.client.out)
	}
}

func TestHeldRequestRunsOnlyOnTheSuccessor(t *testing.T) {
	t.Parallel()
	for _, isKilledFirst := range []bool{false, true} {
		r := oldRig(t, "SELECT 3\r\n", keep.OK)
		r.Hold(true)
		r.request("INCR n\r\n")
		if len(r.server.out) > 0 {
			t.Fatalf("the old server gets %q", r.server.out)
		}
		old := r.own
		if isKilledFirst {
			r.closeOwn()
			r.pass(time.Second)
			if r.own != old {
				t.Fatal("the session returns to a server that may have stepped down")
			}
		}
		r.cutOver()
		r.expectResume("SELECT", "INCR n\r\n")
	}
}

func TestHoldEndsWithoutAHandOver(t *testing.T) {
	t.Parallel()
	for want, hasGivenUp := range map[string]bool{"INCR n\r\n": false, "": true} {
		r := oldRig(t, "PING\r\n", "+PONG\r\n")
		r.Hold(true)
		r.request("INCR n\r\n")
		r.pass(5 * time.Second)
		r.client.hasHungUp = hasGivenUp
		r.Hold(false)
		if string(r.server.out) != want {
			t.Errorf("the server gets %q, want %q", r.server.out, want)
		}
	}
}

func TestBlockedSessionLeavesAnOldServerByItsRefusal(t *testing.T) {
	t.Parallel()
	r := oldRig(t, "BLPOP l 10\r\n", "")
	r.pass(4 * time.Second)
	r.Hold(true)
	r.answerOwn("-UNBLOCKED force unblock from blocking operation\r\n")
	r.cutOver()
	r.expectResume(`"wait_ms":6000`, "BLPOP l 10\r\n")
}

func TestSubscriberReadsAnOldServerToItsEnd(t *testing.T) {
	t.Parallel()
	const message = "*3\r\n$7\r\nmessage\r\n$1\r\na\r\n$1\r\nx\r\n"
	r := oldRig(t, "SUBSCRIBE a\r\n", subscribed)
	r.Hold(true)
	r.cutOver()
	r.answerOwn(message)
	if string(r.client.out) != message {
		t.Fatalf("the client gets %q", r.client.out)
	}
	r.client.out = nil
	r.closeOwn()
	r.expectResume("SUBSCRIBE", "")
}

func TestSubscriberIsClosedIfTheOldServerMayHaveDroppedMessages(t *testing.T) {
	t.Parallel()
	flood := strings.Repeat("*3\r\n$7\r\nmessage\r\n$1\r\na\r\n$1\r\nx\r\n", 1000)
	for name, c := range map[string]struct {
		isAtEnd  bool
		quiet    time.Duration
		end      error
		isClosed bool
	}{
		"drained":               {quiet: quietEndMin, end: io.EOF},
		"end behind the data":   {isAtEnd: true, quiet: time.Second, end: io.EOF, isClosed: true},
		"end through a proxy":   {end: io.EOF, isClosed: true},
		"reset after a silence": {quiet: time.Second, end: syscall.ECONNRESET, isClosed: true},
	} {
		r := oldRig(t, "SUBSCRIBE a\r\n", subscribed)
		r.Hold(true)
		r.server.hasHungUp = c.isAtEnd
		r.answerOwn(flood)
		r.pass(c.quiet)
		r.server.readError = c.end
		r.answerOwn("")
		if r.client.hasEnded != c.isClosed || string(r.client.out) != flood {
			t.Errorf("%s: closed is %t, after %d bytes", name, r.client.hasEnded, len(r.client.out))
		}
	}
}

func TestOldServerClosesSessionsWithoutAProof(t *testing.T) {
	t.Parallel()
	for name, event := range map[string]func(*rig){
		"killed or timed out": (*rig).closeOwn,
		"failed over":         (*rig).cutOver,
		"dead":                func(r *rig) { r.own.Fail(io.EOF) },
		"unanswered and killed": func(r *rig) {
			r.request("INCR n\r\n")
			r.Hold(true)
			r.closeOwn()
		},
		"unanswered and replaced": func(r *rig) {
			r.request("INCR n\r\n")
			r.Hold(true)
			r.cutOver()
			r.pass(2 * handOverWaitMax)
		},
	} {
		r := oldRig(t, "SELECT 3\r\n", keep.OK)
		event(r)
		if !r.client.hasEnded {
			t.Errorf("%s: the session goes on", name)
		}
	}
}

func TestSubscriberGoesBackOnlyWithinThePause(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		stall, delay     time.Duration
		pauses, isClosed bool
	}{
		{0, keep.OldPause / 2, true, false}, {0, keep.OldPause, true, true}, {0, 0, false, true},
		{keep.OldPause, 0, true, true},
	} {
		r := liveRig(t, progressFrame(keep.Listens))
		r.watcher.recentStallsEnd -= time.Second // The rig begins with an hour without pings, which is then long over.
		r.watcher.pingedAt -= c.stall
		r.EndTurn()
		r.answer(frame(keep.KindState, "SUBSCRIBE a\r\nKEEPSESSION '{\"history\":\"h\"}'\r\n") + progressFrame(keep.Moved))
		r.lacksLinks = true
		r.adapts = true
		r.OldServerPauses = c.pauses
		r.Reroute(nil)
		r.EndTurn()
		r.pass(c.delay)
		r.connectOwn()
		r.answerOwn(subscribed)
		if r.client.hasEnded != c.isClosed || len(r.client.out) > 0 {
			t.Errorf("%+v: closed is %v, and the client gets %q", c, r.client.hasEnded, r.client.out)
		}
	}
}

func TestUnansweredWritesToAnOldServerAreNotKept(t *testing.T) {
	t.Parallel()
	r := oldRig(t, "PING\r\n", "+PONG\r\n")
	const writes, rest = 1000, "BLPOP l 0\r\nINCR m\r\n"
	r.request(strings.Repeat("INCR n\r\n", writes))
	r.request(rest[:4])
	r.request(rest[4:])
	if kept := r.session.requests.Retained(); kept != len(rest) {
		t.Errorf("the session keeps %d bytes, want %d", kept, len(rest))
	}
	r.Hold(true)
	r.answerOwn(strings.Repeat(":1\r\n", writes) + "-UNBLOCKED force unblock\r\n")
	r.client.out = nil
	r.cutOver()
	r.expectResume("adapted", rest)
}

func TestSessionIsAnonymousUntilItLogsInOrLeaves(t *testing.T) {
	t.Parallel()
	for _, logsIn := range []bool{false, true} {
		r := oldRig(t, "DBSIZE\r\n", ":0\r\n")
		before := r.metrics[Anonymous]
		if logsIn {
			r.request("AUTH default p\r\n")
			r.answerOwn(keep.OK)
		} else {
			r.closeOwn()
		}
		if after := r.metrics[Anonymous]; before != 1 || after != 0 {
			t.Errorf("the count goes from %d to %d", before, after)
		}
	}
}

func TestProtectedSessionAwaitsItsHandOverToAnOldServer(t *testing.T) {
	t.Parallel()
	for _, isGoBack := range []bool{false, true} {
		r := liveRig(t, recoveryPoint(1, 0))
		r.request("GET large\r\n")
		r.OldServerPauses = isGoBack
		r.Reroute(nil)
		r.EndTurn()
		r.pass(5 * protectedHandOverWaitMax)
		if waits := r.session.phase == live; waits != isGoBack {
			t.Errorf("in a go-back: %t; it waits: %t", isGoBack, waits)
		}
	}
}
