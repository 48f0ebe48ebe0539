package sim

import (
	"slices"
	"testing"
	"time"
)

// TestKeptSessions runs a few fleets with kept sessions through all faults. TestSeeds with -kept runs any number.
func TestKeptSessions(t *testing.T) {
	replies := 0
	for seed := range uint64(3) {
		f := begin(t, shapeWith(seed+1, true))
		if err := f.live(); err != nil {
			t.Fatalf("%s\nseed %d, %+v: %v", f.Story(), f.Shape.Seed, f.Shape, err)
		}
		replies += f.kept.seen[replyChecked]
	}
	if replies == 0 {
		t.Fatal("no client has got a reply: the simulation is blind")
	}
}

// deposePrimary gets the primary replaced in one of the ways that must close no session, and waits for its successor.
func (f *Fleet) deposePrimary() {
	const away = 4 * time.Second // After this time the old primary returns as a replica.
	old := f.primary()
	switch f.Rand.IntN(5) {
	case 0:
		f.killServer(old, away, withAll)
	case 1:
		f.freeze(old, away)
	case 2:
		f.isolate(old.addr(), away)
	case 3:
		f.strand(old, away)
	case 4:
		f.orderFailover(target{n: f.Nodes[0]})
	}
	f.Until(away, func() bool { return f.primary() != old })
}

// TestFailoversAreOnlyPauses checks that failovers close no session that a front port keeps, except under the exemption
// two-crashes. Some front ports are cut off for as long as one primary lasts, and every kind of session recovery has to
// occur.
func TestFailoversAreOnlyPauses(t *testing.T) {
	f := begin(t, Shape{
		Seed: *first, Sentinels: 3, Primaries: 1, Replicas: 3, Quorum: 2, DownAfter: 300 * time.Millisecond,
		Timeout: time.Second, MinSync: 1, Kept: true,
	})
	k := f.kept
	k.mixed, k.haste = false, 1
	k.unlimited = true
	clear(k.hosts)
	f.Run(15 * time.Second)
	missing := []sessionEvent{
		recoveredUnrun, recoveredPartly, recoveredWholly, recoveredBlocked, recoveredPopped, recoveredInPlace,
		recoveredLater, recoveredAgain, sessionHandedOver, sessionGivenUp,
	}
	for round := 0; round < 30 || round < 300 && len(missing) > 0; round++ {
		f.mustSettle(t)
		f.Run(f.Between(time.Second, 2*time.Second))
		if f.Chance(3) {
			for _, p := range k.ports {
				p.cutTill = f.Now + f.Between(0, 6*time.Second)
			}
			f.deposePrimary()
			f.Run(f.Between(0, 2*time.Second))
		}
		f.deposePrimary()
		f.Run(4 * time.Second)
		missing = slices.DeleteFunc(missing, func(e sessionEvent) bool { return k.seen[e] > 0 })
	}
	k.mustFlow()
	if f.check.failed != "" {
		t.Fatalf("%s\n%s", f.Story(), f.check.failed)
	}
	for _, e := range []exemption{noReceipts, pointLacking, lineBroken, pastLimit, receiptsExpired} {
		if f.check.exempted[e] {
			t.Errorf("a session was closed: %s", e)
		}
	}
	if len(missing) > 0 {
		t.Errorf("no session was %v", missing)
	}
	t.Log(k.seen)
}
