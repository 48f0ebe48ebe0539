package syncset

import (
	"slices"
	"strings"
)

// Ancestry says which earlier claims a server's data descends from, like the timeline history of PostgreSQL.
//
// The sets of one claim form a chain, so their numbers show which data includes which. Between claims they do not: a
// group that has seen only empty or restored servers claims a high number for data that lacks acknowledged writes.
//
// Only the primary of a set adds to that set's stream. Any other server repeats the record before it writes, which ends
// the data's part in the set: the offsets that follow are of another history, and count for nothing.
//
// Every server derives the ancestry from the records in its stream, and keeps it with the data. It is never modified.
type Ancestry struct {
	Floor Number     // sets below this claim count as included: an operator has forced it, or no more is known
	Ends  []Position // where the data left each claim from the floor on, the oldest first
}

// After is the ancestry of data that reaches the record of next. The data had the record last, and ended at offset.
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

// HasLeft reports whether data with the record last has gone on without the primary of that set.
func (a Ancestry) HasLeft(last Number) bool {
	return len(a.Ends) > 0 && a.Ends[len(a.Ends)-1].Set == last
}

// Position is how far data with the record last, which ends at an offset, has followed the primary of that set.
func (a Ancestry) Position(last Number, offset int64) Position {
	if a.HasLeft(last) {
		offset = min(offset, a.Ends[len(a.Ends)-1].Offset)
	}
	return Position{Set: last, Offset: offset}
}

// WasUnder reports whether data with the record last is known to have been under a claim.
func (a Ancestry) WasUnder(last, claim Number) bool {
	ends := func(end Position) bool { return end.Set.Claim() == claim }
	return !claim.IsZero() && (last.Claim() == claim || a.Floor == claim || slices.ContainsFunc(a.Ends, ends))
}

// Bypasses reports whether data with the record last is newer than a claim, and is known never to have been under it.
func (a Ancestry) Bypasses(last, claim Number) bool {
	forgotten := len(a.Ends) == AncestorsMax && a.Ends[0].Set.Above(claim)
	return last.Claim().Above(claim) && claim.Above(a.Floor) && !forgotten && !a.WasUnder(last, claim)
}

// Includes reports whether data with this ancestry and the record last descends from the data at an older position.
// All data descends from the zero Position.
func (a Ancestry) Includes(last Number, p Position) bool {
	reaches := func(end Position) bool { return end.Set.Claim() == p.Set.Claim() && !end.Older(p) }
	return p.Set.IsZero() || p.Set.Claim() == last.Claim() || a.Floor.Above(p.Set) || slices.ContainsFunc(a.Ends, reaches)
}

// Precedes reports whether a set is older than the first set of data that began without any, and has the record last.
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

// ParseAncestry reads what [Ancestry.String] writes for data with the record last. Empty text comes from a release
// that keeps no ancestry, and judges by numbers alone.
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
