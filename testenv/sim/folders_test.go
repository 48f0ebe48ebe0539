package sim

import (
	"testing"
	"time"
)

// trio returns a strict fleet and its three servers, once all are in the in-sync set. They always fsync their
// append-only files.
func trio(t *testing.T) (f *Fleet, a, b, c *server) {
	t.Helper()
	f = smallStrict(t, false)
	for _, s := range f.Servers {
		s.priority = 100
	}
	return f, f.Servers[0], f.Servers[1], f.Servers[2]
}

// mustServe checks that all servers end up following one primary, which acknowledges writes, and that no stale read had
// to be excused by a fork of the history (the exemption forked).
func (f *Fleet) mustServe(t *testing.T) {
	t.Helper()
	settled := f.Until(time.Minute, f.allCopy)
	f.writesFlow("the scenario", 10*time.Second)
	if !settled || f.check.failed != "" || f.check.exempted[forked] {
		t.Fatalf("%s\nsettled %t, exempted %v. %s", f.Story(), settled, f.check.exempted, f.check.failed)
	}
}

// TestCopiedFolderDoesNotAnswerForTheOriginal starts a server from a copy of another's folder. While the original is
// down, the copy must not pass for it, even to a new sentinel group.
func TestCopiedFolderDoesNotAnswerForTheOriginal(t *testing.T) {
	f, a, b, c := trio(t)
	c.priority = 0
	f.killServer(b, 10*time.Second, withAll)
	f.Run(time.Second)
	f.restore(c, a.copyFolder(), time.Second)
	f.Run(20 * time.Second)
	c.kill()
	f.Run(time.Second)
	f.killServer(a, 30*time.Second, withAll)
	f.killServer(b, time.Second, withNone)
	c.priority = 100
	c.start(withAll)
	f.reform()
	f.mustServe(t)
	if a.strict.rules.Identity().Data == c.strict.rules.Identity().Data {
		t.Error("two servers have one data id")
	}
}

// TestRestoredMember restores a server's folder so that it shows an old in-sync set, all of whose members answer. The
// sentinels' ledger knows a later set, so the old data must not start a diverging history.
func TestRestoredMember(t *testing.T) {
	f, a, b, c := trio(t)
	f.killServer(c, 5*time.Second, withAll)
	f.Run(4 * time.Second)
	old := a.copyFolder()
	f.killServer(b, 15*time.Second, withAll)
	f.Run(14 * time.Second)
	f.killServer(c, 30*time.Second, withAll)
	f.restore(a, old, time.Second)
	for _, n := range f.Nodes { // A restart makes them forget what the servers have reported.
		f.killSentinel(target{n: n, away: time.Second})
	}
	f.Run(35 * time.Second)
	f.mustServe(t)
}

// TestRestoredMembers restores two of three servers from old copies of their folders. They serve under a new sentinel
// group, which cannot know that their data is old. The third server must keep its newer data when it returns.
func TestRestoredMembers(t *testing.T) {
	f, a, b, c := trio(t)
	f.killServer(c, 5*time.Second, withAll)
	f.Run(4 * time.Second)
	oldA, oldB := a.copyFolder(), b.copyFolder()
	f.Run(10 * time.Second)
	kept := c.last
	f.killServer(c, 30*time.Second, withAll)
	f.restore(a, oldA, time.Second)
	f.restore(b, oldB, time.Second)
	f.reform()
	f.Run(45 * time.Second)
	if f.check.failed != "" || !c.last.has(kept) || !c.keepsOtherHistory() {
		t.Fatalf("%s\nthe server has not kept its history. %s", f.Story(), f.check.failed)
	}
	f.Mend()
	f.Until(time.Minute, f.allCopy)
	f.writesFlow("FORCE", 10*time.Second)
	if f.check.failed != "" || !f.check.exempted[historyChosen] {
		t.Fatalf("%s\nFORCE has not ended the fork. %s", f.Story(), f.check.failed)
	}
}

// TestRepairedServerLeadsANewGroup checks that a server which got new ids after a failed load can be the primary under
// a new group, although in-sync sets name it by a different run id than INFO shows.
func TestRepairedServerLeadsANewGroup(t *testing.T) {
	f, a, b, c := trio(t)
	b.void()
	c.void()
	f.Run(15 * time.Second)
	f.killServer(a, 5*time.Second, withAll)
	f.Run(15 * time.Second)
	f.reform()
	f.Run(15 * time.Second)
	f.primary().kill()
	f.writesFlow("the end of the primary", 5*time.Second)
	f.mustServe(t)
}
