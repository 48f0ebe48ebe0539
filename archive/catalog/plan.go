package catalog

import (
	"context"
	"fmt"
	"math"
	"slices"

	"valkey/archive/object"
	"valkey/server/aof"
)

// Goal is a state of a chain: the end of a second or an offset, whichever comes first.
type Goal struct{ Second, Offset int64 }

// EndOf returns the goal of a whole second.
func EndOf(second int64) Goal { return Goal{second, math.MaxInt64} }

// Latest returns the goal of everything that the chain has.
func (c *Chain) Latest() Goal {
	if c.Tail.End == 0 {
		_, last, _ := c.Period()
		return EndOf(last)
	}
	return Goal{max(c.Tail.Second, c.Tail.Next-1), c.Tail.End}
}

// Plan is the objects that lead to a goal.
type Plan struct {
	Chain *Chain
	Goal  Goal
	Base  *Base
	// Pieces are the segments after the base, without what overlaps.
	Pieces []Piece
	// End is the offset that they reach.
	End int64
	// IsAlone is set if the base has no segments, and so may lack the last writes of its second.
	IsAlone bool
}

// Piece is the part of a segment between two offsets.
type Piece struct {
	Name     string
	From, To int64
}

// GapError says why a chain cannot reach a goal.
type GapError struct {
	// Offset is as far as the segments lead.
	Offset int64
	Reason string
}

func (e *GapError) Error() string { return e.Reason }

// hole returns the error for the part of the stream between two offsets, the first of which is in the given second.
// to is 0 if no segment follows.
func (c *Chain) hole(from, to, second int64) *GapError {
	if to == 0 {
		return &GapError{from, fmt.Sprintf("%s/%s is missing", c.Name, object.LogFolder)}
	}
	return &GapError{from, fmt.Sprintf("the stream is missing from offset %d, at %s, to the segment %s/%s/*/%019d-*",
		from, aof.FormatTime(second), c.Name, object.LogFolder, to)}
}

// Plan finds the way to a goal from the last base before it.
func (c *Chain) Plan(ctx context.Context, goal Goal) (*Plan, error) {
	for _, b := range slices.Backward(c.Bases) {
		if b.Second <= goal.Second && b.Offset <= goal.Offset {
			return c.PlanFrom(ctx, b, goal)
		}
	}
	return nil, &GapError{Reason: fmt.Sprintf("the chain %s has no usable base before that", c.Name)}
}

// PlanFrom finds the way from a base to a goal.
func (c *Chain) PlanFrom(ctx context.Context, b *Base, goal Goal) (*Plan, error) {
	if err := c.Describe(ctx, b); err != nil {
		return nil, err
	}
	p := &Plan{Chain: c, Goal: goal, Base: b, End: b.Offset, IsAlone: true}
	second, resumesAt := b.Second, c.Tail.End
	for s, err := range c.Segments(ctx, b.Second) {
		if err != nil {
			return nil, err
		}
		if s.Start > p.End {
			resumesAt = s.Start
			break
		}
		if s.End < p.End {
			continue
		}
		second = s.Next
		if p.add(s) {
			return p, nil
		}
	}
	switch {
	case p.IsAlone && goal == EndOf(b.Second) && len(c.Faults) == 0, p.End == goal.Offset:
		return p, nil
	case resumesAt > p.End:
		return nil, c.hole(p.End, resumesAt, second)
	}
	return nil, &GapError{p.End, fmt.Sprintf("the chain %s ends before that", c.Name)}
}

// add takes what the goal needs of a segment that has the offset p.End, and reports whether the goal is reached.
func (p *Plan) add(s object.Segment) bool {
	p.IsAlone = false
	if s.Second > p.Goal.Second {
		return true
	}
	if to := min(s.End, p.Goal.Offset); to > p.End {
		p.Pieces = append(p.Pieces, Piece{s.Name(p.Chain.Name), p.End, to})
		p.End = to
	}
	return s.Next > p.Goal.Second || p.End == p.Goal.Offset
}
