package sets

import (
	"cmp"
	"iter"
	"slices"

	"valkey/configs"
	"valkey/frontend/command"
	"valkey/server/engine"
	"valkey/store"
	"valkey/store/packed"
	"valkey/store/sets"
)

// operation combines several sets into one: an intersection, a union or a difference.
type operation struct {
	// members returns an iterator over the result. It returns nil if the result has to be built with fill, or is cheaper
	// that way.
	members func(all []sets.Set) iter.Seq[packed.Element]
	// fill builds the result as a new set in ed.
	fill func(ed *store.Edit, all []sets.Set)
}

var (
	intersection = operation{members: common, fill: fillCommon}
	union        = operation{members: anywhere, fill: sets.AddAll}
	difference   = operation{members: firstAlone, fill: fillFirstAlone}
)

// The commands that return or store the intersection, union or difference of several sets.
var (
	SInter = combine("sinter", "O(N*M) for M sets of which the smallest has N members",
		"Returns the members that several sets have in common.", &intersection)
	SUnion = combine("sunion", "O(N) for N members in all sets",
		"Returns the members that any of several sets has.", &union)
	SDiff = combine("sdiff", "O(N) for N members in all sets",
		"Returns the members of a set that several others lack.", &difference)
	SInterStore = combineStore("sinterstore", "O(N*M) for M sets of which the smallest has N members",
		"Stores the members that several sets have in common.", &intersection)
	SUnionStore = combineStore("sunionstore", "O(N) for N members in all sets",
		"Stores the members that any of several sets has.", &union)
	SDiffStore = combineStore("sdiffstore", "O(N) for N members in all sets",
		"Stores the members of a set that several others lack.", &difference)
)

func combine(name, complexity, summary string, op *operation) engine.Command {
	return engine.Command{
		Spec: command.Spec{
			Name: name, Group: command.GroupSet, Since: "1.0.0", Complexity: complexity, Summary: summary,
			Arity: -2,
			Flags: command.Readonly,
			Keys:  []command.KeySpec{command.KeyRange(1, -1, 1, command.RO, command.Access)},
			Args:  []command.Arg{command.KeyArg("key", 0).Many()},
			Tips:  []string{"nondeterministic_output_order"},
		},
		Run: func(c *engine.Call) error {
			all, err := readAll(c, 1, len(c.Argv))
			if err != nil {
				return err
			}
			members := op.members(all)
			if members == nil {
				c.Scratch(kind, func(ed *store.Edit) { op.fill(ed, all) },
					func(en store.Entry) { replyAll(c.Reply, sets.Of(en)) })
				return nil
			}
			mark, n := c.Reply.Later(), 0
			for m := range members {
				reply(c.Reply, m)
				n++
			}
			c.Reply.EndSet(mark, n)
			return nil
		},
	}
}

func combineStore(name, complexity, summary string, op *operation) engine.Command {
	return engine.Command{
		Spec: command.Spec{
			Name: name, Group: command.GroupSet, Since: "1.0.0", Complexity: complexity, Summary: summary,
			Arity: -3,
			Flags: command.Write | command.DenyOOM,
			Keys: []command.KeySpec{
				command.KeyAt(1, command.OW, command.Update), command.KeyRange(2, -1, 1, command.RO, command.Access),
			},
			Args: []command.Arg{command.KeyArg("destination", 0), command.KeyArg("key", 1).Many()},
		},
		Run: func(c *engine.Call) error {
			all, err := readAll(c, 2, len(c.Argv))
			if err != nil {
				return err
			}
			w := c.WriteAny(c.Key(1))
			n := w.Result(kind, func(ed *store.Edit) { op.fill(ed, all) }, configs.NotifySet, name)
			c.Reply.Int(int64(n))
			return nil
		},
	}
}

// readAll returns the sets at the keys in c.Argv[i:end]. A missing key yields an empty set.
func readAll(c *engine.Call, i, end int) ([]sets.Set, error) {
	all := make([]sets.Set, 0, end-i)
	for ; i < end; i++ {
		s, err := read(c, c.Key(i))
		if err != nil {
			return nil, err
		}
		all = append(all, s)
	}
	return all, nil
}

func smaller(a, b sets.Set) int { return cmp.Compare(a.Len(), b.Len()) }

// common iterates over the intersection, by looking up each member of the smallest set in the others. It sorts all by
// size.
func common(all []sets.Set) iter.Seq[packed.Element] {
	slices.SortStableFunc(all, smaller)
	return all[0].Sift(all[1:], true)
}

// fillCommon builds the intersection. As in Valkey, a result with only integers ends up as an intset, even if the
// source sets were not.
func fillCommon(ed *store.Edit, all []sets.Set) {
	slices.SortStableFunc(all, smaller)
	sets.Begin(ed, all[0].Ints())
	sets.AddSifted(ed, all[0], all[1:], true)
	sets.Compact(ed)
}

// lookMax is the most sets for which a union is computed by looking each member up in the earlier sets.
const lookMax = 4

// anywhere iterates over the union of all, skipping the members that an earlier set has. It returns nil if there are
// more than lookMax sets, or if all are intsets, whose union must come in ascending order.
func anywhere(all []sets.Set) iter.Seq[packed.Element] {
	if len(all) > lookMax || !slices.ContainsFunc(all, func(s sets.Set) bool { return !s.Ints() }) {
		return nil
	}
	return func(yield func(packed.Element) bool) {
		for i, s := range all {
			for m := range s.Sift(all[:i], false) {
				if !yield(m) {
					return
				}
			}
		}
	}
}

// firstAlone iterates over the difference, by looking up each member of the first set in the others. It returns nil if
// the others are many and small, since removing their members from a copy of the first is then cheaper.
func firstAlone(all []sets.Set) iter.Seq[packed.Element] {
	looked, taken := 0, 0
	for _, s := range all {
		if s.Len() > 0 {
			looked += all[0].Len()
			taken += s.Len()
		}
	}
	if looked/2 > taken {
		return nil
	}
	return all[0].Sift(all[1:], false)
}

func fillFirstAlone(ed *store.Edit, all []sets.Set) {
	if firstAlone(all) != nil {
		sets.AddSifted(ed, all[0], all[1:], false)
		return
	}
	sets.AddSifted(ed, all[0], nil, true)
	for _, s := range all[1:] {
		for m := range s.Each {
			sets.RemoveMember(ed, m)
		}
	}
}
