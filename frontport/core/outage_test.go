package core

import (
	"errors"
	"io"
	"net/netip"
	"strings"
	"testing"
	"time"

	"valkey/frontend/timers"
	"valkey/protocol/keep"
	"valkey/protocol/mux"
)

// cut lets TCP get no acknowledgement on the present link, until the pool has noticed.
func (r *rig) cut() {
	r.server.unacknowledged = outageMin
	r.pass(r.Timeouts.pingPeriod())
}

// expectEndAfter checks when the client is closed. A limit of 0 means not before TCP would give up.
func (r *rig) expectEndAfter(limit time.Duration) {
	r.t.Helper()
	began := r.Now
	for !r.client.hasEnded && r.Now-began < outageMax+time.Minute {
		r.pass(time.Second)
	}
	if took := r.Now - began; r.client.hasEnded != (limit > 0) || limit > 0 && (took-limit).Abs() > time.Second {
		r.t.Errorf("after %v the client is closed: %v; want the limit %v", took, r.client.hasEnded, limit)
	}
}

var remoteClient = netip.MustParseAddrPort("192.0.2.1:1")

func TestHowLongASessionWaits(t *testing.T) {
	const wait, option = 45 * time.Second, 7 * time.Second
	later := option + Fleet{}.Timeouts(option, true).Forgotten
	for name, c := range map[string]struct {
		flags             keep.Flags
		before, meanwhile string
		isSet, isRemote   bool
		// stalled is the limit on an unreachable link, and detached that without a server.
		stalled, detached time.Duration
	}{
		"idle":                      {flags: keep.Idle},
		"may have run":              {flags: keep.Idle, before: "a", stalled: outageMax, detached: outageMax},
		"blocked":                   {flags: keep.Waits, stalled: outageMax, detached: outageMax},
		"subscriber":                {flags: keep.Listens, detached: outageMax},
		"subscriber amid a message": {stalled: outageMax, detached: outageMax},
		"subscriber that sends":     {flags: keep.Listens, meanwhile: "a", stalled: outageMax, detached: outageMax},
		"has not run":               {flags: keep.Idle, meanwhile: "a", stalled: outageMax, detached: wait},
		"cache":                     {flags: keep.Idle | keep.Caches, stalled: wait, detached: wait},
		"may have run, option set":  {flags: keep.Idle, before: "a", isSet: true, stalled: later, detached: option},
		"cache, option set":         {flags: keep.Idle | keep.Caches, isSet: true, stalled: later, detached: option},

		"remote, idle":         {flags: keep.Idle, isRemote: true},
		"remote, may have run": {flags: keep.Idle, before: "a", isRemote: true, stalled: wait, detached: wait},
		"remote, blocked":      {flags: keep.Waits, isRemote: true, stalled: wait, detached: wait},
		"remote subscriber":    {flags: keep.Listens, isRemote: true, stalled: wait, detached: wait},
	} {
		t.Run(name, func(t *testing.T) {
			try := func(fault func(*rig), limit time.Duration) {
				r := liveRig(t, progressFrame(c.flags|keep.CrashProtected))
				if c.isSet {
					r.Timeouts = Fleet{}.Timeouts(option, true)
				}
				if c.isRemote {
					r.session.address = remoteClient
				}
				r.request(c.before)
				fault(r)
				r.request(c.meanwhile)
				r.expectEndAfter(limit)
				r.expect("", c.before)
			}
			try((*rig).cut, c.stalled)
			try(func(r *rig) { r.Reroute(errors.New("no quorum")); r.pass(silentAfter) }, c.detached)
		})
	}
}

// The kernel of a frozen primary acknowledges, and so does a proxy that forwards nothing.
func TestRemoteClientLeavesASilentPrimaryThatIsNotReplaced(t *testing.T) {
	for waiters, want := range map[Waiters]time.Duration{LocalWaiters: 45 * time.Second, AllWaiters: 0} {
		r := liveRig(t, progressFrame(keep.Listens))
		r.Waiters, r.session.address = waiters, remoteClient
		r.expectEndAfter(want)
	}
}

func TestRemoteClientStaysWhileASpareIsAnswered(t *testing.T) {
	const early = 500 * time.Millisecond
	r := liveRig(t, progressFrame(keep.Waits))
	r.session.address = remoteClient
	waitEndsAt := r.Now + r.Timeouts.Wait
	r.cut()
	r.pass(waitEndsAt - early - r.Now)
	r.connect()
	r.pass(outageMin - sweepEvery)
	if r.client.hasEnded {
		t.Fatal("the client is closed although the outage has ended within its wait")
	}
	r.pass(2 * r.Timeouts.pingPeriod())
	if !r.client.hasEnded {
		t.Error("the client is held although the spare has fallen silent too")
	}
}

