package aof_test

import (
	"testing"
	"time"

	"valkey/internal/vfs"
	"valkey/server/aof"
)

// Each server writes at second 0, changes its role at second 20, and writes again at second 30.
func TestSilenceAroundAChangeOfRole(t *testing.T) {
	const began, forcedAt10, forcedAt90 = 1_700_000_000, "1700000010000.b.0", "1700000090000.b.0"
	primary := aof.Position{ID: place(0).ID, Offset: 50, Set: "5.a.2;members"}
	replica := primary
	replica.Source.Heard = began
	follower := func(claim, parted string) aof.Position {
		return aof.Position{
			ID: primary.ID, Set: claim, Ancestry: claim + ";" + parted + ";" + claim + "@99",
			Source: aof.Source{Heard: began + 20},
		}
	}
	for name, tt := range map[string]struct {
		before, after aof.Position
		warnsFrom     int64
	}{
		"a stale replica is promoted":    {replica, primary, 1},
		"FORCE replaces the primary":     {primary, follower(forcedAt10, "5.a.1@40"), 10},
		"another primary led in between": {primary, follower(forcedAt10, "5.a.3@60"), 1},
		"the primary has lost writes":    {primary, follower(forcedAt10, "5.a.2@60"), 1},
		"the sentinel's clock is ahead":  {primary, follower(forcedAt90, "5.a.1@40"), 1},
		"a replica misses the FORCE":     {replica, follower(forcedAt10, "5.a.1@40"), 1},
	} {
		r := newRig(t, vfs.NewMem(), aof.Never)
		r.log.SetTimestamps(true)
		r.mustStart()
		r.log.Append(0, number(1))
		r.log.Mark(tt.before)
		r.pass(20 * time.Second)
		if tt.after.Source.Heard != 0 { // A new replica receives what it has missed.
			r.log.Append(0, number(2))
		}
		r.log.Mark(tt.after)
		r.pass(10 * time.Second)
		r.log.Append(0, number(3))
		r.log.Mark(primary)
		if err := r.log.Close(); err != nil {
			t.Fatal(err)
		}
		archive := openArchive(t, r.fs, folder)
		for second := range int64(30) {
			if second > 20 && tt.after.Source.Heard != 0 {
				break
			}
			p, _, err := archive.At(began + second)
			if want := tt.warnsFrom <= second && second < 20; err != nil || (p.SilentSince != 0) != want {
				t.Errorf("%s: at second %d, silent since %d (%v)", name, second, p.SilentSince, err)
			}
		}
	}
}
