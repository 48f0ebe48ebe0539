package geo

import (
	"valkey/frontend/command"
	"valkey/server/engine"
)

// The older search commands, which support only circles.
var (
	GeoRadius = radiusCommand("georadius", "3.2.0", "Returns or stores the members within a circle around a position.",
		false, true)
	GeoRadiusRO = radiusCommand("georadius_ro", "3.2.10", "Returns the members within a circle around a position.",
		false, false)
	GeoRadiusByMember = radiusCommand("georadiusbymember", "3.2.0",
		"Returns or stores the members within a circle around another.", true, true)
	GeoRadiusByMemberRO = radiusCommand("georadiusbymember_ro", "3.2.10",
		"Returns the members within a circle around another.", true, false)
)

func radiusCommand(name, since, summary string, byMember, stores bool) engine.Command {
	spec := command.Spec{
		Name: name, Group: command.GroupGeo, Since: since,
		Complexity: searchCosts,
		Summary:    summary,
		Arity:      -6,
		Flags:      command.Readonly,
		Keys:       []command.KeySpec{command.KeyAt(1, command.RO, command.Access)},
		Args:       []command.Arg{command.KeyArg("key", 0), command.Dbl("longitude"), command.Dbl("latitude")},
	}
	spec.History = []command.Change{
		{Version: "6.2.0", Text: "Knows `ANY` behind `COUNT`."}, {Version: "7.0.0", Text: "Takes units in capitals."},
	}
	limit := limit
	first := 6 // the index of the first argument after the circle's radius and unit
	if byMember {
		first--
		spec.Arity = -first
		spec.Args = []command.Arg{command.KeyArg("key", 0), command.Str("member")}
	} else {
		limit.Args = []command.Arg{limit.Args[0], early.From("6.2.0")}
	}
	spec.Args = append(spec.Args,
		command.Dbl("radius"), unit,
		command.Token("withcoord", "WITHCOORD").Opt(),
		command.Token("withdist", "WITHDIST").Opt(),
		command.Token("withhash", "WITHHASH").Opt(),
		limit, sorted)
	if stores {
		spec.Flags = command.Write | command.DenyOOM
		for _, word := range []string{"STORE", "STOREDIST"} {
			k := command.KeyAfter(word, first, command.OW, command.Update)
			k.Flags |= command.VariableFlags
			spec.Keys = append(spec.Keys, k)
		}
		spec.FindKeys = findRadiusKeys
		spec.Args = append(spec.Args, command.OneOf("store",
			command.KeyArg("storekey", 1).Tok("STORE").Shown("key"),
			command.KeyArg("storedistkey", 2).Tok("STOREDIST").Shown("key")).Opt())
	}
	return engine.Command{
		Spec: spec,
		Run:  func(c *engine.Call) error { return geoRadius(c, first, byMember, stores) },
	}
}

// findRadiusKeys returns the source key and, with STORE or STOREDIST, the destination key. If several destinations are
// given, the last wins.
func findRadiusKeys(argv [][]byte, dst []command.KeyRef) ([]command.KeyRef, error) {
	dst = append(dst, command.KeyRef{Index: 1, Flags: command.RO | command.Access})
	at := 0
	for i := 5; i+1 < len(argv); i++ {
		if command.IsToken(argv[i], "STORE") || command.IsToken(argv[i], "STOREDIST") {
			i++
			at = i
		}
	}
	if at > 0 {
		dst = append(dst, command.KeyRef{Index: at, Flags: command.OW | command.Update})
	}
	return dst, nil
}

func geoRadius(c *engine.Call, first int, byMember, stores bool) error {
	set, err := read(c, 1)
	if err != nil {
		return err
	}
	s := search{event: "georadiusstore"}
	switch {
	case !byMember:
		if s.center, err = position(c, 2); err != nil {
			return err
		}
		err = s.parseCircle(c, first-2)
	case set.Len() > 0: // For an empty set, the member and the radius are not even parsed.
		if err = s.around(set, c.Argv[2]); err != nil {
			return err
		}
		err = s.parseCircle(c, first-2)
	}
	if err != nil {
		return err
	}
	for i := first; i < len(c.Argv); i++ {
		last, known, err := s.parseWord(c, i)
		switch {
		case err != nil:
			return err
		case known:
			i = last
		case stores && i+1 < len(c.Argv) && (c.Is(i, "store") || c.Is(i, "storedist")):
			s.storeDistance = c.Is(i, "storedist")
			i++
			s.storeAt = i
		default:
			return engine.ErrSyntax
		}
	}
	switch {
	case s.storeAt > 0 && (s.withDistance || s.withHash || s.withPosition):
		return errStoreWith
	case s.any && s.count == 0:
		return errAny
	}
	s.finish(c, set)
	return nil
}
