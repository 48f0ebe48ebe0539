package zsets

import (
	"bytes"
	"errors"
	"strconv"

	"valkey/internal/double"
	"valkey/server/engine"
	"valkey/store/tree"
	"valkey/store/zsets"
)

// scoreBound parses one end of a score range. A leading "(" makes it exclusive. Anything after a zero byte is ignored.
func scoreBound(arg []byte, upper bool) (tree.Bound, error) {
	arg, without := bytes.CutPrefix(arg, []byte("("))
	if text, _, _ := bytes.Cut(arg, []byte{0}); len(text) > 0 {
		score, err := double.Parse(text)
		if errors.Is(err, double.ErrSyntax) {
			return tree.Bound{}, errScoreRange
		}
		return tree.ScoreBound(score, upper != without), nil
	}
	return tree.ScoreBound(0, upper != without), nil
}

func memberBound(arg []byte, upper bool) (tree.Bound, error) {
	bound, ok := zsets.ParseMemberBound(arg, upper)
	if !ok {
		return bound, errMemberRange
	}
	return bound, nil
}

// span is a range by score or, if lex is set, a lexicographic range by member.
type span struct {
	zsets.Range
	lex bool
	// all is set for the lexicographic range from "-" to "+", which has every member.
	all bool
}

// parse reads the minimum and the maximum of the range from the arguments at the indexes least and most.
func (sp *span) parse(c *engine.Call, least, most int, b by) (err error) {
	parse := scoreBound
	if sp.lex = b == byMember; sp.lex {
		parse, sp.all = memberBound, string(c.Argv[least]) == "-" && string(c.Argv[most]) == "+"
	}
	if sp.Min, err = parse(c.Argv[least], false); err != nil {
		return err
	}
	sp.Max, err = parse(c.Argv[most], true)
	return err
}

// ranks returns the part of the range that p (the LIMIT) selects, as the half-open rank range [from, to).
func (sp *span) ranks(s zsets.Set, p zsets.Page) (from, to int) {
	if sp.lex {
		return s.LexRanks(&sp.Range, p)
	}
	return s.Ranks(&sp.Range, p)
}

// count returns how many members the range has.
func (sp *span) count(s zsets.Set) int {
	if sp.lex {
		return s.LexCount(&sp.Range)
	}
	from, to := s.Ranks(&sp.Range, zsets.All)
	return to - from
}

// ranksToRemove returns the half-open rank range [from, to) that a ZREMRANGE command removes for this range.
func (sp *span) ranksToRemove(s zsets.Set) (from, to int) {
	if sp.lex {
		return s.LexRanksToRemove(&sp.Range)
	}
	return s.Ranks(&sp.Range, zsets.All)
}

// ambiguous reports whether another server might find different members in the range. A lexicographic range over
// members with different scores depends on the set's encoding, and in Valkey on chance, so a write that uses such a
// range is replicated by rank.
func (sp *span) ambiguous(s zsets.Set) bool { return sp.lex && !sp.all && s.MixedScores() }

// rankWords formats the half-open rank range [from, to) as the inclusive start and stop arguments of a command.
func rankWords(from, to int) (start, stop []byte) {
	if from == to {
		from, to = 1, 1 // Encode an empty range as 1 0, since a stop of -1 would mean the last member.
	}
	return strconv.AppendInt(nil, int64(from), 10), strconv.AppendInt(nil, int64(to-1), 10)
}
