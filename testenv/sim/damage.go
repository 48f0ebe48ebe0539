package sim

import (
	"bytes"
	"errors"
	"io"
	"slices"
	"strings"
	"time"

	"valkey/frontend/resp"
	"valkey/protocol/syncset"
	"valkey/sentinel/warning"
	"valkey/server/aof"
	"valkey/server/repl"
	replica "valkey/server/replica/core"
	strict "valkey/server/strict/core"
)

// Faults inside a strict fleet's servers and on their replication links.

// tearFiles simulates a power cut in the middle of an unsynced write to the append-only files.
func (f *Fleet) tearFiles(t target) {
	synced := resp.AppendCommand(nil, "SET", "key", "synced")
	unsynced := resp.AppendCommand(nil, "SET", "key", "unsynced")
	for _, s := range f.Servers {
		if !s.up || !s.logs || f.Chance(4) {
			continue
		}
		written := f.Rand.IntN(len(unsynced))
		s.logEnd = append(bytes.Clone(synced), unsynced[:written]...)
		if !f.Chance(3) { // The file has grown to its new length, but the missing data reads as zeros.
			s.logEnd = append(s.logEnd, make([]byte, len(unsynced)-written)...)
		}
		f.killServer(s, f.Between(0, t.away/4), withAll)
	}
}

// loadsLog runs the real AOF reader over s.logEnd, and reports whether the server can start. A torn end is cut off; any
// other error prevents the start and fails the run.
func (s *server) loadsLog() bool {
	in, err := aof.NewPartReader(bytes.NewReader(s.logEnd), 0, int64(len(s.logEnd)))
	var b aof.Batch
	for err == nil {
		err = in.Next(&b)
	}
	if !errors.Is(err, io.EOF) && !errors.Is(err, aof.ErrTruncated) {
		s.check.fail(writesResume, "%s does not start after a power cut: %v", s.addr(), err)
		return false
	}
	return true
}

// failCommand makes a replicated command fail on one replica, or on all.
func (f *Fleet) failCommand(t target) {
	all := f.Chance(2)
	for _, s := range f.Servers {
		if (all || s == t.s) && s.up && !s.frozen && s.linkUp && !s.lent {
			f.Logf("a command fails on %s", s.addr())
			s.halt()
		}
	}
}

// halt stops a replica before a command that it cannot run. It keeps its data and position, and asks for a full sync.
func (s *server) halt() { s.leave(replica.Lost{Followed: true, Corrupt: true}) }

// damageFile simulates a power cut after which one server finds that its append-only file fails its checksums.
func (f *Fleet) damageFile(t target) {
	for _, s := range f.Servers {
		how := withAll
		if s == t.s {
			how = withDamage
		}
		if s.up && s.logs && !s.lent {
			f.killServer(s, f.Between(0, t.away/4), how)
		}
	}
}

// acceptDamage makes the operator use FAILOVER FORCE if CKQUORUM reports damaged data. CKQUORUM may report that only if
// no good copy is left. A copy that has missed the group's last in-sync set is not good, as it may lack writes that a
// damaged file has. Neither is one that has crashed under appendfsync everysec, or that has only followed a server
// which served alone, and so did not wait for it.
func (f *Fleet) acceptDamage() {
	n := f.leader()
	if f.Shape.MinSync == 0 || n == nil || f.Now-f.tidied < forkNoticed {
		return
	}
	if u, _ := n.mon.Usable(name(0)); !strings.Contains(u.Why, warning.SyncDamaged.Code) {
		return
	}
	last := n.book.Primary(name(0)).Sync.Set
	good := func(s *server) bool {
		mayLackTail := s.syncsLate && s.forgotAt >= f.check.promises.writtenAt
		if mayLackTail || last.IsOfOne() && last.Primary().Address != s.addr() {
			return false
		}
		return s.last != nil && n.watches(name(0), s.addr()) && !last.Number.Above(s.last.set.Number)
	}
	f.check.failUnless(writesResume, damageAccepted.when(!slices.ContainsFunc(f.Servers, good)),
		"a damaged file stops the fleet")
	f.unforked = f.Now // CKQUORUM has named the servers' different data.
	n.forceFailover()
}

// void simulates a load that fails halfway, which leaves the replica with no data and with new ids.
func (s *server) void() {
	s.halt()
	s.dropReplicas()
	s.history.Renew()
	s.data, s.changes = data{origin: hex(s.w)}, s.changes+1
	s.changedAt, s.sizes = s.w.Now, [2]uint64{}
	s.forgotAt = s.w.Now
	s.strict.rules.Rename(strict.Identity{Run: hex(s.w), Data: hex(s.w)})
	s.check.promises.restarted(s, false)
	s.check.f.kept.replaced(s)
	s.fsync()
}

// failLoad makes a load fail on the target server, if it is a connected replica.
func (f *Fleet) failLoad(t target) {
	if s := t.s; s.up && !s.frozen && s.linkUp && !s.lent {
		f.Logf("a load fails on %s", s.addr())
		s.void()
	}
}

// writeWithoutSet restarts the primary from an older file, and makes it write for a while although it leads no in-sync
// set.
func (f *Fleet) writeWithoutSet(t target) {
	if p := f.primaryOf(t); p != nil {
		f.Logf("%s will write without a set", p.addr())
		p.straysTill = f.Now + t.away
		f.killServer(p, f.Between(0, syncset.Lease/4), withOld)
	}
}

// stray appends a write that the primary makes without leading an in-sync set. The real repl.History computes how that
// changes the data's ancestry (its record of the histories that it continues).
func (s *server) stray() {
	h := repl.New(s.history.ID(), 0)
	h.AppendRaw(make([]byte, s.last.end), repl.AnyDB)
	h.RestoreRecord(s.last.set.String(), s.last.ancestry.String())
	h.SetUnled(true)
	h.Append(repl.AnyDB, nil)
	s.emit(s.last.set, s.w.Rand.IntN(keys)).ancestry = h.Ancestry()
}

// The bandwidth of a slow link: the time to transfer one command of the stream, and the time for a full sync.
const (
	slowCommand = 40 * time.Millisecond
	slowCopy    = 10 * time.Second
)

// slowLink limits the bandwidth between a server and any primary.
func (f *Fleet) slowLink(t target) {
	f.Logf("the link of %s is slow", t.s.addr())
	t.s.slowTill = f.Now + t.away
}

func (s *server) slow() bool { return s.w.Now < s.slowTill }

// slowSync is how long the fsync of a slow disk takes.
const slowSync = 200 * time.Millisecond

// slowFsync makes the target server's fsyncs take slowSync for a while.
func (f *Fleet) slowFsync(t target) {
	f.Logf("the disk of %s is slow", t.s.addr())
	t.s.slowDiskTill = f.Now + t.away
}

// favourSlowReplica puts the replica slow on a slow link, gives it the best priority, and waits until it lags behind
// the others. It also makes full syncs slow for every server.
func (f *Fleet) favourSlowReplica(slow, primary *server) {
	f.Logf("the link of %s is slow, and it has the best priority", slow.addr())
	for _, s := range f.Servers {
		s.priority = 100
		s.changedAt = f.Now
		s.large = true
	}
	slow.priority, slow.slowTill = 1, f.Now+time.Hour
	f.Run(3 * syncset.Lease)
	f.Until(syncset.Lease, func() bool {
		return slices.ContainsFunc(f.Servers, func(s *server) bool { return s != primary && !slow.last.has(s.last) })
	})
}
