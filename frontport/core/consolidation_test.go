package core

import (
	"net/netip"
	"testing"
	"time"

	"valkey/protocol/keep"
	"valkey/protocol/mux"
)

// path plays a server that answers pings on every link but the dead ones.
type path struct {
	*rig
	dead       map[*Link]bool
	dropsLarge bool
}

func newPath(t *testing.T) *path { return pathTo(t, keep.Challenges) }

func pathTo(t *testing.T, level keep.LinkLevel) *path {
	p := &path{rig: newRig(t), dead: map[*Link]bool{}}
	p.level = level
	p.accept(progressFrame(keep.Idle))
	p.run(settleAfter, nil)
	return p
}

// run lets d pass, but stops as soon as isDone, if that is given. It reports whether it has stopped early.
func (p *path) run(d time.Duration, isDone func() bool) bool {
	for end := p.Now + d; p.Now < end; p.pass(sweepEvery) {
		if isDone != nil && isDone() {
			return true
		}
		for _, k := range p.links.all {
			p.serve(k)
		}
	}
	return false
}

func (p *path) serve(k *Link) {
	pongs, isPadded := 1, k.watch.pads
	if k.isClosed || p.dead[k] || p.dropsLarge && !k.hasSmallPackets {
		return
	}
	if k.socket == nil {
		k.Connected(new(socket), p.level, uint64(p.dials))
	}
	if isPadded {
		pongs = mux.PaddingPongs
	}
	for range pongs {
		p.on(k).send(mux.KindPong, 0, nil)
	}
}

// on makes k the link on which the rig sends.
func (p *path) on(k *Link) *rig {
	server, ok := k.socket.(*socket)
	if !ok {
		p.t.Fatal("the link is not connected")
	}
	p.link, p.server = k, server
	return p.rig
}

func (p *path) stream() *stream {
	t, ok := p.session.carrier.(*stream)
	if !ok {
		p.t.Fatal("the session has lost its stream")
	}
	return t
}

// migratesWithin reports whether the session leaves its link in that time, and lets the server agree to that.
func (p *path) migratesWithin(d time.Duration) bool {
	t := p.stream()
	from := t.link
	if !p.run(d, func() bool { return t.link != from }) {
		return false
	}
	p.on(t.link).send(mux.KindResume, t.account.ID(), []byte("\x00\x00\x00\x00\x00\x01\x00\x00"))
	return true
}

// loseLink returns the link to which the session migrates.
func (p *path) loseLink() *Link {
	p.t.Helper()
	p.dead[p.stream().link] = true
	if !p.migratesWithin(2 * p.Timeouts.Link) {
		p.t.Fatal("the session stays on a dead link")
	}
	return p.stream().link
}

func TestDeadLinkCostsOneMigrationIfLargePacketsPass(t *testing.T) {
	p := newPath(t)
	if p.loseLink().hasSmallPackets {
		t.Error("the session has small packets")
	}
	if p.migratesWithin(time.Minute) || p.metrics[Links] != 1 {
		t.Errorf("it migrates again, or %d links are left", p.metrics[Links])
	}
}

func TestRepeatedFailureFallsBackToSmallPackets(t *testing.T) {
	p := newPath(t)
	p.loseLink()
	if !p.loseLink().hasSmallPackets {
		t.Error("a candidate is trusted again right after one has failed")
	}
}

func TestPaddingOfAnOlderServerIsNotBelievedTwiceInARow(t *testing.T) {
	for _, c := range []struct {
		level      keep.LinkLevel
		worksFor   time.Duration
		staysSmall bool
	}{
		{keep.Migration, refutedWithin / 2, true},
		{keep.Migration, refutedWithin * 2, false},
		{keep.Challenges, refutedWithin / 2, false},
	} {
		p := pathTo(t, c.level)
		p.loseLink()
		p.run(c.worksFor, nil)
		if p.loseLink().hasSmallPackets != c.staysSmall || p.migratesWithin(refutedFor-time.Second) {
			t.Errorf("%+v: the session gets the wrong packets", c)
		}
		if p.migratesWithin(10*time.Second) != c.staysSmall || p.stream().link.hasSmallPackets {
			t.Errorf("%+v: the session does not end up with full-sized packets", c)
		}
	}
}

func TestSessionsAreSpreadOverNoMoreThanMaxLinks(t *testing.T) {
	for _, most := range []int{DefaultMaxLinks, 50} {
		p := newPath(t)
		p.MaxLinks = most
		for range 100 {
			p.Admit(new(socket), netip.AddrPort{}, Entry{}, 0)
			p.answer(keep.OK + frame(keep.KindState, "state") + progressFrame(keep.Idle))
		}
		p.loseLink()
		p.loseLink()
		used := 0
		for _, k := range p.links.all {
			if len(k.streams) > 0 {
				used++
			}
		}
		if used != most {
			t.Errorf("%d links have sessions, want %d", used, most)
		}
	}
}

func TestLinksMergeUnlessAReplyToQuitMayBeOnItsWay(t *testing.T) {
	for request, merges := range map[string]bool{
		"GET k\r\n":                          true,
		"GET k\r\nquit\r\n":                  false,
		"GET k\r\n*1\r\n$4\r\nQUIT\r\n":      false,
		"SET k QUIT\r\n*1\r\n$4\r\nPING\r\n": true,
	} {
		p := newPath(t)
		p.dropsLarge = true
		if !p.loseLink().hasSmallPackets {
			t.Fatal("the session is on a link that cannot work")
		}
		p.request(request)
		p.dropsLarge = false
		if got := p.migratesWithin(10 * time.Second); got != merges {
			t.Errorf("after %q the session migrates: %v", request, got)
		}
	}
}
