package strict

import (
	"cmp"
	"context"
	"time"

	"valkey/server/repl"
	"valkey/server/strict/core"
)

const (
	// A full sync counts as cheaper than a stream of more than 1/retainedParts of the data's size.
	retainedParts = 4
	// retainedSlack is how many bytes before a server's last acknowledgement are retained too, as far as the backlog has
	// them. A power cut takes the end of its AOF.
	retainedSlack = 64 << 20

	// For an archive no full sync makes up for the stream, so at least unarchivedMin bytes may be retained. Beyond the
	// limit, the oldest go in steps of unarchivedStep.
	unarchivedMin  = 256 << 20
	unarchivedStep = 8 << 20
	// shortagePause is how long nothing is retained for an archive after memory was short.
	shortagePause = time.Minute
)

// retainer keeps the stream for the servers that have left the in-sync set, so that they return without a full sync,
// and for archives that are behind. Every member does, since any may be the primary by then. The engine lock guards it.
type retainer struct {
	*Options
	absentees core.Absentees
	// unarchived is the offset from which the stream is retained for archives, or 0. None is before pausedUntil.
	unarchived  int64
	pausedUntil time.Duration
	// retention is nil while nothing is awaited. release ends it, without making the engine wait for the kernel.
	retention *repl.Retention
	release   context.CancelFunc
	// breaks is the history's count of Breaks when retention began.
	breaks uint64
}

// follow notices who has left or joined the set. It must run before the history is told what the new set has committed.
func (r *retainer) follow(now time.Duration) {
	h := r.Engine.History
	if r.absentees.Follow(h.Record(), h.Holder().Run, cmp.Or(h.Kept(), h.Offset()), now) {
		r.apply()
	}
}

// expire gives up the servers that are no longer worth the memory.
func (r *retainer) expire(now time.Duration) {
	if offset := r.archivesNeed(now); offset != r.unarchived && !r.Engine.History.CatchingUp() {
		r.unarchived = offset
		r.apply()
	}
	if r.retention == nil {
		return
	}
	h, ttl := r.Engine.History, time.Duration(r.Config.ReplRetentionSeconds)*time.Second
	most := max(int64(r.Engine.Store.Used())/retainedParts, r.Config.ReplBacklogSize)
	var why string
	switch {
	case r.Config.MinSyncReplicas == 0, ttl == 0:
		r.absentees.Forget()
		r.unarchived = 0
		why = "it is switched off"
	case r.retention.IsReleased():
		r.absentees.Forget()
		r.unarchived, r.pausedUntil = 0, now+shortagePause
		why = "memory is short, or limited by ulimit or strict overcommit"
		if r.breaks != h.Breaks() || !h.Active() {
			why, r.pausedUntil = "the data was replaced", 0
		}
	case h.CatchingUp():
		return
	case r.absentees.GiveUp(h.Offset()-most, 0):
		why = "a full sync is cheaper"
	case r.absentees.GiveUp(0, now-ttl):
		why = "repl-retention-seconds have passed"
	default:
		return
	}
	r.Log.Info().Str("reason", why).Msg("The stream is no longer retained for an absent server or an archive")
	r.apply()
}

// archivesNeed returns the offset from which the stream should be retained for archives, or 0 while the backlog is
// plenty.
func (r *retainer) archivesNeed(now time.Duration) int64 {
	h := r.Engine.History
	offset := h.Unarchived(r.Config.ReplRetentionSeconds)
	if h.Offset()-offset <= r.Config.ReplBacklogSize/2 || now < r.pausedUntil || r.Config.MinSyncReplicas == 0 {
		return 0
	}
	most := max(int64(r.Engine.Store.Used())/retainedParts, unarchivedMin)
	return max(offset, (h.Offset()-most)/unarchivedStep*unarchivedStep)
}

// apply begins, shortens or ends the retention, to match the absentees and the archives.
func (r *retainer) apply() {
	if r.Config.ReplRetentionSeconds == 0 {
		r.absentees.Forget()
	}
	offset, isAwaited := r.absentees.Oldest()
	offset -= retainedSlack
	if r.unarchived != 0 && (!isAwaited || r.unarchived < offset) {
		offset, isAwaited = r.unarchived, true
	}
	switch retention := r.retention; {
	case isAwaited && retention == nil:
		r.begin(offset)
	case isAwaited:
		free := retention.Need(offset)
		r.Engine.Workers.Go(func(context.Context) { free() })
	case retention != nil:
		r.release()
		r.retention = nil
	}
}

func (r *retainer) begin(offset int64) {
	retention := r.Engine.History.Retain(offset)
	ctx, release := context.WithCancel(context.Background())
	r.retention, r.release = retention, release
	r.breaks = r.Engine.History.Breaks()
	r.Engine.Workers.Go(func(server context.Context) {
		defer context.AfterFunc(server, release)()
		r.GuardMemory(ctx, retention.Release)
	})
}

func (r *retainer) bytes() int64 {
	if r.retention == nil {
		return 0
	}
	return r.retention.Len()
}
