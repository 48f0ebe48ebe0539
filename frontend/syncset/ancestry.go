package syncset

import (
	"slices"
	"strings"
)

// Ancestry says which earlier claims a server's data descends from, like the timeline history of PostgreSQL.
//
// The in-sync sets of one claim form a chain, so their numbers show which data includes which. Across claims they do
// not: a group that has seen only empty or restored servers claims a high number for data that lacks acknowledged
// writes.
//
// Only the primary of a set adds to that set's stream. Any other server writes the set's record a second time before
// its first write. That marks the point at which the data left the set: later offsets belong to another history, and do
// not count toward its position.
//
// Every server derives the ancestry from the set records in its stream, and stores it with the data. An Ancestry is
// immutable. In its methods, last is the last set record in the data.
type Ancestry struct {
	// Floor is a claim below which all sets count as included, because an operator has forced that claim, or nothing
	// earlier is known.
	Floor Number
	// Ends holds the position at which the data left each claim since Floor, oldest first.
	Ends []Position
}

// After returns the ancestry once the data has applied the set record next. Before that, the data's last record was
// last, and the data ended at offset.
func (a Ancestry) After(last Set, offset int64, next Set) Ancestry {
	repeats := next.Number == last.Number
	continues := len(next.Members) > 0 && next.Number.Claim() == last.Number.Claim() && !repeats
	switch {
	case next.Forced() && !repeats:
		return Ancestry{Floor: next.Number.Claim()}
	case continues || len(last.Members) == 0 || a.HasLeft(last.Number):
		return a
	}
	kept := a.Ends[max(0, len(a.Ends)+1-AncestorsMax):]
	return Ancestry{Floor: a.Floor, Ends: append(slices.Clip(kept), Position{Set: last.Number, Offset: offset})}
}

// HasLeft reports whether the data, whose last set record is last, has continued without that set's primary.
func (a Ancestry) HasLeft(last Number) bool {
	return len(a.Ends) > 0 && a.Ends[len(a.Ends)-1].Set == last
}

// Position returns how far the data has followed the primary of its last set. That is offset, the end of the data,
// unless the data has left the set earlier.
func (a Ancestry) Position(last Number, offset int64) Position {
	if a.HasLeft(last) {
		offset = min(offset, a.Ends[len(a.Ends)-1].Offset)
	}
	return Position{Set: last, Offset: offset}
}

// WasUnder reports whether the data, whose last set record is last, is known to have been under claim.
func (a Ancestry) WasUnder(last, claim Number) bool {
	ends := func(end Position) bool { return end.Set.Claim() == claim }
	return !claim.IsZero() && (last.Claim() == claim || a.Floor == claim || slices.ContainsFunc(a.Ends, ends))
}

// Bypasses reports whether the data, whose last set record is last, is newer than claim and is known never to have been
// under it.
func (a Ancestry) Bypasses(last, claim Number) bool {
	forgotten := len(a.Ends) == AncestorsMax && a.Ends[0].Set.Above(claim)
	return last.Claim().Above(claim) && claim.Above(a.Floor) && !forgotten && !a.WasUnder(last, claim)
}

// Includes reports whether the data, whose last set record is last, descends from the data at the older position p. All
// data descends from the zero Position.
func (a Ancestry) Includes(last Number, p Position) bool {
	reaches := func(end Position) bool { return end.Set.Claim() == p.Set.Claim() && !end.Older(p) }
	return p.Set.IsZero() || p.Set.Claim() == last.Claim() || a.Floor.Above(p.Set) || slices.ContainsFunc(a.Ends, reaches)
}

// Precedes reports whether set is older than the first claim that the data was ever under. last is the data's last set
// record. The result is false unless the ancestry is complete back to that first claim.
func (a Ancestry) Precedes(last, set Number) bool {
	first := last
	if len(a.Ends) > 0 {
		first = a.Ends[0].Set
	}
	complete := a.Floor.IsZero() && len(a.Ends) < AncestorsMax
	return complete && first.Claim().Above(set)
}

// String is the floor, then ";set@offset" for each end.
func (a Ancestry) String() string {
	parts := []string{a.Floor.String()}
	for _, end := range a.Ends {
		parts = append(parts, end.String())
	}
	return strings.Join(parts, ";")
}

// ParseAncestry parses what [Ancestry.String] writes. last is the data's last set record. Empty text comes from a
// release that keeps no ancestry; all earlier claims then count as included.
func ParseAncestry(text string, last Number) (Ancestry, error) {
	if text == "" {
		return Ancestry{Floor: last.Claim()}, nil
	}
	parts := strings.SplitN(text, ";", 1+AncestorsMax)
	floor, err := ParseNumber(parts[0])
	if err != nil {
		return Ancestry{}, err
	}
	a := Ancestry{Floor: floor}
	for _, part := range parts[1:] {
		end, err := ParsePosition(part)
		if err != nil {
			return Ancestry{}, err
		}
		a.Ends = append(a.Ends, end)
	}
	return a, nil
}
