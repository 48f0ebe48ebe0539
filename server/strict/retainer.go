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
)

// retainer keeps the stream for the servers that have left the in-sync set, so that they return without a full sync.
// Every member does, since any may be the primary by then. The engine lock guards it.
type retainer struct {
	*Options
	absentees core.Absentees
	// retention is nil while no server is awaited. release ends it, without making the engine wait for the kernel.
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
	if r.retention == nil {
		return
	}
	h, ttl := r.Engine.History, time.Duration(r.Config.ReplRetentionSeconds)*time.Second
	most := max(int64(r.Engine.Store.Used())/retainedParts, r.Config.ReplBacklogSize)
	var why string
	switch {
	case r.Config.MinSyncReplicas == 0, ttl == 0:
		r.absentees.Forget()
		why = "it is switched off"
	case r.retention.IsReleased():
		r.absentees.Forget()
		why = "memory is short, or limited by ulimit or strict overcommit"
		if r.breaks != h.Breaks() || !h.Active() {
			why = "the data was replaced"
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
	r.Log.Info().Str("reason", why).Msg("The stream is no longer retained for an absent server")
	r.apply()
}

// apply begins, shortens or ends the retention, to match the absentees.
func (r *retainer) apply() {
	if r.Config.ReplRetentionSeconds == 0 {
		r.absentees.Forget()
	}
	offset, isAwaited := r.absentees.Oldest()
	switch retention := r.retention; {
	case isAwaited && retention == nil:
		r.begin(offset - retainedSlack)
	case isAwaited:
		r.Engine.Workers.Go(func(context.Context) { retention.Advance(offset - retainedSlack) })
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