func TestRemoteClientThatHasSentAndClosedLingersBeyondTheWait(t *testing.T) {
	r := liveRig(t, progressFrame(keep.Idle))
	r.Timeouts.Linger, r.session.address = 2*r.Timeouts.Wait, remoteClient
	r.request("a")
	r.client.readError = io.EOF
	r.session.Serve(true)
	r.cut()
	r.expectEndAfter(r.Timeouts.Linger - outageMin)
}

func TestFrontPortsOwnStallIsNoWaitForThePrimary(t *testing.T) {
	r := liveRig(t, progressFrame(keep.Listens))
	r.session.address = remoteClient
	r.Now += 2 * r.Timeouts.Wait
	r.pass(r.Timeouts.pingPeriod())
	if r.client.hasEnded {
		t.Error("the client is closed before the primary could answer")
	}
}

func TestRemoteClientIsNotClosedForAPrimaryThatMayBeBusy(t *testing.T) {
	r := liveRig(t, progressFrame(keep.Idle))
	r.Timeouts.Wait, r.session.address = time.Second, remoteClient
	r.request("a")
	r.expectEndAfter(r.Timeouts.BusyFailover)
}

func TestRemoteClientGetsItsWholeWaitAtAPrimaryThatHasLongStoppedServing(t *testing.T) {
	r := liveRig(t, progressFrame(keep.Listens))
	r.session.address, r.Unavailable = remoteClient, time.Hour
	r.expectEndAfter(r.Timeouts.Wait)
}

func TestFailedLinkDoesNotRestartTheWaitAtAPrimaryThatDoesNotServe(t *testing.T) {
	r := liveRig(t, progressFrame(keep.Listens|keep.CrashProtected))
	r.session.address, r.Unavailable = remoteClient, time.Hour
	r.pass(r.Timeouts.Wait - 5*time.Second)
	r.link.Fail(errors.New("connection reset"))
	r.expectEndAfter(5 * time.Second)
}

func TestLateHandshakeDoesNotProlongARemoteClientsWait(t *testing.T) {
	r := liveRig(t, progressFrame(keep.Listens|keep.CrashProtected))
	r.session.address = remoteClient
	r.Reroute(errors.New("no quorum"))
	r.pass(r.Timeouts.Wait - 5*time.Second)
	r.Reroute(nil)
	r.expectEndAfter(5 * time.Second)
}

func TestWaiters(t *testing.T) {
	own, second, other := netip.MustParseAddr("10.0.0.1"), netip.MustParseAddr("10.0.0.2"), remoteClient.Addr()
	for text, want := range map[string]int{"": 3, "local": 3, "all": 4, "none": 0} {
		w, err := ParseWaiters(text)
		for i, from := range []netip.Addr{netip.IPv6Loopback(), own, second, other} {
			if err != nil || w.Include(from, own, func(a netip.Addr) bool { return a == second }) != (i < want) {
				t.Errorf("%q misjudges a client at %v: %v", text, from, err)
			}
		}
	}
}

func TestLinkThatReturnsGetsTheHeldRequestsOfThoseWhoStillWait(t *testing.T) {
	for hasLeft, want := range map[bool]string{false: "ab", true: "a"} {
		r := liveRig(t, progressFrame(keep.Idle))
		first := r.link
		r.request("a")
		r.cut()
		r.request("b")
		r.session.requests.ended = hasLeft
		r.session.Serve(false)
		r.pass(3 * time.Minute)
		r.link, r.server.unacknowledged = first, 0
		if !first.isClosed {
			r.send(mux.KindPong, 0, nil)
		}
		r.pass(sweepEvery)
		r.expect("", want)
	}
}

