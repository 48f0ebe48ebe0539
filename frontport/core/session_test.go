package core

import (
	"errors"
	"io"
	"net/netip"
	"testing"
	"time"

	"valkey/protocol/keep"
	"valkey/protocol/mux"
)

func TestRecoveryRepeatsOnlyWhatHasNotRun(t *testing.T) {
	r := liveRig(t, recoveryPoint(1, 0))
	r.request("abc")
	r.answer(frame(keep.KindData, "A") + recoveryPoint(1, 1) + frame(keep.KindData, "uncommitted"))
	r.expect("A", "abc")
	r.recoverAt(2, 1, "B")
	r.expect("AB", "c")
}

func TestOpenTransactionFollowsTheState(t *testing.T) {
	r := liveRig(t, recoveryPoint(1, 0))
	r.request("get multi exec")
	point := keep.RecoveryPoint{Replay: 6}
	r.answer(string(keep.Progress{Taken: 10, Flags: keep.CrashProtected, RecoveryPoint: point}.Append(nil)))
	r.link.Fail(io.EOF)
	r.connect()
	r.server.out = nil
	r.answer(string(keep.Outcome{}.Append(nil)))
	r.answer(keep.OK + recoveryPoint(2, 0))
	r.expect("", "statemulti "+string(endOfRecovery)+"exec")
}

func TestOnlyCrashesCountAgainstARequest(t *testing.T) {
	r := liveRig(t, recoveryPoint(1, 0))
	r.request("a")
	for _, primaryTerm := range []uint64{1, 1, 2, 2} {
		r.recoverAt(primaryTerm, 0, "")
		r.expect("", "a")
	}
	r.recoverAt(3, 0, "")
	r.expect("", "")
	if !errors.Is(r.abandoned, ErrSuspect) || !r.client.hasEnded {
		t.Errorf("after the second crash: %v", r.abandoned)
	}
}

func TestRequestsOfAClientThatHasGivenUpDoNotRun(t *testing.T) {
	r := liveRig(t, recoveryPoint(1, 0))
	r.request("a")
	r.link.Fail(io.EOF)
	r.client.hasHungUp = true
	r.connect()
	r.answer(string(keep.Outcome{}.Append(nil)))
	r.server.out = nil
	r.answer(keep.OK + recoveryPoint(2, 0))
	r.expect("", "")
}

func TestWithoutARecoveryPointOnlyAnIdleSessionMoves(t *testing.T) {
	for request, ends := range map[string]bool{"": false, "a": true} {
		r := liveRig(t, progressFrame(keep.Idle))
		r.request(request)
		r.link.Fail(io.EOF)
		if r.client.hasEnded != ends {
			t.Errorf("after the request %q: ended %v", request, r.client.hasEnded)
		}
	}
}

func TestNewClientLearnsWhyThereIsNoPrimary(t *testing.T) {
	r := newRig(t)
	r.Reroute(errors.New("no quorum"))
	r.pass(r.Timeouts.Wait - 1)
	if r.client.hasEnded {
		t.Fatal("the client is turned away early")
	}
	r.pass(sweepEvery + LingerMax + sweepEvery)
	if want := ErrNoPrimary("m", r.Timeouts.Wait, "no quorum"); string(r.client.out) != string(want) {
		t.Errorf("the client gets %q", r.client.out)
	}
	if len(r.sessions) > 0 || r.Patience() != time.Hour {
		t.Error("the empty pool still has work")
	}
}

func TestSilentFormerPrimaryIsNotAwaited(t *testing.T) {
	for silence, want := range map[time.Duration]phase{0: live, 750 * time.Millisecond: queued} {
		r := liveRig(t, progressFrame(keep.Idle))
		r.pass(silence)
		r.Reroute(nil)
		if r.session.phase != want {
			t.Errorf("after %v of silence the phase is %d", silence, r.session.phase)
		}
	}
}

func TestLinkThatNeverConnectsIsReplaced(t *testing.T) {
	r := newRig(t)
	first := r.link
	r.pass(r.Timeouts.Link)
	r.connect()
	r.pass(sweepEvery)
	r.answer(keep.OK + recoveryPoint(1, 0))
	if !first.isClosed || r.metrics[Sessions] != 1 {
		t.Errorf("the metrics are %v", r.metrics)
	}
}

func TestWaitingSessionsShareOneLimit(t *testing.T) {
	const count = 2 * readAheadMax / DetachedAheadMax
	r, piece, buffered := newRig(t), make([]byte, ReadMax), 0
	for range count {
		client := new(socket)
		s := r.Admit(client, netip.AddrPort{}, Entry{}, 0)
		s.loggedIn = true
		for !s.paused {
			client.in = piece
			s.Serve(true)
		}
		buffered += s.requests.Unread()
	}
	if buffered < readAheadMax || buffered > readAheadMax+count*(aheadMax+ReadMax) {
		t.Errorf("the sessions buffer %d MiB", buffered>>20)
	}
	if r.surplus != 0 {
		t.Errorf("requests have taken %d bytes from the limit of held replies", r.surplus)
	}
	r.Close()
	if r.readAhead != 0 {
		t.Errorf("%d bytes are still charged", r.readAhead)
	}
}

func TestForwardingAllocatesNothing(t *testing.T) {
	r := liveRig(t, recoveryPoint(1, 0))
	point := keep.Progress{Flags: keep.CrashProtected}
	var reply []byte
	ack := []byte("V\x00\x00\x00\x00\x00\x00\x00\x01")
	allocations := testing.AllocsPerRun(1000, func() {
		r.client.out, r.server.out = r.client.out[:0], r.server.out[:0]
		r.Now += r.Timeouts.pingPeriod()
		r.request("a")
		point.Taken++
		reply = point.Append(keep.AppendFrame(reply[:0], keep.KindData, []byte("A")))
		r.send(mux.KindData, 1, reply)
		r.server.in = ack
		r.link.Serve(true)
	})
	r.expect("A", "a")
	if allocations > 0 {
		t.Errorf("a request and a ping cost %v allocations", allocations)
	}
}
