package geo

import (
	"valkey/frontend/command"
	"valkey/server/engine"
	"valkey/store/zsets"
)

var (
	from = command.OneOf("from",
		command.Str("member").Tok("FROMMEMBER"),
		command.Block("fromlonlat", command.Dbl("longitude"), command.Dbl("latitude")).Tok("FROMLONLAT")).Opt()
	by = command.OneOf("by",
		command.Block("circle", command.Dbl("radius").Tok("BYRADIUS"), unit),
		command.Block("box", command.Dbl("width").Tok("BYBOX"), command.Dbl("height"), unit),
		command.Block("polygon", command.Int("num-vertices").Tok("BYPOLYGON"),
			command.Block("vertices", command.Dbl("longitude"), command.Dbl("latitude")).Many()).From("9.0.0"))
	sorted  = command.OneOf("order", command.Token("asc", "ASC"), command.Token("desc", "DESC")).Opt()
	early   = command.Token("any", "ANY").Opt()
	limit   = command.Block("count-block", command.Int("count").Tok("COUNT"), early).Opt()
	history = []command.Change{
		{Version: "7.0.0", Text: "Takes units in capitals."},
		{Version: "9.0.0", Text: "Knows `BYPOLYGON`."},
	}
)

const searchCosts = "O(N+log(M)) for N members in the cells around the shape and M in it"

// GeoSearch returns the members within a shape.
var GeoSearch = engine.Command{
	Spec: command.Spec{
		Name: "geosearch", Group: command.GroupGeo, Since: "6.2.0",
		Complexity: searchCosts,
		Summary:    "Returns the members within a circle, a box or a polygon.",
		Arity:      -7,
		Flags:      command.Readonly | command.Parallel,
		Keys:       []command.KeySpec{command.KeyAt(1, command.RO, command.Access)},
		Args: []command.Arg{
			command.KeyArg("key", 0), from, by, sorted, limit,
			command.Token("withcoord", "WITHCOORD").Opt(),
			command.Token("withdist", "WITHDIST").Opt(),
			command.Token("withhash", "WITHHASH").Opt(),
		},
		History: history,
	},
	Run: func(c *engine.Call) error { return geoSearch(c, 1, false) },
}

// GeoSearchStore stores the members within a shape.
var GeoSearchStore = engine.Command{
	Spec: command.Spec{
		Name: "geosearchstore", Group: command.GroupGeo, Since: "6.2.0",
		Complexity: searchCosts,
		Summary:    "Stores the members within a circle, a box or a polygon at another key.",
		Arity:      -8,
		Flags:      command.Write | command.DenyOOM,
		Keys: []command.KeySpec{
			command.KeyAt(1, command.OW, command.Update), command.KeyAt(2, command.RO, command.Access),
		},
		Args: []command.Arg{
			command.KeyArg("destination", 0), command.KeyArg("source", 1), from, by, sorted, limit,
			command.Token("storedist", "STOREDIST").Opt(),
		},
		History: history,
	},
	Run: func(c *engine.Call) error { return geoSearch(c, 2, true) },
}

// areaOptions records which of the options FROMMEMBER, FROMLONLAT, BYRADIUS, BYBOX and BYPOLYGON have been seen.
type areaOptions struct{ member, position, radius, box, polygon bool }

func geoSearch(c *engine.Call, key int, store bool) error {
	set, err := read(c, key)
	if err != nil {
		return err
	}
	s := search{event: "geosearchstore"}
	if store {
		s.storeAt = 1
	}
	var where areaOptions
	for i := key + 1; i < len(c.Argv); i++ {
		last, known, err := s.parseWord(c, i)
		switch {
		case err != nil:
			return err
		case known:
			i = last
		case store && c.Is(i, "storedist"):
			s.storeDistance = true
		default:
			if i, err = s.parseArea(c, i, set, &where); err != nil {
				return err
			}
		}
	}
	switch {
	case store && (s.withDistance || s.withHash || s.withPosition):
		return errSearchStoreWith
	case !where.member && !where.position && !where.polygon:
		return errFrom(c)
	case !where.radius && !where.box && !where.polygon:
		return errBy(c)
	case s.any && s.count == 0:
		return errAny
	}
	s.finish(c, set)
	return nil
}

// parseArea parses the FROM… or BY… option at argument i, with its values, and returns the index of the last argument
// consumed.
func (s *search) parseArea(c *engine.Call, i int, set zsets.Set, w *areaOptions) (last int, err error) {
	more := len(c.Argv) - i - 1
	switch {
	case more >= 1 && !w.position && !w.polygon && c.Is(i, "frommember"):
		w.member = true
		return i + 1, s.around(set, c.Argv[i+1])
	case more >= 2 && !w.member && !w.polygon && c.Is(i, "fromlonlat"):
		w.position = true
		s.center, err = position(c, i+1)
		return i + 2, err
	case more >= 2 && !w.box && !w.polygon && c.Is(i, "byradius"):
		w.radius = true
		return i + 2, s.parseCircle(c, i+1)
	case more >= 3 && !w.radius && !w.polygon && c.Is(i, "bybox"):
		w.box = true
		return i + 3, s.parseBox(c, i+1)
	case more >= 2 && *w == areaOptions{} && c.Is(i, "bypolygon"):
		w.polygon = true
		return s.parsePolygon(c, i+1)
	}
	return i, engine.ErrSyntax
}

// around centers the search on member's position. For an empty set it does nothing, since the search will find nothing
// anyway.
func (s *search) around(set zsets.Set, member []byte) error {
	if set.Len() == 0 {
		return nil
	}
	p := set.Find(member)
	if !p.Found {
		return errMember(member)
	}
	s.center = pointOf(p.Score)
	return nil
}

// parseWord parses argument i if it is an option common to all searches, such as WITHDIST or COUNT. It returns the
// index of the last argument consumed; known is false for any other word.
func (s *search) parseWord(c *engine.Call, i int) (last int, known bool, err error) {
	switch {
	case c.Is(i, "withdist"):
		s.withDistance = true
	case c.Is(i, "withhash"):
		s.withHash = true
	case c.Is(i, "withcoord"):
		s.withPosition = true
	case c.Is(i, "any"):
		s.any = true
	case c.Is(i, "asc"):
		s.order = nearest
	case c.Is(i, "desc"):
		s.order = farthest
	case c.Is(i, "count") && i+1 < len(c.Argv):
		if s.count, err = c.Int(i + 1); err == nil && s.count <= 0 {
			err = errCount
		}
		return i + 1, true, err
	default:
		return i, false, nil
	}
	return i, true, nil
}
