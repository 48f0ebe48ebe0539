package sim

import (
	"strings"
	"testing"
	"time"

	"valkey/sentinel/ledger"
)

// startCopy starts a second fleet of the same name, whose server n has the folder of the server from[n] of f. The
// folders are copied a second apart. The checks of the copy are off, since they know nothing of its data.
func (f *Fleet) startCopy(from ...int) *Fleet {
	var folders []*folder
	for _, n := range from {
		folders = append(folders, f.Servers[n].copyFolder())
		f.Run(time.Second)
	}
	twin := newFleet(f.World, f.Net, f.Shape, 1)
	twin.check.only = fleetsApart
	for n, from := range folders {
		s := twin.Servers[n]
		s.kill()
		s.folder = from
		s.start(withFolder)
	}
	twin.begin()
	return twin
}

func TestCopyLeavesItsOriginalAlone(t *testing.T) {
	const away = 25 * time.Second
	for title, c := range map[string]struct {
		from                      []int
		sentinelsDown, needsForce bool
	}{
		"of every server":              {from: []int{0, 1, 2}},
		"of the primary":               {from: []int{0}, needsForce: true},
		"of a replica, three times":    {from: []int{1, 1, 1}, needsForce: true},
		"while the sentinels are down": {from: []int{0}, sentinelsDown: true, needsForce: true},
	} {
		t.Run(title, func(t *testing.T) {
			f, a, _, _ := trio(t)
			set := a.last.place().Last
			for _, n := range f.Nodes {
				if c.sentinelsDown {
					f.killSentinel(target{n: n, away: away})
				}
			}
			twin := f.startCopy(c.from...)
			f.Run(15 * time.Second)
			if advice, _ := twin.Nodes[0].checkQuorum(); strings.Contains(advice, "[sync-copy]") != c.needsForce {
				t.Errorf("the copy's CKQUORUM says: %s", advice)
			}
			if c.needsForce {
				twin.Nodes[0].force(ledger.Addr{})
			}
			f.Run(away)
			if now := a.last.place().Last; !now.Equal(set) || twin.Nodes[0].group() == f.Nodes[0].group() {
				t.Fatalf("the fleets have mixed: the original has the set %s", now)
			}
			for _, s := range twin.Servers {
				if x := s.last.place().Last; len(x.Members) != 3 || x.Index(s.run()) < 0 {
					t.Errorf("%s of the copy has the set %s", s.addr(), x)
				}
			}
			f.mustServe(t)
		})
	}
}

// TestNewSentinelsFindTheFleetByItsData gives new sentinels only a former primary, which no server follows.
func TestNewSentinelsFindTheFleetByItsData(t *testing.T) {
	f, a, _, _ := trio(t)
	a.kill()
	f.Run(10 * time.Second)
	successor := f.primary()
	f.dissolve()
	clear(f.check.acts)
	a.start(withAll)
	f.check.address(name(0), hostPort(a.addr()), 0)
	for _, n := range f.Nodes {
		f.install(n)
		n.saved.Primaries[0].Addr = hostPort(a.addr())
		f.revive(n)
	}
	f.Run(20 * time.Second)
	f.mustServe(t)
	if a.primary != successor.addr() {
		t.Errorf("%s\nthe former primary follows %q", f.Story(), a.primary)
	}
}
