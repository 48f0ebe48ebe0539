package persist

import (
	"fmt"

	"valkey/frontend/syncset"
	"valkey/server/repl"
	rule "valkey/server/setaside/core"
)

// origin describes the data to the rule that compares it with a successor. Damage counts unless the successor was made
// from the damaged data. Damaged files are not empty even if nothing of them is in memory.
func (s *server) origin(next rule.Data) rule.Data {
	h := s.history
	own := rule.Data{
		Offset: h.Offset(), Histories: spans(h.Current()), Last: h.Record(), Ancestry: h.Ancestry(), Idle: h.Source().Idle,
	}
	_, related := rule.Shared(own, next)
	own.Damaged = s.kept.damaged && !related
	own.Empty = s.Empty() && !own.Damaged
	return own
}

// origin describes a copy to that rule. What cannot be read proves nothing.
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

func spans(list []repl.Span) []rule.Span {
	out := make([]rule.Span, len(list))
	for i, s := range list {
		out[i] = rule.Span(s)
	}
	return out
}

// noteOrigin records what a loaded log says of the origin of its data, beyond its place.
func (s *Storage) noteOrigin(r *replay) {
	if r.damaged {
		s.kept.damaged = true
	} else if s.history.Active() {
		s.history.AddEarlier(r.earlier...)
	}
}

// describePosition is a position for a note. The id may come from another server.
func describePosition(at repl.Span, set syncset.Number) string {
	text := fmt.Sprintf("offset %d of history %.40q", at.End, at.ID)
	if !set.IsZero() {
		text += ", in-sync set " + set.String()
	}
	return text
}
