package paths

import (
	"errors"
	"syscall"
	"time"
)

// OfRemovedShard returns the scene for a port whose shard has been removed from its cluster. What the sentinels say is
// then about another shard, so only the last primary is probed. wasDown says that they had lost that server too.
func (s Scene) OfRemovedShard(wasDown bool) Scene {
	removed := Scene{Primary: s.Primary, UsesTLS: s.UsesTLS, CanAsk: s.CanAsk, isRemoved: true, wasDown: wasDown}
	if s.Primary != "" {
		removed.Servers = []string{s.Primary}
	}
	return removed
}

// noteRemoval is due when the scene becomes that of a removed shard.
func (t *Table) noteRemoval(now time.Duration) {
	t.removedAt, t.awaitedUntil = now, now
	if !t.scene.wasDown {
		t.awaitedUntil += removedPrimaryWait
	}
	t.Doubt(0)
}

// IsPrimaryGone reports whether the primary of a removed shard, which no sentinel would replace, is to be given up.
// Only probes since the news of the removal count, as that news may have come with the end of an outage.
//
// A primary that has been silent or out of reach ever since is waited for, since it may still owe the replies to
// writes. Later it owes only redirections, for which clients had better ask another shard.
func (t *Table) IsPrimaryGone(wait, now time.Duration) bool {
	last, since := t.Failure()
	isQuiet := last.Result == Silent || last.Result == Unreachable
	switch {
	case last.Result == Serving, last.IsFull:
		return t.scene.Primary == ""
	case !t.scene.isRemoved, t.paths[t.scene.Primary].triedAt < t.removedAt:
		return false
	case last.Result == Unavailable, errors.Is(last.Cause, syscall.ECONNREFUSED):
		return true
	case isQuiet && t.servedAt >= t.removedAt:
		return true
	case isQuiet && now < t.awaitedUntil:
		return false
	default:
		return now-max(since, t.repliedAt) >= wait
	}
}
