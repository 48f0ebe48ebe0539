package geo

import (
	"strconv"

	"valkey/configs"
	"valkey/frontend/command"
	"valkey/server/engine"
	"valkey/store"
	"valkey/store/zsets"
)

// GeoAdd adds positions.
var GeoAdd = engine.Command{
	Spec: command.Spec{
		Name: "geoadd", Group: command.GroupGeo, Since: "3.2.0",
		Complexity: "O(log(N)) per member in a sorted set of N",
		Summary:    "Adds members with positions, or updates their positions.",
		Arity:      -5,
		Flags:      command.Write | command.DenyOOM,
		Keys:       []command.KeySpec{command.KeyAt(1, command.RW, command.Update)},
		Args: []command.Arg{
			command.KeyArg("key", 0),
			command.OneOf("condition", command.Token("nx", "NX"), command.Token("xx", "XX")).Opt().From("6.2.0"),
			command.Token("change", "CH").Opt().From("6.2.0"),
			command.Block("data", command.Dbl("longitude"), command.Dbl("latitude"), command.Str("member")).Many(),
		},
		History: []command.Change{{Version: "6.2.0", Text: "Knows `CH`, `NX` and `XX`."}},
	},
	Run: geoAdd,
}

func geoAdd(c *engine.Call) error {
	var nx, xx, countAll bool
	i := 2
words:
	for ; i < len(c.Argv); i++ {
		switch {
		case c.Is(i, "nx"):
			nx = true
		case c.Is(i, "xx"):
			xx = true
		case c.Is(i, "ch"):
			countAll = true
		default:
			break words
		}
	}
	if (len(c.Argv)-i)%3 != 0 || nx && xx {
		return engine.ErrSyntax
	}
	n, longest := (len(c.Argv)-i)/3, 0
	effect := append(append(make([][]byte, 0, i+2*n), wordZAdd), c.Argv[1:i]...)
	scores := make([]float64, n)
	for k := range scores {
		p, err := position(c, i+3*k)
		if err != nil {
			return err
		}
		bits := cellOf(p, stepMax).bits()
		// At longitude 180 the geohash exceeds 53 bits and is rounded here, just as by the ZADD that replicas run.
		scores[k] = float64(bits)
		member := c.Argv[i+3*k+2]
		effect = append(effect, strconv.AppendUint(nil, bits, 10), member)
		longest = max(longest, len(member))
	}
	if n == 0 {
		return engine.ErrSyntax
	}
	w, err := c.Write(c.Key(1), store.ZSet)
	if err != nil {
		return err
	}
	added, updated := 0, 0
	for k, score := range scores {
		member := c.Argv[i+3*k+2]
		at := zsets.Of(w.Entry()).Find(member)
		if at.Found && (nx || at.Score == score) || !at.Found && xx {
			continue
		}
		ed := w.Edit(kind)
		if added+updated == 0 && zsets.Expect(ed, n, longest) {
			at = zsets.Set{Value: ed.Value()}.Find(member)
		}
		if at.Found {
			updated++
		} else {
			added++
		}
		zsets.Put(ed, &at, member, score)
	}
	if added+updated > 0 {
		w.DoneMany(added+updated, configs.NotifyZset, "zadd")
		c.Effect(effect...)
	}
	if countAll {
		added += updated
	}
	c.Reply.Int(int64(added))
	return nil
}

var wordZAdd = []byte("ZADD")
