package catalog

import (
	"context"

	"valkey/archive/object"
)

// Survey is what a listing of a chain's segments shows.
type Survey struct {
	Spans []Span
	// Holes are the missing segments that retention has not removed.
	Holes []*GapError
	// Flushes are the states just before flushes, within the spans.
	Flushes []Goal
}

// Span is a period in which each second can be restored.
type Span struct {
	// Last is before First while the second of the first base is incomplete.
	First, Last int64
	Bases       []*Base
	// End is the offset that the segments reach.
	End int64
}

// Survey lists the segments from the given second on.
func (c *Chain) Survey(ctx context.Context, second int64) (*Survey, error) {
	w := &surveyor{chain: c, bases: c.Bases}
	for len(w.bases) > 0 && w.bases[0].Second < second {
		w.bases = w.bases[1:]
	}
	for s, err := range c.Segments(ctx, second) {
		if err != nil {
			return nil, err
		}
		w.add(s)
	}
	for _, b := range w.bases {
		w.addAlone(b)
	}
	if second == 0 && len(c.Bases) > 0 && (w.last.End == 0 || w.start > c.Bases[0].Offset) && !c.beginsSpared(ctx) {
		w.Holes = append(w.Holes, c.hole(c.Bases[0].Offset, w.start, c.Bases[0].Second))
	}
	return &w.Survey, nil
}

// beginsSpared reports whether retention may have kept the first base without its segments.
func (c *Chain) beginsSpared(ctx context.Context) bool {
	if len(c.Bases) == 1 {
		return c.IsRemnant()
	}
	return c.Describe(ctx, c.Bases[1]) == nil && c.Bases[1].hasShrunkFrom(c.Bases[0])
}

type surveyor struct {
	Survey
	chain *Chain
	// bases are those that the segments have yet to reach.
	bases []*Base
	// start is where the first segment that matters begins.
	start int64
	last  object.Segment
	// isOpen is set while the last span reaches the last segment.
	isOpen bool
}

func (w *surveyor) add(s object.Segment) {
	// Before the first base a hole costs nothing, and may be retention at work.
	if w.last.End == 0 || len(w.chain.Bases) > 0 && s.Start <= w.chain.Bases[0].Offset {
		w.start = s.Start
	} else if s.Start > w.last.End {
		w.Holes = append(w.Holes, w.chain.hole(w.last.End, s.Start, w.last.Next))
		w.isOpen = false
	}
	for ; len(w.bases) > 0 && w.bases[0].Offset <= s.End; w.bases = w.bases[1:] {
		switch b := w.bases[0]; {
		case w.isOpen:
			w.span().Bases = append(w.span().Bases, b)
		case b.Offset < s.Start:
			w.addAlone(b)
		default:
			w.Spans = append(w.Spans, Span{First: b.Second, Bases: []*Base{b}})
			w.isOpen = true
		}
	}
	if w.isOpen {
		w.span().Last, w.span().End = s.Next-1, s.End
		if s.Flush >= max(w.last.End, w.span().Bases[0].Offset) {
			w.Flushes = append(w.Flushes, Goal{Second: s.Second, Offset: s.Flush})
		}
	}
	w.last = s
}

func (w *surveyor) span() *Span { return &w.Spans[len(w.Spans)-1] }

// addAlone adds a base without segments, under the same condition as [Chain.PlanFrom].
func (w *surveyor) addAlone(b *Base) {
	if len(w.chain.Faults) == 0 {
		w.Spans = append(w.Spans, Span{First: b.Second, Last: b.Second, Bases: []*Base{b}, End: b.Offset})
	}
}
