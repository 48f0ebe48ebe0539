package sim

import (
	"errors"
	"slices"
	"strings"
	"time"

	"valkey/protocol/syncset"
	"valkey/quorum/core"
	"valkey/sentinel/ledger"
	"valkey/sentinel/monitor"
)

// The steps of a simulated operator who looks after a strict fleet. Each is something that the manual or CKQUORUM
// advises in some situation. They are drawn like faults, in any situation, and most of them last until another step
// undoes them. Machine i hosts server i and sentinel i, where those exist.

// operatorFaults names the operator's steps, which happen only in operated fleets.
var operatorFaults = []string{
	"machines-fail", "machine-started", "advice-followed", "sync-lowered", "sync-raised", "forced", "all-reset",
	"backup-restored", "file-edited", "file-truncated", "disk-replaced", "disk-cramped", "maintenance",
	"server-restarted", "fleet-stopped",
}

// isStep reports whether the named fault is one of the operator's steps.
func isStep(name string) bool { return slices.Contains(operatorFaults, name) }

// everyOperator is the number of entries at the start of operatorFaults that can happen in every fleet with an
// operator. Each fleet leaves out half of the remaining entries, so that any given sequence of a few steps is more
// likely in some fleets.
const everyOperator = 3

// operate injects a further series of steps and faults. The pauses are longer than between ordinary faults, as an
// operator is slow, but sometimes two things happen at once.
func (f *Fleet) operate() {
	for range 4 + f.Rand.IntN(10) {
		f.Break(false)
		if f.Chance(4) {
			f.Run(time.Microsecond) // Two steps almost at once: a real sentinel never reads two commands in the same nanosecond.
		} else {
			f.Run(f.Between(time.Second, 15*time.Second))
		}
	}
}

// machines returns the number of machines in the fleet.
func (f *Fleet) machines() int { return max(len(f.Servers), len(f.Nodes)) }

// failMachines cuts the power of some machines or all. They stay off.
func (f *Fleet) failMachines(target) {
	for _, i := range f.Rand.Perm(f.machines())[:1+f.Rand.IntN(f.machines())] {
		f.Logf("machine %d loses power", i+1)
		if i < len(f.Servers) {
			f.Servers[i].losePower()
		}
		if i < len(f.Nodes) {
			f.Nodes[i].kill()
		}
	}
}

// boot starts what is not running on a machine.
func (f *Fleet) boot(i int) {
	if i < len(f.Servers) && !f.Servers[i].up {
		s := f.Servers[i]
		f.Logf("%s is started, %s", s.addr(), s.disk.finds)
		s.start(withAll)
	}
	if i < len(f.Nodes) {
		f.revive(f.Nodes[i])
	}
}

// startMachines starts two in three of the machines that are off, within some seconds.
func (f *Fleet) startMachines(t target) {
	for i := range f.machines() {
		if !f.Chance(3) {
			f.After(f.Between(0, t.away/4), func() { f.boot(i) })
		}
	}
}

// setMinSync runs CONFIG SET min-sync-replicas on s if it is responsive, followed by CONFIG REWRITE if rewrite is set.
func (f *Fleet) setMinSync(s *server, n int, rewrite bool) {
	if !s.up || s.frozen {
		return
	}
	f.Logf("%s gets min-sync-replicas %d, rewritten: %t", s.addr(), n, rewrite)
	s.setMinSync(n)
	if rewrite {
		s.disk.minSync = n
	}
}

// lowerSync lowers min-sync-replicas, mostly to 0, on all servers that run or on one. The primary comes first.
func (f *Fleet) lowerSync(t target) {
	to, rewrite, one := 0, !f.Chance(3), f.Chance(5)
	if f.Chance(3) {
		to = f.Shape.MinSync - 1
	}
	for _, primary := range []bool{true, false} {
		for _, s := range f.Servers {
			if (s.primary == "") == primary && (!one || s == t.s) {
				f.setMinSync(s, to, rewrite)
			}
		}
	}
}

// raiseSync restores the fleet's min-sync-replicas on the running servers: first on the replicas, and later on the
// primary.
func (f *Fleet) raiseSync(t target) {
	rewrite := !f.Chance(3)
	for _, s := range f.Servers {
		if s.primary != "" {
			f.setMinSync(s, f.Shape.MinSync, rewrite)
		} else {
			f.inStorm(t.away/2, func() { f.setMinSync(s, f.Shape.MinSync, rewrite) })
		}
	}
}

// consulted returns a random running sentinel that monitors the primary, or nil.
func (f *Fleet) consulted() *node {
	for _, i := range f.Rand.Perm(len(f.Nodes)) {
		if n := f.Nodes[i]; n.Alive() && n.filed(name(0)) != nil {
			return n
		}
	}
	return nil
}

// forceAny sends FAILOVER FORCE to a random sentinel, sometimes with a target.
func (f *Fleet) forceAny(t target) {
	var to ledger.Addr
	if f.Chance(3) {
		to = hostPort(t.s.addr())
	}
	if n := f.consulted(); n != nil {
		n.force(to)
	}
}

