package primary

import "slices"

const (
	// Each time that the stream has grown by stragglerStep bytes, stragglerMargin bytes of memory must still be free.
	stragglerStep   = 1 << 20
	stragglerMargin = 16 << 20
)

// dropStragglers closes the links of a strict primary for which the backlog is about to take the last memory, unless
// they are in the in-sync set. The link of a dead machine holds the stream up to its output limit, which may be more
// than the container has left.
func (p *Primary) dropStragglers() {
	h, limit := p.history, p.Config.ReplBacklogSize+stragglerMargin
	if p.Config.MinSyncReplicas == 0 || h.Len() <= limit || h.Offset()/stragglerStep == p.grownTo/stragglerStep {
		return
	}
	for _, cl := range slices.Backward(p.Engine.Repl.Replicas()) {
		f := followerOf(cl)
		if f.reader == nil || h.Offset()-f.reader.Offset() <= limit || h.Record().Index(f.Run) >= 0 {
			continue
		}
		if p.Engine.Memory.HasMargin(int(max(h.Offset()-p.grownTo, stragglerStep)), stragglerMargin) {
			return
		}
		p.Log.Warn().Str("replica", f.Name).Msg("Closing the link to a replica that is far behind, as memory runs out")
		p.Engine.Front.Kill(cl)
		p.releaseReservation(cl.ID)
	}
}
