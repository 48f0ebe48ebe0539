package core

import (
	"io"
	"net/netip"
	"syscall"
	"testing"
	"time"

	"valkey/protocol/keep"
	"valkey/protocol/mux"
)

// admitAgain replaces the rig's session by that of a client that has waited so long.
func (r *rig) admitAgain(waited time.Duration) {
	r.session.exit.close()
	r.client = socket{}
	r.session = r.Admit(&r.client, netip.AddrPort{}, Entry{}, waited)
}

func TestNewClientThatHasLeftIsServedOnlyOnAHealthyPath(t *testing.T) {
	for name, c := range map[string]struct {
		connect  func(*rig)
		waited   time.Duration
		isServed bool
	}{
		"the first link works": {connect: (*rig).connect, isServed: true},
		"it has waited for a primary": {connect: func(r *rig) {
			r.admitAgain(time.Millisecond)
			r.connect()
		}},
		"a spare overtakes the first dial": {isServed: true, connect: func(r *rig) {
			r.pass(r.Timeouts.suspicion())
			r.connect()
			r.pass(sweepEvery)
		}},
		"a spare overtakes a dial in an outage": {connect: func(r *rig) {
			r.mover.trouble = errSilent
			r.pass(r.Timeouts.suspicion())
			r.connect()
			r.pass(sweepEvery)
		}},
		"it has given up on a dial that loses packets": {waited: giveUpMin, connect: func(r *rig) {
			r.pass(giveUpMin)
			r.server = &socket{hasRepeated: true}
			r.link.Connected(r.server, r.level, 1)
			r.EndTurn()
		}},
		"the server is slow to answer the dial": {waited: giveUpMin, isServed: true, connect: func(r *rig) {
			r.pass(giveUpMin)
			r.connect()
		}},
		"the only link is long cut off": {connect: func(r *rig) {
			r.connect()
			r.link.watch.lostAt = r.Now
			r.Timeouts.Linger = 0
			r.admitAgain(0)
		}},
		"the server has just closed the link": {isServed: true, connect: func(r *rig) {
			r.connect()
			r.link.Fail(io.EOF)
			r.pass(2 * DialPause)
			r.connect()
		}},
		"a server with a new certificate refuses several links": {isServed: true, connect: func(r *rig) {
			for range 3 {
				r.connect()
				r.send(mux.KindRefuse, r.link.lastID, nil)
				r.pass(2*DialPause + sweepEvery)
			}
			r.connect()
		}},
		"that close has met a ping": {isServed: true, connect: func(r *rig) {
			r.connect()
			r.link.Fail(syscall.ECONNRESET)
			r.pass(2 * DialPause)
			r.connect()
		}},
	} {
		t.Run(name, func(t *testing.T) {
			r := newRig(t)
			c.connect(r)
			r.request("a")
			r.Now += c.waited
			r.client.hasHungUp = true
			r.server.out = nil
			r.answer(keep.OK + frame(keep.KindState, "state") + progressFrame(keep.Idle))
			if c.isServed {
				r.expect("", "a")
			} else {
				r.expect("", "")
			}
		})
	}
}

func TestNewClientThatHasSentAndClosedOutlastsABusyPrimary(t *testing.T) {
	for name, c := range map[string]struct {
		waited, busy time.Duration
		isServed     bool
	}{
		"longer than the wait":   {busy: 20 * time.Second, isServed: true},
		"longer than a failover": {busy: 40 * time.Second},
		"it has given up":        {waited: giveUpMin, busy: 20 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			r := newRig(t)
			r.Timeouts.Wait, r.Timeouts.BusyFailover = 5*time.Second, 33*time.Second
			r.connect()
			r.admitAgain(0)
			link, server := r.link, r.server
			r.request("a")
			r.Now += c.waited
			r.client.hasHungUp, r.client.readError = true, io.EOF
			r.session.Serve(true)
			r.pass(c.busy)
			if isWaiting := r.session.phase == greeting; isWaiting != c.isServed {
				t.Fatalf("the session is in phase %d", r.session.phase)
			}
			if c.isServed {
				r.link, server.out = link, nil
				r.answer(keep.OK + frame(keep.KindState, "state") + progressFrame(keep.Idle))
				r.expect("", "a")
			}
		})
	}
}

func TestWaitForAPrimaryCountsTowardsGivingUp(t *testing.T) {
	for _, waited := range []time.Duration{0, giveUpMin} {
		r := newRig(t)
		r.admitAgain(waited)
		r.request("a")
		r.accept(progressFrame(keep.Idle))
		r.client.hasHungUp = true
		if got := r.session.hasGivenUp(); got != (waited > 0) {
			t.Errorf("after a wait of %v, the client has given up: %v", waited, got)
		}
	}
}