// These delays mirror the real sentinel, which forms a new group when FAILOVER FORCE fails only for lack of a majority.
// It waits forcePatience before it forms the group, and then retries the FORCE for up to forceSettle.
const (
	forcePatience = 2 * time.Second
	forceSettle   = 3 * time.Second
)

// force runs FAILOVER FORCE as the real sentinel's command handler does. to is the target, or zero for none.
func (n *node) force(to ledger.Addr) {
	f, process := n.fleet, n.mon
	wish := func(req uint64) monitor.Event {
		return monitor.StartFailover{Req: req, Name: name(0), Force: true, Target: to}
	}
	f.Logf("%s is asked to fail over by force, to %q", n.addr(), to.Host)
	req := n.ask(wish)
	f.After(forcePatience, func() {
		if !n.Alive() || n.mon != process || !errors.Is(n.answers[req].Err, monitor.ErrNoQuorum) {
			return
		}
		// The manual forbids FORCE on a sentinel that has not been in a group yet, since two groups would remain.
		if st := n.status(); !st.InContact && !st.Removed && st.Formed {
			f.Logf("%s forms a new group for that", n.addr())
			f.check.forcing, f.check.regrouped = n, true
			n.Ask(func(token any) core.Input { return core.Force{Token: token} }, func(core.Answer) {})
		}
		f.After(f.Between(time.Second, forceSettle), func() {
			if n.mon == process {
				n.ask(wish)
			}
		})
	})
}

// resetAll sends SENTINEL RESET to one sentinel after the other.
func (f *Fleet) resetAll(t target) {
	for i, n := range f.Nodes {
		f.inStorm(time.Duration(i)*t.away/4, func() { f.forgetAll(target{n: n}) })
	}
}

// restoreBackup simulates the restore task, if the primary is serving.
func (f *Fleet) restoreBackup(t target) {
	if s := f.primaryOf(t); s != nil && s.up && !s.frozen && s.primary == "" && s.admits() {
		f.Logf("%s loads a backup", s.addr())
		s.loadBackup()
	}
}

// onFiles applies change to the target server's files. A running server is shut down first, and restarted afterwards.
func (f *Fleet) onFiles(t target, change func(s *server)) {
	s := t.s
	if !s.up {
		change(s)
		return
	}
	s.shutDown(func() {
		if !s.up {
			change(s)
			f.After(t.away/4, func() { f.boot(slices.Index(f.Servers, s)) })
		}
	})
}

// editFile simulates an edited value or a flipped bit in an append-only file, which then fails its checksums.
func (f *Fleet) editFile(t target) {
	f.onFiles(t, func(s *server) {
		if s.logs && s.disk.finds == withAll {
			f.Logf("the file of %s is edited", s.addr())
			s.disk.finds = withDamage
		}
	})
}

// truncateFile cuts the last seconds off an append-only file, as valkey-check-aof does. Its checksums still hold.
func (f *Fleet) truncateFile(t target) {
	earlier := t.s.copyFolder()
	f.inStorm(t.away/4, func() {
		f.onFiles(t, func(s *server) {
			if earlier != nil && s.logs && s.disk.finds == withAll && s.strict.file.last.has(earlier.file.last) {
				f.Logf("the file of %s is cut back to %s", s.addr(), earlier.file.last.place().Position())
				s.folder, s.disk.finds = earlier, withFolder
			}
		})
	})
}

// replaceDisk gives a server an empty disk, and the fleet's usual configuration.
func (f *Fleet) replaceDisk(t target) {
	f.onFiles(t, func(s *server) {
		f.Logf("%s gets a new disk", s.addr())
		s.disk = disk{minSync: f.Shape.MinSync, finds: withNone}
	})
}

// crampDisk leaves a server's disk with space for only one copy of the data.
func (f *Fleet) crampDisk(t target) {
	f.Logf("the disk of %s has room for one copy", t.s.addr())
	t.s.disk.cramped = true
}

// stopForMaintenance shuts a server down cleanly. It stays off.
func (f *Fleet) stopForMaintenance(t target) { t.s.shutDown(func() {}) }

// restartServer shuts a server down cleanly, and starts it again.
func (f *Fleet) restartServer(t target) { f.onFiles(t, func(*server) {}) }

// stopFleet shuts all servers and sentinels down cleanly, in random order. Later most machines are started.
func (f *Fleet) stopFleet(t target) {
	within := f.Between(0, 2*syncset.Lease)
	for _, s := range f.Servers {
		f.inStorm(f.Between(0, within), func() { s.shutDown(func() {}) })
	}
	for _, n := range f.Nodes {
		f.inStorm(f.Between(0, within), n.kill)
	}
	f.After(within+syncset.Lease, func() { f.startMachines(t) })
}

// named returns the servers whose addresses appear in text.
func (f *Fleet) named(text string) []*server {
	return slices.DeleteFunc(slices.Clone(f.Servers), func(s *server) bool { return !strings.Contains(text, s.addr()) })
}