func TestChallengeIsAnsweredBehindTheEndOfAnAbandonedStream(t *testing.T) {
	const closed, answer = "X\x00\x00\x00\x01\x00\x00\x00\x00", "Q\x00\x00\x00\x00\x00\x00\x00\x07"
	for name, c := range map[string]struct {
		hasLeft, hasStalled bool
		waited              time.Duration
		want                string
	}{
		"the client waits":           {want: answer},
		"it has sent and closed":     {hasLeft: true, want: answer},
		"it has given up":            {hasLeft: true, waited: giveUpMin, want: closed + answer},
		"the front port has stalled": {hasLeft: true, waited: giveUpMin, hasStalled: true, want: answer},
	} {
		r := liveRig(t, progressFrame(keep.Idle))
		link := r.link
		if c.hasStalled {
			r.Now += outageMin
		}
		r.request("a")
		r.session.requests.ended, r.session.finalWait = c.hasLeft, c.waited
		r.server.in, r.server.out = []byte(answer), nil
		link.Serve(true)
		r.links.flush()
		if string(r.server.out) != c.want {
			t.Errorf("%s: the server gets %q", name, r.server.out)
		}
	}
}

func TestNewClientIsTurnedAwayInTimeDuringAnOutage(t *testing.T) {
	r := liveRig(t, recoveryPoint(1, 0))
	var client socket
	r.Admit(&client, netip.AddrPort{}, Entry{}, 0)
	r.cut()
	r.pass(r.Timeouts.Wait + time.Second)
	if !strings.HasPrefix(string(client.out), "MASTERDOWN") || r.client.hasEnded {
		t.Errorf("the new client gets %q, and the old one is closed: %v", client.out, r.client.hasEnded)
	}
}

func TestIdleSessionOfAnUnreachablePrimaryFollowsAFailover(t *testing.T) {
	r := liveRig(t, progressFrame(keep.Idle))
	r.Timeouts.HandOverWait = 0
	r.cut()
	r.request("a")
	r.pass(r.Timeouts.Forgotten + outageMin)
	r.Reroute(nil)
	if r.session.phase != greeting {
		t.Errorf("the phase is %d", r.session.phase)
	}
}

func TestShortOutageDoesNotCostASessionItsHandOver(t *testing.T) {
	r := liveRig(t, progressFrame(keep.Idle))
	r.Timeouts = Fleet{Settings: timers.Settings{DownAfter: 5 * time.Second}}.Timeouts(5*time.Second, false)
	r.request("a")
	r.cut()
	r.Reroute(nil)
	r.pass(handOverWaitMax - 2*sweepEvery)
	if r.session.phase != live {
		t.Fatalf("the phase is %d before the wait for the hand-over has ended", r.session.phase)
	}
	r.pass(4 * sweepEvery)
	if r.session.phase == live {
		t.Error("the wait for the hand-over does not end")
	}
}

func TestHandOverAfterAnOutageBeginsANewWait(t *testing.T) {
	r := liveRig(t, progressFrame(keep.Idle))
	first := r.link
	r.cut()
	r.pass(2 * r.Timeouts.Wait)
	r.link, r.noPrimary = first, io.EOF
	r.answer(progressFrame(keep.Moved))
	r.expectEndAfter(r.Timeouts.Wait)
}

func TestSessionThatCannotMigrateWaitsForTCPToRepeat(t *testing.T) {
	const outage, step = 30 * time.Second, 100 * time.Millisecond
	for _, level := range []keep.LinkLevel{keep.Plain, keep.Pings} {
		r := newRig(t)
		r.level = level
		r.accept(progressFrame(keep.Idle)).request("a")
		r.cut()
		r.pass(outage)
		waited := time.Duration(0)
		for ; !r.client.hasEnded && waited < 3*outage; waited += step {
			if r.link.socket == nil {
				r.connect()
			}
			if level == keep.Pings {
				r.send(mux.KindPong, 0, nil)
			}
			r.pass(step)
		}
		if waited < outage || waited > outage*3/2 {
			t.Errorf("level %d: the link is given up %v after the spare's first answer", level, waited)
		}
	}
}

func TestQuietServerWithoutPingsIsLeftAlone(t *testing.T) {
	r := newRig(t)
	r.level = keep.Plain
	r.accept(progressFrame(keep.Idle)).pass(time.Minute)
	if r.server.hasEnded || len(r.server.out) > 0 || r.metrics[SilentLinks] > 0 {
		t.Error("it is pinged or given up")
	}
}

func TestRefusedDialsDoNotGrowWithTheClients(t *testing.T) {
	r := newRig(t)
	for range 1000 {
		r.link.Fail(errors.New("connection refused"))
		r.Admit(new(socket), netip.AddrPort{}, Entry{}, 0)
		r.pass(time.Millisecond)
	}
	if most := int(time.Second/DialPause) + 1; r.dials > most || r.dials < most/2 {
		t.Errorf("%d dials in a second", r.dials)
	}
}

