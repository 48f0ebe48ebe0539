package history

import (
	"slices"
	"strconv"
	"time"
)

// Journal is the history of a collection that only grows. Every write adds a number that no other write adds.
type Journal struct {
	Writes  []Write
	Lookups []Lookup
	// Lossy lists the periods in which a crash or a network fault may have lost a reply.
	Lossy []Period
}

// Period is a time interval, measured from the start of the run.
type Period struct{ From, Until time.Duration }

// Length returns how long the period lasts.
func (p Period) Length() time.Duration { return p.Until - p.From }

// Write adds a number to the collection.
type Write struct {
	Span
	Number int64
	// Retried is true if the client library resends the write when its reply is lost, and reports only the last outcome.
	Retried bool
}

// mayRepeat reports whether a write may have been sent again after it was executed, through no fault of a server.
func (j Journal) mayRepeat(w Write) bool {
	overlaps := func(p Period) bool { return w.Call <= p.Until && p.From <= w.Return }
	return w.Retried && slices.ContainsFunc(j.Lossy, overlaps)
}

// Lookup asks whether the set holds a number.
type Lookup struct {
	Span
	Number int64
	Found  bool
}

// Findings are the anomalies of a journal.
type Findings struct {
	// Lost are the writes that were acknowledged but are missing at the end.
	Lost []Write
	// Phantoms are the numbers that are present at the end although they were refused or never written.
	Phantoms []int64
	// Twice lists the writes that were executed more than once although no reply can have been lost, so no retry explains
	// it.
	Twice []Write
	// Repeated lists the writes that were executed more than once at a time when a reply may have been lost. A retry
	// explains them, so they are no violation.
	Repeated []Write
	// Stale are the lookups that missed a write that was acknowledged before they began.
	Stale []Lookup
	// Undone are the lookups that found a number that is missing at the end.
	Undone []Lookup
}

// Audit compares the journal with final, the numbers in the collection after the last operation, including duplicates.
func (j Journal) Audit(final []int64) Findings {
	writes := make(map[int64]Write, len(j.Writes))
	for _, w := range j.Writes {
		writes[w.Number] = w
	}
	var f Findings
	held := make(map[int64]int, len(final))
	for _, n := range final {
		held[n]++
		if w, written := writes[n]; !written || w.Outcome == Refused && !j.mayRepeat(w) {
			f.Phantoms = append(f.Phantoms, n)
		}
	}
	for _, w := range j.Writes {
		switch times := held[w.Number]; {
		case times == 0 && w.Outcome == Acknowledged:
			f.Lost = append(f.Lost, w)
		case times > 1 && j.mayRepeat(w):
			f.Repeated = append(f.Repeated, w)
		case times > 1:
			f.Twice = append(f.Twice, w)
		}
	}
	for _, l := range j.Lookups {
		w, written := writes[l.Number]
		due := written && w.Outcome == Acknowledged && w.Return < l.Call
		switch {
		case l.Outcome != Acknowledged:
		case l.Found && held[l.Number] == 0:
			f.Undone = append(f.Undone, l)
		case !l.Found && due:
			f.Stale = append(f.Stale, l)
		}
	}
	return f
}

// ParseNumbers converts the members of a collection for [Journal.Audit].
func ParseNumbers(members []string) (numbers []int64, err error) {
	for _, member := range members {
		number, err := strconv.ParseInt(member, 10, 64)
		if err != nil {
			return nil, err
		}
		numbers = append(numbers, number)
	}
	return numbers, nil
}

// LongestGap returns the longest period between two successive moments, which may be given in any order.
func LongestGap(moments []time.Duration) (longest Period) {
	moments = slices.Sorted(slices.Values(moments))
	for i := 1; i < len(moments); i++ {
		if gap := (Period{moments[i-1], moments[i]}); gap.Length() > longest.Length() {
			longest = gap
		}
	}
	return longest
}
