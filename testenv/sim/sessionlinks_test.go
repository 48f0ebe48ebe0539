package sim

import (
	"testing"
	"time"

	"valkey/frontend/timers"
	"valkey/frontport/core"
)

// linkedPort returns a calm fleet with one front port that has the given recovery time. The sentinels replace no
// primary.
func linkedPort(t *testing.T, within time.Duration) (*Fleet, *frontPort) {
	t.Helper()
	f := begin(t, Shape{
		Seed: *first, Sentinels: 3, Primaries: 1, Replicas: 2, Quorum: 2, DownAfter: 30 * time.Second,
		Timeout: time.Minute, MinSync: 1, Kept: true,
	})
	k := f.kept
	k.mixed, k.haste = false, 1
	k.unlimited, k.calm = true, true
	k.ports = k.ports[:1]
	clear(k.hosts)
	p := k.ports[0]
	p.follow(timers.Settings{DownAfter: f.Shape.DownAfter, RecoverWithin: within})
	if !f.Until(time.Minute, func() bool { return k.seen[replyChecked] > 100 }) {
		t.Fatal("the client gets no replies")
	}
	t.Cleanup(func() {
		if f.check.failed != "" || k.seen[sessionClosed] > 0 {
			t.Errorf("%d sessions were closed; %s", k.seen[sessionClosed], f.check.failed)
		}
	})
	return f, p
}

func TestDeadLinkIsReplacedInTime(t *testing.T) {
	const reconnection = 40 * moment
	for _, within := range []time.Duration{800 * time.Millisecond, 1500 * time.Millisecond} {
		f, p := linkedPort(t, within)
		for _, isIdle := range []bool{false, true} {
			for _, lost := range losses {
				f.kept.resting = isIdle
				f.Run(f.Between(5*time.Second, 6*time.Second)) // The link settles, with full-sized packets.
				old := p.flows[0]
				old.loss = lost
				isReplaced := func() bool { return old.frontHasClosed && old.serverHasClosed }
				if !f.Until(p.pool.Timeouts.Link+reconnection, isReplaced) {
					t.Fatalf("within %v, idle %v, %+v: the link is not replaced at both ends", within, isIdle, lost)
				}
			}
		}
		if got := p.metrics[core.DeadLinks]; got != int64(2*len(losses)) || p.metrics[core.Moved] > 0 {
			t.Errorf("%d links count as dead, and %d sessions have lost their server", got, p.metrics[core.Moved])
		}
	}
}

func TestLivingLinkIsKept(t *testing.T) {
	const long = 4 * time.Second
	f, p := linkedPort(t, timers.RecoverWithinMin)
	for _, c := range []struct {
		name  string
		begin func()
	}{
		{"busy primary", func() { f.occupy(f.primary(), long) }},
		{"congestion", func() { p.slowTill = f.Now + long }},
		{"stalled front port", func() { p.stalledTill = f.Now + long }},
		{"stall and congestion", func() { p.stalledTill, p.slowTill = f.Now+long, f.Now+2*long }},
	} {
		c.begin()
		isHarmed := func() bool {
			return p.metrics[core.DeadLinks]+p.metrics[core.Detached] > 0
		}
		if f.Until(3*long, isHarmed) || p.metrics[core.Links] != 1 || p.metrics[core.SilentLinks] != 0 {
			t.Fatalf("%s: the metrics are %v", c.name, p.metrics)
		}
	}
}

func TestCutOffFrontPortShowsItUntilThePrimaryAnswers(t *testing.T) {
	f, p := linkedPort(t, 1500*time.Millisecond)
	p.cutTill = f.Now + 20*time.Second
	f.Run(1500 * time.Millisecond)
	serves := func() bool { return p.metrics[core.SilentLinks] == 0 || p.metrics[core.ServingLinks] > 0 }
	if f.Until(p.cutTill-f.Now-moment, serves) {
		t.Errorf("while the port is cut off, its metrics are %v", p.metrics)
	}
	isBack := func() bool { return p.metrics[core.SilentLinks] == 0 && p.metrics[core.ServingLinks] > 0 }
	if !f.Until(5*time.Second, isBack) {
		t.Errorf("afterwards they are %v", p.metrics)
	}
}

func TestSessionsOutlastALongOutageWithTheDefaultWait(t *testing.T) {
	f, p := linkedPort(t, 1500*time.Millisecond)
	p.pool.Timeouts = core.Fleet{Settings: timers.Settings{DownAfter: time.Second}}.Timeouts(5*time.Second, false)
	p.cutTill = f.Now + 3*time.Minute
	f.Run(3 * time.Minute)
	replies := f.kept.seen[replyChecked]
	if !f.Until(time.Minute, func() bool { return f.kept.seen[replyChecked] > replies+100 }) {
		t.Error("the client does not continue")
	}
}

func TestSplitSessionsShareALinkAgain(t *testing.T) {
	f, p := linkedPort(t, 1500*time.Millisecond)
	p.clients = append(p.clients, p.accept(false), p.accept(true))
	f.Run(3 * time.Second)
	for range 2 {
		for _, w := range p.flows {
			w.loss = loss{up: true}
		}
		f.Run(time.Second)
	}
	if len(p.flows) < len(p.clients) {
		t.Fatalf("%d sessions have %d links", len(p.clients), len(p.flows))
	}
	isShared := func() bool { return len(p.flows) == 1 }
	if !f.Until(10*time.Second, isShared) || p.metrics[core.Moved] > 0 {
		t.Errorf("%d links remain, and the metrics are %v", len(p.flows), p.metrics)
	}
	// These servers link as 0.8.0 does, so their padding is not believed for ten minutes.
	isFullSized := func() bool { return isShared() && !p.flows[0].hasSmallPackets }
	if !f.Until(10*time.Minute+10*time.Second, isFullSized) || p.metrics[core.Moved] > 0 {
		t.Errorf("the packets stay small, or a session has lost its server: %v", p.metrics)
	}
}