func TestClientThatHasSentAndClosedOutlastsItsLink(t *testing.T) {
	const end, linger = "E\x00\x00\x00\x01", time.Minute
	for name, c := range map[string]struct {
		waited, oldestWait, silence, option time.Duration
		isServed                            bool
	}{
		"a short outage":                     {silence: linger / 2, isServed: true},
		"a long one":                         {silence: linger},
		"it has given up":                    {silence: outageMin / 2, waited: giveUpMin},
		"shared, and a few packets are lost": {silence: outageMin / 2, oldestWait: giveUpMin, isServed: true},
		"shared, in an outage":               {silence: outageMin, oldestWait: giveUpMin},
		"a long option": {
			silence: linger, waited: giveUpMin, oldestWait: giveUpMin, option: 2 * linger, isServed: true,
		},
		"a short option": {silence: outageMin / 2, option: time.Millisecond},
	} {
		r := liveRig(t, progressFrame(keep.Idle))
		r.Timeouts.Linger = linger
		r.Timeouts.SetLinger(c.option)
		first := r.link
		r.request("a")
		r.session.requests.ended = true
		r.session.finalWait = c.waited
		r.session.oldestWait = c.oldestWait
		r.session.Serve(false)
		r.links.flush()
		r.Now += c.silence
		next := r.links.dial(Dial{})
		next.level = keep.Migration
		first.replace(next)
		if r.client.hasEnded == c.isServed {
			t.Fatalf("%s: the client is closed: %v", name, r.client.hasEnded)
		}
		if c.isServed {
			r.connect()
			r.send(mux.KindResume, 1, []byte("\x00\x00\x00\x00\x00\x01\x00\x00"))
			if out := string(r.server.out); !strings.Contains(out, "aK") || !strings.Contains(out, end) {
				t.Errorf("%s: the server gets %q", name, out)
			}
		}
	}
}

func TestNewClientThatHasSentAndClosedOutlastsAShortOutage(t *testing.T) {
	for name, c := range map[string]struct {
		linger, waited time.Duration
		isServed       bool
	}{
		"a short outage":  {linger: time.Minute, isServed: true},
		"a long one":      {linger: outageMin},
		"it has given up": {linger: time.Minute, waited: giveUpMin},
	} {
		r := liveRig(t, progressFrame(keep.Idle))
		r.Timeouts.Linger = c.linger
		r.cut()
		client := socket{in: []byte("a")}
		s := r.Admit(&client, netip.AddrPort{}, Entry{}, 0)
		s.Serve(true)
		r.pass(c.waited)
		client.readError = io.EOF
		s.Serve(true)
		r.pass(outageMin)
		if carrier, isStream := s.carrier.(*stream); isStream && carrier.link.socket == nil {
			carrier.link.Fail(errors.New("i/o timeout"))
		}
		s.search.arrive(nil)
		if isServed := s.phase == live; isServed != c.isServed {
			t.Errorf("%s: the session is served: %v", name, isServed)
		}
	}
}

func TestQuitDoesNotHideThatAClientHasGivenUp(t *testing.T) {
	for last, want := range map[string]bool{"quit": true, "PING": false} {
		r := liveRig(t, progressFrame(keep.Idle))
		r.request("a")
		r.Now += giveUpMin
		r.request("*1\r\n$4\r\n" + last + "\r\n")
		r.client.hasHungUp = true
		if r.session.hasGivenUp() != want {
			t.Errorf("after %s, the client has given up: %v", last, !want)
		}
	}
}

func TestLaterRequestsDoNotHideThatAClientHasGivenUp(t *testing.T) {
	for earlier, want := range map[string]bool{"a": true, "": false} {
		r := liveRig(t, progressFrame(keep.Idle))
		r.Timeouts.Linger = time.Minute
		r.request(earlier)
		r.cut()
		r.pass(outageMin)
		r.request("b")
		r.client.readError = io.EOF
		r.session.Serve(true)
		if r.client.hasEnded != want {
			t.Errorf("after the earlier request %q, the session is dropped: %v", earlier, !want)
		}
	}
}

// The server's packets still arrive then, and keep the kernel from counting a silence.
func TestLargeAbandonedRequestIsDroppedWithoutARoute(t *testing.T) {
	for _, cannotSend := range []bool{true, false} {
		r := liveRig(t, progressFrame(keep.Idle|keep.LoggedIn))
		r.server.cannotSend = cannotSend
		r.request(strings.Repeat("a", ReadMax))
		r.request("b")
		r.client.hasHungUp = true
		r.pass(outageMin + r.Timeouts.pingPeriod())
		if r.client.hasEnded != cannotSend {
			t.Errorf("packets cannot leave: %v, but the session is dropped: %v", cannotSend, r.client.hasEnded)
		}
	}
}

