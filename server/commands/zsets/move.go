package zsets

import (
	"bytes"
	"math"

	"valkey/configs"
	"valkey/frontend/command"
	"valkey/internal/double"
	"valkey/internal/integer"
	"valkey/server/engine"
	"valkey/store"
	"valkey/store/zsets"
)

// moveKeys declares the keys of ZMOVE and ZMOVEMEMBER, Redis's commands that move members to another sorted set. They
// are replicated as ZREM and ZADD, which Valkey knows.

var moveKeys = []command.KeySpec{
	command.KeyAt(1, command.RW, command.Access|command.Delete),
	command.KeyAt(2, command.RW, command.Update),
}

// ZMove moves the lowest or the highest members, or the members within a range of scores.
var ZMove = engine.Command{
	Spec: command.Spec{
		Name: "zmove", Group: command.GroupSortedSet, Since: "8.12.0",
		Complexity: "O(M*log(N)) for M members moved between sorted sets of N",
		Summary:    "Moves the lowest or highest members, or those within a range of scores, to another sorted set.",
		Arity:      -4,
		Flags:      command.Write | command.DenyOOM,
		Keys:       moveKeys,
		Args: []command.Arg{
			command.KeyArg("source", 0), command.KeyArg("destination", 1),
			command.OneOf("selection", command.Token("min", "MIN"), command.Token("max", "MAX"),
				command.Block("score-range", command.Dbl("score-min"), command.Dbl("score-max")).Tok("BYSCORE")),
			many,
		},
	},
	Run: zMove,
}

// ZMoveMember moves members by name.
var ZMoveMember = engine.Command{
	Spec: command.Spec{
		Name: "zmovemember", Group: command.GroupSortedSet, Since: "8.12.0",
		Complexity: "O(M*log(N)) for M members moved between sorted sets of N",
		Summary:    "Moves members to another sorted set.",
		Arity:      -6,
		Flags:      command.Write | command.DenyOOM,
		Keys:       moveKeys,
		Args: []command.Arg{
			command.KeyArg("source", 0), command.KeyArg("destination", 1),
			command.OneOf("condition", command.Token("nx", "NX"), command.Token("xx", "XX")).Opt(),
			command.Block("members", command.Int("nummembers"), command.Str("member").Many()).Tok("MEMBERS"),
		},
	},
	Run: zMoveMember,
}

// scored is a member being moved, with its score. member does not point into the store, so it survives the removal.
type scored struct {
	member []byte
	score  float64
}

func zMove(c *engine.Call) error {
	var scores span
	byScores := c.Is(3, "byscore")
	high := c.Is(3, "max")
	count := int64(1)
	next := 4
	switch {
	case byScores && len(c.Argv) >= 6:
		if err := scores.parse(c, 4, 5, byScore); err != nil {
			return err
		}
		count, next = math.MaxInt64, 6
	case !high && !c.Is(3, "min"):
		return engine.ErrSyntax
	}
	if len(c.Argv) > next {
		if len(c.Argv) != next+2 || !c.Is(next, "count") {
			return engine.ErrSyntax
		}
		var ok bool
		if count, ok = integer.Parse(c.Argv[next+1]); !ok || count < 1 {
			return errCount
		}
	}
	event := "zrem"
	if high {
		event = highest.event
	} else if !byScores {
		event = lowest.event
	}
	return move(c, event, func(source, _ zsets.Set) (moved []scored) {
		from, to := 0, source.Len()
		if byScores {
			from, to = scores.ranks(source, zsets.All)
		}
		n := int(min(count, int64(to-from)))
		if n <= 0 {
			return nil
		}
		if high {
			from = to - 1
		}
		var at zsets.Cursor
		for at.Seek(source, from, high); len(moved) < n && at.Next(); {
			moved = append(moved, scored{bytes.Clone(at.Member()), at.Score()})
		}
		return moved
	})
}

func zMoveMember(c *engine.Call) error {
	var members [][]byte
	var nx, xx bool
	for i := 3; i < len(c.Argv); i++ {
		switch {
		case c.Is(i, "nx"):
			nx = true
		case c.Is(i, "xx"):
			xx = true
		case c.Is(i, "members") && members == nil && i+1 < len(c.Argv):
			n, ok := integer.Parse(c.Argv[i+1])
			if !ok || n < 1 || n > int64(len(c.Argv)-i-2) {
				return errMemberCount
			}
			members = c.Argv[i+2:][:n]
			i += 1 + len(members)
		default:
			return engine.ErrSyntax
		}
	}
	switch {
	case members == nil:
		return engine.ErrSyntax
	case nx && xx:
		return errNXAndXX
	}
	return move(c, "zrem", func(source, target zsets.Set) (moved []scored) {
		seen := map[string]bool{}
		for _, member := range members {
			score, found := source.Score(member)
			_, there := target.Score(member)
			if found && !seen[string(member)] && !(nx && there) && !(xx && !there) {
				moved, seen[string(member)] = append(moved, scored{member, score}), true
			}
		}
		return moved
	})
}

// move moves the members that choose selects from the first key to the second, and replies with them. event is the
// keyspace event for the first key.
func move(c *engine.Call, event string, choose func(source, target zsets.Set) []scored) error {
	source, err := c.Write(c.Key(1), store.ZSet)
	if err != nil {
		return err
	}
	var moved []scored
	if source.Exists() && !bytes.Equal(c.Argv[1], c.Argv[2]) {
		target, err := c.Write(c.Key(2), store.ZSet)
		if err != nil {
			return err
		}
		moved = choose(zsets.Of(source.Entry()), zsets.Of(target.Entry()))
	}
	if len(moved) == 0 {
		c.Reply.NullArray()
		return nil
	}
	size := 0
	for _, m := range moved {
		size += len(m.member)
	}
	if err := c.Afford(int64(size)); err != nil {
		return err
	}
	// Look the source up again, since opening the target for writing may have invalidated its entry.
	if source, err = c.Write(c.Key(1), store.ZSet); err != nil {
		return err
	}
	for _, m := range moved {
		at := zsets.Of(source.Entry()).Find(m.member)
		zsets.Remove(source.Edit(kind), &at)
	}
	source.DoneMany(len(moved), configs.NotifyZset, event)
	target, err := c.Write(c.Key(2), store.ZSet)
	if err != nil {
		return err
	}
	arrive(&target, moved)
	if c.WantsEffects() {
		tellMove(c, moved)
	}
	c.Reply.Array(len(moved))
	for _, m := range moved {
		c.Reply.Array(2)
		c.Reply.Bulk(m.member)
		c.Reply.Double(m.score)
	}
	return nil
}

// arrive adds the moved members to the target. If it already has them all with the same scores, nothing is changed.
func arrive(w *engine.Write, moved []scored) {
	changes := false
	for _, m := range moved {
		if at := zsets.Of(w.Entry()).Find(m.member); !at.Found || at.Score != m.score {
			zsets.Put(w.Edit(kind), &at, m.member, m.score)
			changes = true
		}
	}
	if changes {
		w.Also(configs.NotifyZset, "zadd")
	}
}

func tellMove(c *engine.Call, moved []scored) {
	removal, addition := [][]byte{[]byte("ZREM"), c.Argv[1]}, [][]byte{[]byte("ZADD"), c.Argv[2]}
	for _, m := range moved {
		removal = append(removal, m.member)
		addition = append(addition, double.Append(nil, m.score), m.member)
	}
	c.Effect(removal...)
	c.Effect(addition...)
}
