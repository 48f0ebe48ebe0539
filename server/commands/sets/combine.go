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

// operation makes one set of several.
type operation struct {
	// members yields the members one by one, or is nil where making the set first costs less.
	members func(all []sets.Set) iter.Seq[packed.Element]
	// fill makes the set.
	fill func(ed *store.Edit, all []sets.Set)
}

var (
	intersection = operation{members: common, fill: fillCommon}
	union        = operation{members: anywhere, fill: sets.AddAll}
	difference   = operation{members: firstAlone, fill: fillFirstAlone}
)

// The commands that reply or store what they make of several sets.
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

// readAll returns the sets at the keys from argument i to before end; one that is missing is empty.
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

// common goes over the smallest set and looks into the others. It brings the smallest to the front.
func common(all []sets.Set) iter.Seq[packed.Element] {
	slices.SortStableFunc(all, smaller)
	return all[0].Sift(all[1:], true)
}

// fillCommon has numbers that were members of a set with texts become one of numbers alone at the end, as in Valkey.
func fillCommon(ed *store.Edit, all []sets.Set) {
	slices.SortStableFunc(all, smaller)
	sets.Begin(ed, all[0].Ints())
	sets.AddSifted(ed, all[0], all[1:], true)
	sets.Compact(ed)
}

// lookMax is in how many sets a member is looked for to find out whether it was there before.
const lookMax = 4

// anywhere leaves out what an earlier set had. Of numbers alone it is nil: they are to come in rising order.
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

// firstAlone looks for the members of the first set in the others; where those are many and small it is nil, as taking
// theirs away costs less.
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