func TestRequestThatHasLainUnreadIsNoEarlierOne(t *testing.T) {
	r := liveRig(t, progressFrame(keep.Idle|keep.LoggedIn))
	r.Timeouts.Linger = time.Minute
	for !r.session.paused {
		r.request(strings.Repeat("a", ReadMax))
	}
	r.client.hasHungUp = true
	r.cut()
	r.pass(outageMin)
	r.request("its rest")
	r.client.readError = io.EOF
	r.session.Serve(true)
	if r.client.hasEnded {
		t.Error("a client that has sent and closed is dropped before the linger time")
	}
}

func TestBulkLoadIsSlowedDownForAsLongAsItWouldLinger(t *testing.T) {
	for linger, isPaused := range map[time.Duration]bool{time.Minute: true, outageMin: false} {
		r := liveRig(t, progressFrame(keep.Idle|keep.LoggedIn))
		r.Timeouts.Linger = linger
		r.cut()
		for range DetachedAheadMax / ReadMax / 2 {
			r.request(strings.Repeat("b", ReadMax))
		}
		if r.session.paused != isPaused {
			t.Errorf("with a limit of %v, the client is slowed down: %v", linger, !isPaused)
		}
	}
}

// A client that closes with a reply unread resets its connection.
func TestResetEndsTheInputLikeAnyClose(t *testing.T) {
	const ended, closed = "E\x00\x00\x00\x01", "X\x00\x00\x00\x01"
	for waited, want := range map[time.Duration]string{0: ended, giveUpMin: closed} {
		r := liveRig(t, progressFrame(keep.Idle))
		r.request("a")
		r.Now += waited
		r.client.readError, r.server.out = errors.New("connection reset"), nil
		r.session.Serve(true)
		r.links.flush()
		if out := string(r.server.out); !strings.Contains(out, want) || r.client.hasEnded != (want == closed) {
			t.Errorf("after a wait of %v, the server gets %q", waited, out)
		}
	}
}

func TestTimeUnderBackpressureIsNoWaitForAReply(t *testing.T) {
	r := liveRig(t, progressFrame(keep.Idle))
	r.request("a")
	r.session.paused = true
	r.Now += giveUpMin
	r.client.hasHungUp = true
	r.session.Serve(false)
	if r.session.hasGivenUp() {
		t.Error("a client counts as having given up, although its end was only not read")
	}
}

func TestFailedDialCostsNoMigratingSession(t *testing.T) {
	r := liveRig(t, progressFrame(keep.Idle))
	r.request("a")
	first := r.link
	next := r.links.dial(Dial{})
	next.level = keep.Migration
	first.replace(next)
	next.Fail(errors.New("i/o timeout"))
	r.pass(r.Timeouts.Link)
	r.connect()
	r.pass(sweepEvery)
	if first.isClosed {
		t.Fatal("the first link is closed while the server has the stream there")
	}
	r.send(mux.KindResume, 1, []byte("\x00\x00\x00\x00\x00\x01\x00\x00"))
	if r.client.hasEnded || !first.isClosed || !strings.Contains(string(r.server.out), keep.Command) {
		t.Errorf("the server, which has nothing of the stream, gets %q", r.server.out)
	}
}

func TestShorterStallIsRememberedAsALongerOneIsForgotten(t *testing.T) {
	r := liveRig(t, progressFrame(keep.Idle))
	freeze := func(d time.Duration) {
		r.Now += d
		r.EndTurn()
	}
	freeze(3 * time.Second)
	r.pass(stallMemory - time.Second)
	freeze(2 * time.Second)
	if r.watcher.stall < 2*time.Second {
		t.Errorf("it remembers a stall of %v", r.watcher.stall)
	}
}

func TestClientThatResetsLingersBeyondTheWait(t *testing.T) {
	r := liveRig(t, progressFrame(keep.Idle))
	r.Timeouts.SetLinger(3 * r.Timeouts.Wait)
	r.request("a")
	r.client.hasFailed = true
	r.session.Serve(false)
	r.pass(2 * r.Timeouts.Wait)
	if r.session.phase != live {
		t.Errorf("its session is in phase %d", r.session.phase)
	}
}
