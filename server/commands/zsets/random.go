package zsets

import (
	"math"

	"valkey/frontend/command"
	"valkey/server/engine"
	"valkey/store/sample"
	"valkey/store/zsets"
)

// ZRandMember returns random members.
var ZRandMember = engine.Command{
	Spec: command.Spec{
		Name: "zrandmember", Group: command.GroupSortedSet, Since: "6.2.0",
		Complexity: "O(N*log(M)) for N members of a sorted set of M",
		Summary:    "Returns random members of a sorted set.",
		Arity:      -2,
		Flags:      command.Readonly,
		Keys:       []command.KeySpec{command.KeyAt(1, command.RO, command.Access)},
		Args:       []command.Arg{command.KeyArg("key", 0), command.Block("options", command.Int("count"), scores).Opt()},
		Tips:       []string{"nondeterministic_output"},
	},
	Run: zRandMember,
}

func zRandMember(c *engine.Call) error {
	one := len(c.Argv) == 2
	withScores := len(c.Argv) == 4
	n := int64(1)
	if !one {
		var err error
		if n, err = c.DrawCount(2); err != nil {
			return err
		}
		switch {
		case len(c.Argv) > 4 || withScores && !c.Is(3, "withscores"):
			return engine.ErrSyntax
		case withScores && (n < -math.MaxInt64/2 || n > math.MaxInt64/2):
			return engine.ErrRange
		}
	}
	s, err := read(c, 1)
	switch {
	case err != nil:
		return err
	case one && s.Len() == 0:
		c.Reply.Null()
	case one:
		var cur zsets.Cursor
		cur.Seek(s, c.Rand.IntN(s.Len()), false)
		cur.Next()
		c.Reply.Bulk(cur.Member())
	case s.Len() == 0 || n == 0:
		c.Reply.Array(0)
	case n < 0:
		drawMany(c, s, -n, withScores)
	default:
		drawOnce(c, s, int(min(n, int64(s.Len()))), withScores)
	}
	return nil
}

// drawMany replies with n random members, which may repeat. n may be too large for any memory, so the loop stops when
// the client exceeds its output limit, for which it is closed.
func drawMany(c *engine.Call, s zsets.Set, n int64, withScores bool) {
	startMembers(c.Reply, int(n), withScores)
	var cur zsets.Cursor
	var index zsets.Index
	for index.Open(s, n); n > 0 && !c.Overflowing(); n-- {
		index.Seek(&cur, c.Rand.IntN(s.Len()))
		cur.Next()
		replyOne(c, &cur, withScores)
	}
}

// walkShare is about how many members a sequential walk visits in the time of one lookup by rank.
const walkShare = 32

// drawOnce replies with n distinct members, chosen uniformly at random, in rank order.
func drawOnce(c *engine.Call, s zsets.Set, n int, withScores bool) {
	startMembers(c.Reply, n, withScores)
	var cur zsets.Cursor
	if left := s.Len(); n > left/walkShare {
		// Knuth's algorithm S: take each member with probability n/left.
		for cur.Seek(s, 0, false); n > 0 && cur.Next(); left-- {
			if c.Rand.IntN(left) < n {
				replyOne(c, &cur, withScores)
				n--
			}
		}
		return
	}
	// The ranks come in ascending order, so consecutive lookups share most of their path through the tree.
	for rank := range sample.Ranks(c.Rand, n, s.Len()) {
		cur.Seek(s, rank, false)
		cur.Next()
		replyOne(c, &cur, withScores)
	}
}

func replyOne(c *engine.Call, cur *zsets.Cursor, withScores bool) {
	if withScores {
		replyMember(c.Reply, cur.Member(), cur.Score())
	} else {
		c.Reply.Bulk(cur.Member())
	}
}
