package paths

import (
	"errors"
	"syscall"
	"time"
)

// OfRemovedShard returns the scene for a port whose shard has been removed from its cluster. What the sentinels say is
// then about another shard, so only the last primary is probed.
func (s Scene) OfRemovedShard() Scene {
	removed := Scene{Primary: s.Primary, UsesTLS: s.UsesTLS, CanAsk: s.CanAsk, isRemoved: true}
	if s.Primary != "" {
		removed.Servers = []string{s.Primary}
	}
	return removed
}

// IsPrimaryGone reports whether a primary that no sentinel would replace is to be given up. One that has been
// silent or out of reach ever since the removal gets the wait, since it may still owe the replies to writes. Later it
// owes only redirections, for which clients had better ask another shard.
func (t *Table) IsPrimaryGone(wait, now time.Duration) bool {
	switch last, since := t.Failure(); {
	case last.Result == Serving, last.IsFull:
		return t.scene.Primary == ""
	case last.Result == Unavailable, errors.Is(last.Cause, syscall.ECONNREFUSED):
		return true
	case (last.Result == Silent || last.Result == Unreachable) && t.scene.isRemoved && t.servedAt >= t.removedAt:
		return true
	default:
		return now-max(since, t.repliedAt) >= wait
	}
}
