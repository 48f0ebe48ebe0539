package paths

import (
	"errors"
	"syscall"
	"time"
)

// OfRemovedShard returns the scene for a port whose shard has been removed from its cluster. What the sentinels say is
// then about another shard, so only the last primary is probed.
func (s Scene) OfRemovedShard() Scene {
	removed := Scene{Primary: s.Primary, UsesTLS: s.UsesTLS, CanAsk: s.CanAsk}
	if s.Primary != "" {
		removed.Servers = []string{s.Primary}
	}
	return removed
}

// IsPrimaryGone reports whether a primary that no sentinel would replace is to be given up. One that is only silent or
// out of reach gets the wait, since it may still owe replies.
func (t *Table) IsPrimaryGone(wait, now time.Duration) bool {
	switch last, since := t.Failure(); {
	case last.Result == Serving, last.IsFull:
		return t.scene.Primary == ""
	case last.Result == Unavailable, errors.Is(last.Cause, syscall.ECONNREFUSED):
		return true
	default:
		return now-max(since, t.repliedAt) >= wait
	}
}
