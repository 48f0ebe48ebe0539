package persist

import (
	"fmt"
	"slices"

	"valkey/protocol/syncset"
	"valkey/server/aof"
	"valkey/server/repl"
	rule "valkey/server/setaside/core"
)

// origin describes the current data for rule.Judge, which decides whether replacing it with next could lose
// acknowledged writes. Data from damaged files counts as Damaged unless next was derived from it, and is then never
// Empty, even if none of it could be loaded.
func (s *server) origin(next rule.Data) rule.Data {
	h := s.history
	own := rule.Data{
		Offset: h.Offset(), Histories: spans(h.Current()), Last: h.Record(), Ancestry: h.Ancestry(), Idle: h.Source().Idle,
	}
	_, related := rule.Shared(own, next)
	own.Damaged = s.preserver.damaged && !related
	own.Empty = s.Empty() && !own.Damaged
	return own
}

// origin describes the primary's snapshot for rule.Judge, which decides whether a full sync could lose acknowledged
// writes. Parse errors are ignored: an unreadable field stays zero, and so cannot prove that the snapshot has our
// writes.
func (c *Copy) origin() *rule.Data {
	histories := append(repl.ParseSpans(c.Head.Earlier), c.Place)
	if c.Head.SecondOffset > 0 {
		histories = append(histories, repl.Span{ID: c.Head.SecondID, End: c.Head.SecondOffset - 1})
	}
	d := &rule.Data{Offset: c.Place.End, Histories: spans(histories)}
	d.Last, _ = syncset.ParseSet(c.Head.SyncSet)
	d.Ancestry, _ = syncset.ParseAncestry(c.Head.SyncAncestry, d.Last.Number)
	return d
}

// mayFollowRestore reports whether the snapshot names h among its earlier histories, where a restore puts the one that
// it replaces.
func (c *Copy) mayFollowRestore(h *repl.History) bool {
	return slices.ContainsFunc(repl.ParseSpans(c.Head.Earlier), func(s repl.Span) bool { return s.ID == h.ID() })
}

func spans(list []repl.Span) []rule.Span {
	out := make([]rule.Span, len(list))
	for i, s := range list {
		out[i] = rule.Span(s)
	}
	return out
}

// noteOrigin records what a loaded AOF says about its data besides the position: that it is damaged, or else which
// earlier replication histories it includes.
func (r *replay) noteOrigin() {
	if r.damaged {
		r.preserver.damaged = true
		r.engine.Effects.NoteGap()
	} else if r.history.Active() {
		r.history.AddEarlier(r.earlier...)
		// No replica is left to remember the histories since the base, by which an archive knows its fleet.
		if r.history.Record().IsOfOne() && len(r.passed) > 0 {
			r.history.AddEarlier(r.passed[:len(r.passed)-1]...)
		}
	}
}

// noteHistory records the position in a note. An offset that goes back shows that the history before it was cut there.
func (r *replay) noteHistory(p aof.Position) {
	for i := len(r.passed) - 1; i >= 0 && r.passed[i].End > p.Offset; i-- {
		r.passed[i].End = p.Offset
	}
	if n := len(r.passed); n > 0 && r.passed[n-1].ID == p.ID {
		r.passed[n-1].End = p.Offset
	} else {
		r.passed = append(r.passed, repl.Span{ID: p.ID, End: p.Offset})
	}
}

// describePosition formats a replication position for the description of data that is saved to disk (SETASIDE) rather
// than destroyed. The id is quoted and truncated, since it may come from another server.
func describePosition(at repl.Span, set syncset.Number) string {
	text := fmt.Sprintf("offset %d of history %.40q", at.End, at.ID)
	if !set.IsZero() {
		text += ", in-sync set " + set.String()
	}
	return text
}
