package catalog

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"slices"

	"valkey/archive/object"
	"valkey/server/aof"
)

// Goal is a state of a chain: the end of a second or an offset, whichever comes first.
type Goal struct {
	Second, Offset int64
	// Shown, unless 0, is the time of the state, where that is not the chain's date.
	Shown int64
}

// Time returns the Unix time of the state.
func (g Goal) Time() int64 { return cmp.Or(g.Shown, g.Second) }

// EndOf returns the goal of a whole second.
func EndOf(second int64) Goal { return Goal{Second: second, Offset: math.MaxInt64} }

// Latest returns the goal of everything that the chain has.
func (c *Chain) Latest() Goal {
	if c.Tail.End == 0 {
		_, last, _ := c.Period()
		return EndOf(last)
	}
	return Goal{Second: max(c.Tail.Second, c.Tail.Next-1), Offset: c.Tail.End}
}

// Plan is the objects that lead to a goal.
type Plan struct {
	Chain *Chain
	Goal  Goal
	Base  *Base
	// Pieces are the segments after the base, without what overlaps.
	Pieces []Piece
	// End is the To of the last piece, or else the base's offset.
	End int64
	// IsAlone is set if the base has no segments, and so may lack the last writes of its second.
	IsAlone bool
}

// Piece is the part of a segment or bundle between two offsets. In a bundle, the goal's second may end before To.
type Piece struct {
	object.Segment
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
	if err := p.complete(ctx, b.Second); err != nil {
		return nil, err
	}
	return p, nil
}

// Replan replaces a piece and all that follow it, if err says that its object is missing. It reports whether another
// object covers the same offsets, as it does after a merge.
func (p *Plan) Replan(ctx context.Context, piece int, err error) bool {
	lost := p.Pieces[piece]
	rest := Plan{Chain: p.Chain, Goal: p.Goal, Base: p.Base, End: lost.From}
	if !errors.Is(err, fs.ErrNotExist) || rest.complete(ctx, lost.FirstSecond()) != nil || len(rest.Pieces) == 0 ||
		rest.Pieces[0].Segment == lost.Segment {
		return false
	}
	p.Pieces, p.End = append(p.Pieces[:piece], rest.Pieces...), rest.End
	return true
}

// complete adds the pieces from p.End on, which is in the given second.
func (p *Plan) complete(ctx context.Context, second int64) error {
	c, resumesAt := p.Chain, p.Chain.Tail.End
	for s, err := range c.Segments(ctx, second) {
		if err != nil {
			return err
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
			return nil
		}
	}
	switch {
	case p.IsAlone && p.Goal == EndOf(p.Base.Second) && len(c.Faults) == 0, p.End == p.Goal.Offset:
		return nil
	case resumesAt > p.End:
		return c.hole(p.End, resumesAt, second)
	}
	return &GapError{p.End, fmt.Sprintf("the chain %s ends before that", c.Name)}
}

// add takes what the goal needs of a segment that has the offset p.End, and reports whether the goal is reached.
func (p *Plan) add(s object.Segment) bool {
	p.IsAlone = false
	if s.FirstSecond() > p.Goal.Second {
		return true
	}
	if to := min(s.End, p.Goal.Offset); to > p.End {
		p.Pieces = append(p.Pieces, Piece{s, p.End, to})
		p.End = to
	}
	return s.Next > p.Goal.Second || p.End == p.Goal.Offset
}

// Copy writes the commands of a piece. They are proven intact only once it has returned. Any goroutine may call it.
func (p *Plan) Copy(ctx context.Context, commands io.Writer, piece Piece, keys object.Identities) error {
	return p.Chain.readMembers(ctx, piece.Segment, func(s object.Segment, stored io.Reader) error {
		if s.End <= piece.From || s.Start >= piece.To || s.Second > p.Goal.Second {
			return nil
		}
		return object.Unpack(stored, keys, func(content *bufio.Reader) error {
			// A segment's content may go on behind its end.
			return object.CopySegment(commands, content, s.Name(p.Chain.Name), piece.From, min(piece.To, s.End))
		})
	})
}
