package ledger

import (
	"slices"

	"valkey/protocol/archival"
)

// whatArchives is the [Decision.What] of an Archives record.
const whatArchives = "archives"

// Archives records which archives the primary's fleet is expected to have. Like [Members], it needs no level, and a
// snapshot holds it as a decision that is never trimmed away.
type Archives struct {
	Ref
	Places archival.Places
}

func (r *Archives) code(c *codec) {
	c.ref(&r.Ref)
	text := r.Places.String()
	c.text(&text)
	if c.reading {
		r.Places = archival.ParsePlaces(text)
		c.bad = c.bad || r.Places.String() != text
	}
}

func (r *Archives) apply(l *Ledger, e *entry) error {
	p, err := l.open(e, r.Ref)
	if err != nil {
		return err
	}
	next := p.clone()
	next.Archives = r.Places
	l.forgetDecision(r.Name, whatArchives)
	l.note(e, r, p.Addr, next, whatArchives, r.Places.String())
	return nil
}

func isAboutArchives(d Decision) bool { return d.What == whatArchives }

// archivesIn returns what a primary's history holds of its last Archives record.
func archivesIn(history []Decision) archival.Places {
	if i := slices.IndexFunc(history, isAboutArchives); i >= 0 {
		return archival.ParsePlaces(history[i].Detail)
	}
	return nil
}
