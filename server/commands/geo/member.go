package geo

import (
	"valkey/frontend/command"
	"valkey/server/engine"
)

// GeoPos returns positions.
var GeoPos = engine.Command{
	Spec: command.Spec{
		Name: "geopos", Group: command.GroupGeo, Since: "3.2.0",
		Complexity: "O(N) for N members",
		Summary:    "Returns the positions of members.",
		Arity:      -2,
		Flags:      command.Readonly | command.Parallel,
		Keys:       []command.KeySpec{command.KeyAt(1, command.RO, command.Access)},
		Args:       []command.Arg{command.KeyArg("key", 0), command.Str("member").Opt().Many()},
	},
	Run: func(c *engine.Call) error {
		return eachMember(c, func(p point, ok bool) {
			if ok {
				replyPosition(c.Reply, p)
			} else {
				c.Reply.NullArray()
			}
		})
	},
}

// GeoHash returns geohashes.
var GeoHash = engine.Command{
	Spec: command.Spec{
		Name: "geohash", Group: command.GroupGeo, Since: "3.2.0",
		Complexity: "O(N) for N members",
		Summary:    "Returns the positions of members as geohashes.",
		Arity:      -2,
		Flags:      command.Readonly | command.Parallel,
		Keys:       []command.KeySpec{command.KeyAt(1, command.RO, command.Access)},
		Args:       []command.Arg{command.KeyArg("key", 0), command.Str("member").Opt().Many()},
	},
	Run: func(c *engine.Call) error {
		return eachMember(c, func(p point, ok bool) {
			if !ok {
				c.Reply.Null()
				return
			}
			var text [textLen]byte
			c.Reply.Bulk(appendText(text[:0], p))
		})
	},
}

// eachMember replies with an array, calling reply to write the element for each member that the command names.
func eachMember(c *engine.Call, reply func(p point, ok bool)) error {
	set, err := read(c, 1)
	if err != nil {
		return err
	}
	c.Reply.Array(len(c.Argv) - 2)
	for _, member := range c.Argv[2:] {
		p := set.Find(member)
		reply(pointOf(p.Score), p.Found)
	}
	return nil
}

// GeoDist returns a distance.
var GeoDist = engine.Command{
	Spec: command.Spec{
		Name: "geodist", Group: command.GroupGeo, Since: "3.2.0",
		Complexity: "O(1)",
		Summary:    "Returns the distance between two members.",
		Arity:      -4,
		Flags:      command.Readonly | command.Parallel,
		Keys:       []command.KeySpec{command.KeyAt(1, command.RO, command.Access)},
		Args:       []command.Arg{command.KeyArg("key", 0), command.Str("member1"), command.Str("member2"), unit.Opt()},
	},
	Run: geoDist,
}

func geoDist(c *engine.Call) error {
	per := 1.0
	switch {
	case len(c.Argv) > 5:
		return engine.ErrSyntax
	case len(c.Argv) == 5:
		var err error
		if per, err = metres(c, 4); err != nil {
			return err
		}
	}
	set, err := read(c, 1)
	if err != nil {
		return err
	}
	a, b := set.Find(c.Argv[2]), set.Find(c.Argv[3])
	if !a.Found || !b.Found {
		c.Reply.Null()
		return nil
	}
	replyDistance(c.Reply, distance(pointOf(a.Score), pointOf(b.Score))/per)
	return nil
}
