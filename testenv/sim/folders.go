package sim

import (
	"slices"
	"time"

	"valkey/protocol/syncset"
)

// Faults that copy, restore or replace the data folders of a strict fleet's servers.

// folder is a copy of a server's files.
type folder struct {
	file snapshot
	// dataID is the id by which the server shows that it has kept its data across a restart. It is empty unless the server
	// has an append-only file that is always fsynced.
	dataID string
}

// copyFolder returns a copy of the server's files, or nil if it holds no data of this fleet.
func (s *server) copyFolder() *folder {
	switch {
	case s.lent || s.last == nil:
		return nil
	case s.syncsLate && !s.strict.keepsID:
		return &folder{file: s.strict.file}
	case s.logs:
		return &folder{file: s.strict.file, dataID: s.strict.rules.Identity().Data}
	}
	return &folder{file: s.saved}
}

// restore kills s, and restarts it after away with the files in from.
func (f *Fleet) restore(s *server, from *folder, away time.Duration) {
	if from == nil || s.lent {
		return
	}
	f.Logf("%s is killed, and gets a folder at %s", s.addr(), from.file.last.place().Position())
	s.kill()
	f.After(away, func() {
		if !s.up {
			s.folder = from
			s.start(withFolder)
		}
	})
}

// inStorm runs the function do after the given delay, unless the fault phase of the run has ended by then.
func (f *Fleet) inStorm(after time.Duration, do func()) {
	f.After(after, func() {
		if f.check.promises.storm {
			do()
		}
	})
}

// seedReplicas gives replicas a copy of the primary's folder. Later one server falls behind, and is the first to return
// from a power cut.
func (f *Fleet) seedReplicas(t target) {
	p := f.primaryOf(t)
	if p == nil {
		return
	}
	from := p.copyFolder()
	for _, s := range f.Servers {
		if s != p && !f.Chance(4) {
			f.restore(s, from, f.Between(0, syncset.Lease))
		}
	}
	f.inStorm(f.Between(0, 8*time.Second), func() { f.returnStale(t, nil) })
}

// restoreDisks takes snapshots of some disks, and restores them after a later power cut.
func (f *Fleet) restoreDisks(t target) {
	snapshots := map[*server]*folder{}
	for _, s := range f.Servers {
		if f.Chance(2) {
			snapshots[s] = s.copyFolder()
		}
	}
	f.inStorm(f.Between(0, 8*time.Second), func() { f.returnStale(t, snapshots) })
}

// returnStale kills the target server, and some seconds later all others. Servers with old data (the target, and those
// restored from snapshots) return long before the others.
func (f *Fleet) returnStale(t target, snapshots map[*server]*folder) {
	const lag = 3 * syncset.Lease
	f.killServer(t.s, lag+syncset.Lease, withAll)
	f.inStorm(lag, func() {
		for _, s := range f.Servers {
			switch {
			case snapshots[s] != nil:
				f.restore(s, snapshots[s], f.Between(0, syncset.Lease))
			case s != t.s:
				f.killServer(s, 2*syncset.Lease+t.away, withAll)
			}
		}
	})
}

// beginAnew cuts one replica off, and meanwhile recreates all other servers and all sentinels from their initial
// configuration.
func (f *Fleet) beginAnew(t target) {
	first, keeper := f.Servers[0], f.Servers[1+f.Rand.IntN(len(f.Servers)-1)]
	// If the neighbour fleet's sentinels still monitor a server's address, new sentinels cannot tell which fleet that
	// server belongs to once it is empty.
	shared := slices.ContainsFunc(f.Servers, func(s *server) bool { return s.reused })
	if f.busy || !f.whole() || len(f.guests) > 0 || shared {
		return
	}
	f.Logf("all but %s begin anew", keeper.addr())
	f.isolate(keeper.addr(), 8*time.Second+t.away)
	for _, s := range f.Servers {
		if s == keeper {
			continue
		}
		s.kill()
		s.primary = first.addr()
		if s == first {
			s.primary = ""
		}
		s.start(withNone)
	}
	f.dissolve()
	clear(f.check.acts) // No sentinel is left that could know of an earlier promotion.
	for _, n := range f.Nodes {
		f.install(n)
		n.saved.Primaries[0].Addr = hostPort(first.addr())
	}
	f.check.address(name(0), hostPort(first.addr()), 0)
	for _, n := range f.Nodes {
		f.revive(n)
	}
}

// retire replaces a replica by a new one at another address. The old one never returns.
func (f *Fleet) retire(old, primary *server) {
	f.Logf("%s is retired", old.addr())
	f.check.faults["server-retired"]++
	old.kill()
	next := f.newServer(old.of, "10.88.0.1")
	next.follow(primary.addr())
	f.Servers[slices.Index(f.Servers, old)] = next
}
