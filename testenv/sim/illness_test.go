package sim

import (
	"testing"
	"time"

	"valkey/protocol/outlook"
)

// moves runs the fleet for the duration span, and counts how often another server becomes the primary.
func (f *Fleet) moves(span time.Duration) (n int) {
	last := f.primary()
	for end := f.Now + span; f.Now < end && f.check.failed == ""; f.Run(moment) {
		if now := f.primary(); now != nil && now != last {
			last = now
			n++
		}
	}
	return n
}

func TestIllPrimaryHandsOverOnlyToAServerThatIsBetterOff(t *testing.T) {
	const (
		within   = 1500 * time.Millisecond
		anyOther = -1
	)
	for seed, tt := range []struct {
		illnesses [3]outlook.Illness
		successor int
	}{
		{[3]outlook.Illness{outlook.AOFFails}, anyOther},
		{[3]outlook.Illness{outlook.SaveFails}, anyOther},
		{[3]outlook.Illness{outlook.NoMemory}, anyOther},
		{[3]outlook.Illness{outlook.NoCPU}, anyOther},
		{[3]outlook.Illness{outlook.StreamLost}, anyOther},
		{[3]outlook.Illness{outlook.AOFFails, outlook.LowMemory, outlook.LowMemory}, anyOther},
		{[3]outlook.Illness{outlook.NoMemory, outlook.LowMemory}, 2},
		{[3]outlook.Illness{outlook.NoMemory, outlook.Well, outlook.LowMemory}, 1},
		{[3]outlook.Illness{outlook.SaveFails, outlook.AOFFails}, 2},
		{[3]outlook.Illness{outlook.LowMemory}, 0},
		{[3]outlook.Illness{outlook.LowDisk}, 0},
		{[3]outlook.Illness{outlook.AOFFails, outlook.AOFFails}, 0},
		{[3]outlook.Illness{outlook.AOFFails, outlook.LowDisk, outlook.LowDisk}, 0},
		{[3]outlook.Illness{outlook.NoMemory, outlook.LowMemory, outlook.LowMemory}, 0},
		{[3]outlook.Illness{outlook.NoCPU, outlook.NoCPU, outlook.NoCPU}, 0},
	} {
		f := timed(t, uint64(seed), within, 1)
		for n, illness := range tt.illnesses {
			f.sicken(f.Servers[n], illness, 2*longFault-time.Duration(n)*100*time.Millisecond)
		}
		soon, late := f.moves(within), f.moves(3*longFault)
		isRight := tt.successor == anyOther && soon == 1 || tt.successor >= 0 && f.primary() == f.Servers[tt.successor]
		if !isRight || late > 0 || f.check.failed != "" {
			t.Errorf("%q: %d failovers in time and %d later, to %s. %s", tt.illnesses, soon, late, f.primary().addr(),
				f.check.failed)
		}
	}
}

// TestReplicasWithoutMemoryDeposeNoPrimary has replicas that acknowledge nothing, as if the primary were cut off.
func TestReplicasWithoutMemoryDeposeNoPrimary(t *testing.T) {
	f := timed(t, 1, 1500*time.Millisecond, 1)
	f.strand(f.primary(), 2*longFault)
	for _, s := range f.Servers[1:] {
		f.sicken(s, outlook.NoMemory, 2*longFault)
	}
	if moves := f.moves(2*longFault - time.Second); moves > 0 || f.check.failed != "" {
		t.Fatalf("%s\n%d failovers. %s", f.Story(), moves, f.check.failed)
	}
	f.Run(longFault)
	f.mustSettle(t)
}

func TestIllnessThatFollowsTheRoleMovesItOnce(t *testing.T) {
	f := timed(t, 1, 1500*time.Millisecond, 1)
	for n, step := range []struct {
		illness outlook.Illness
		moves   int
	}{{outlook.NoCPU, 1}, {outlook.NoCPU, 0}, {outlook.AOFFails, 1}, {outlook.AOFFails, 1}} {
		f.sicken(f.primary(), step.illness, longFault)
		if moves := f.moves(5 * longFault); moves != step.moves || f.check.failed != "" {
			t.Fatalf("illness %d, %s, causes %d failovers. %s", n, step.illness, moves, f.check.failed)
		}
	}
}

func TestServersThatRecoverTogetherKeepTheirRoles(t *testing.T) {
	const outage = 15 * time.Second
	for later, want := range map[time.Duration]int{time.Second: 0, 10 * time.Second: 1} {
		f := timed(t, 1, 1500*time.Millisecond, 1)
		f.freeze(f.Servers[1], outage)
		f.freeze(f.Servers[2], outage)
		f.Run(2 * time.Second)
		f.sicken(f.Servers[0], outlook.StreamLost, outage-2*time.Second+later)
		if moves := f.moves(2 * outage); moves != want || f.check.failed != "" {
			t.Errorf("%d failovers if the primary recovers %v later. %s", moves, later, f.check.failed)
		}
	}
}
