package history

// Journal is the history of a set that only grows. Every write adds a number that no other write adds.
type Journal struct {
	Writes  []Write
	Lookups []Lookup
}

// Write adds a number to the set.
type Write struct {
	Span
	Number int64
}

// Lookup asks whether the set holds a number.
type Lookup struct {
	Span
	Number int64
	Found  bool
}

// Findings are the anomalies of a journal.
type Findings struct {
	Lost     []Write  // acknowledged, and absent in the end
	Phantoms []int64  // present in the end, although refused or never written
	Stale    []Lookup // missed a write that had been acknowledged before they began
	Undone   []Lookup // found a number that is absent in the end
}

// Audit compares the journal with the numbers that the set holds after the last operation.
func (j Journal) Audit(final []int64) Findings {
	writes := make(map[int64]Write, len(j.Writes))
	for _, w := range j.Writes {
		writes[w.Number] = w
	}
	var f Findings
	held := make(map[int64]bool, len(final))
	for _, n := range final {
		held[n] = true
		if w, written := writes[n]; !written || w.Outcome == Refused {
			f.Phantoms = append(f.Phantoms, n)
		}
	}
	for _, w := range j.Writes {
		if w.Outcome == Acknowledged && !held[w.Number] {
			f.Lost = append(f.Lost, w)
		}
	}
	for _, l := range j.Lookups {
		w, written := writes[l.Number]
		due := written && w.Outcome == Acknowledged && w.Return < l.Call
		switch {
		case l.Outcome != Acknowledged:
		case l.Found && !held[l.Number]:
			f.Undone = append(f.Undone, l)
		case !l.Found && due:
			f.Stale = append(f.Stale, l)
		}
	}
	return f
}
