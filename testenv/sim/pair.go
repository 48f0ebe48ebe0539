package sim

import (
	"slices"
	"strings"
	"time"

	"valkey/sentinel/warning"
)

// Fleets with sync-serve-alone. Most have two servers. All have an append-only file, which half of them fsync only
// every second, unless the real rules ask for more.

// replicasNeeded returns the fewest replicas with which a primary of the fleet can serve.
func (f *Fleet) replicasNeeded() int {
	if f.Shape.Pair {
		return 0
	}
	return f.Shape.MinSync
}

// syncEverySecond simulates appendfsync everysec.
func (s *server) syncEverySecond() {
	if s.syncsLate && s.w.Now >= s.strict.syncedAt+time.Second {
		s.fsync()
	}
}

// acceptLoneLoss makes the operator use FAILOVER FORCE if CKQUORUM says that a server may have lost what it had alone.
// CKQUORUM may say so only after a server has got a new data id.
func (f *Fleet) acceptLoneLoss() {
	n := f.leader()
	if !f.Shape.Pair || n == nil || f.Now-f.tidied < forkNoticed {
		return
	}
	if u, _ := n.mon.Usable(name(0)); !strings.Contains(u.Why, warning.SyncLoneLost.Code) {
		return
	}
	forgot := func(s *server) bool { return s.forgotAt >= f.check.promises.writtenAt }
	f.check.failUnless(writesResume, loneLost.when(slices.ContainsFunc(f.Servers, forgot)),
		"the fleet waits for FORCE, and every server has kept its data")
	f.unforked = f.Now // CKQUORUM has named the servers' different data.
	n.forceFailover()
}
