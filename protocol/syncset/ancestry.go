package syncset

import (
	"slices"
	"strings"
)

// Ancestry says which earlier claims a server's data descends from, like the timeline history of PostgreSQL. A claim is
// a sentinel group's numbered right to issue in-sync sets; "set" below means an in-sync set.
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
	// Floor is the claim (a group's right to issue in-sync sets) at which the ancestry starts. The data is assumed to
	// descend from all earlier in-sync sets, because an operator has forced that claim, or nothing earlier is known.
	Floor Number
	// Ends holds, for each claim (a group's right to issue in-sync sets) since the last forced set, the position at which
	// the data stopped following it, oldest first.
	Ends []Position
}

// After returns the ancestry once the data has applied the record of the in-sync set next. Before that, its latest
// in-sync set was last, and it ended at offset.
func (a Ancestry) After(last Set, offset int64, next Set) Ancestry {
	repeats := next.Number == last.Number
	continues := len(next.Members) > 0 && next.Number.Claim() == last.Number.Claim() && !repeats
	switch {
	case next.Forced() && !repeats:
		return Ancestry{Floor: next.Number.Claim()}
	case next.IsChoice() && !repeats:
		// The claim has no set, so the data leaves it at once. The earlier ends stay, as proof of what the data contains.
		a = a.After(last, offset, Set{Number: last.Number})
		a.Floor = next.Number
		return a.withEnd(Position{Set: next.Number, Offset: offset})
	case continues || len(last.Members) == 0 || a.HasLeft(last.Number):
		return a
	}
	return a.withEnd(Position{Set: last.Number, Offset: offset})
}

func (a Ancestry) withEnd(end Position) Ancestry {
	kept := a.Ends[max(0, len(a.Ends)+1-AncestorsMax):]
	return Ancestry{Floor: a.Floor, Ends: append(slices.Clip(kept), end)}
}

// HasLeft reports whether the data has continued without the primary of last, the latest in-sync set recorded in it.
func (a Ancestry) HasLeft(last Number) bool {
	return len(a.Ends) > 0 && a.Ends[len(a.Ends)-1].Set == last
}

// Position returns how far the data has followed the primary of last, its latest in-sync set. That is offset, the end
// of the data, unless the data diverged from that primary's stream earlier.
func (a Ancestry) Position(last Number, offset int64) Position {
	if a.HasLeft(last) {
		offset = min(offset, a.Ends[len(a.Ends)-1].Offset)
	}
	return Position{Set: last, Offset: offset}
}

// WasUnder reports whether the data is known to have been written under claim (a group's right to issue in-sync sets).
// last is the latest in-sync set recorded in the data.
func (a Ancestry) WasUnder(last, claim Number) bool {
	ends := func(end Position) bool { return end.Set.Claim() == claim }
	return !claim.IsZero() && (last.Claim() == claim || a.Floor == claim || slices.ContainsFunc(a.Ends, ends))
}

// Bypasses reports whether the data is newer than claim (a group's right to issue in-sync sets), but is known never to
// have been written under it. last is the latest in-sync set recorded in the data.
func (a Ancestry) Bypasses(last, claim Number) bool {
	forgotten := len(a.Ends) == AncestorsMax && a.Ends[0].Set.Above(claim)
	return last.Claim().Above(claim) && claim.Above(a.Floor) && !forgotten && !a.WasUnder(last, claim)
}

// Includes reports whether the data descends from the data at the older position p. last is the latest in-sync set
// recorded in the data. All data descends from the zero Position.
func (a Ancestry) Includes(last Number, p Position) bool {
	reaches := func(end Position) bool { return end.Set.Claim() == p.Set.Claim() && !end.Older(p) }
	return p.Set.IsZero() || p.Set.Claim() == last.Claim() || a.Floor.Above(p.Set) || slices.ContainsFunc(a.Ends, reaches)
}

// Precedes reports whether the in-sync set numbered set is older than the first claim (a group's right to issue in-sync
// sets) that the data was written under. last is the latest in-sync set recorded in the data. The result is false
// unless the ancestry is complete back to that first claim.
func (a Ancestry) Precedes(last, set Number) bool {
	first := last
	if len(a.Ends) > 0 {
		first = a.Ends[0].Set
	}
	complete := a.Floor.IsZero() && len(a.Ends) < AncestorsMax
	return complete && first.Claim().Above(set)
}

// String returns Floor, followed by ";<in-sync set>@<offset>" for each element of Ends.
func (a Ancestry) String() string {
	parts := []string{a.Floor.String()}
	for _, end := range a.Ends {
		parts = append(parts, end.String())
	}
	return strings.Join(parts, ";")
}

// ParseAncestry parses what [Ancestry.String] writes. last is the number of the last in-sync set recorded in the data.
// Empty text comes from a release that keeps no ancestry; the data is then assumed to descend from all earlier in-sync
// sets.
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
