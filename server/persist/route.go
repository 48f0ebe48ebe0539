package persist

import (
	"slices"
	"strconv"
	"strings"

	"valkey/configs"
	"valkey/server/snapshot"
	"valkey/store"
)

// route is the way of a primary's copy into memory.
type route int

const (
	byFile  route = iota // It is stored and vetted, and then loaded in place of the data.
	beside               // It is loaded as it comes, beside the data.
	inPlace              // It is loaded as it comes, in place of the data.
)

// routeOf follows repl-diskless-load, unless that would give up data for a copy that may not load.
func (s *Storage) routeOf(c *Copy) route {
	switch s.config.ReplDisklessLoad {
	case configs.DisklessLoadDisabled:
		return byFile
	case configs.DisklessLoadOnEmptyDB:
		if s.hasNothingToLose() {
			return inPlace
		}
		return byFile
	case configs.DisklessLoadFlush:
		if s.hasNothingToLose() || !s.doubts(c.Head) {
			return inPlace
		}
	case configs.DisklessLoadSwapDB:
	}
	if s.loadsBeside() && !s.crowded {
		return beside
	}
	return byFile
}

// doubts reports whether there is a sign that a copy with this head may not load.
func (s *server) doubts(h snapshot.Head) bool {
	own := s.builtinTypes()
	for t := range s.store.OpaqueTypes {
		own = append(own, t.ID().Name())
	}
	lacksModule := slices.ContainsFunc(strings.Fields(h.Types), func(t string) bool { return !slices.Contains(own, t) })
	repairs := s.history.Missed().Commands > 0
	return lacksModule || repairs || !h.Version.Native() || h.LastDB >= s.store.Databases() ||
		!s.canGrow(h.UsedBytes-int(s.engine.Memory.Used()))
}

// needsAux is what the head of a snapshot tells doubts. A server that nobody can follow says nothing.
func (s *server) needsAux() (aux []snapshot.Aux) {
	if !s.history.Active() {
		return nil
	}
	last := 0
	for db := range s.store.Each {
		if db.Len() > 0 {
			last = max(last, db.ID())
		}
	}
	if last > 0 {
		aux = append(aux, snapshot.Aux{Name: snapshot.LastDB, Value: strconv.Itoa(last)})
	}
	if types := s.builtinTypes(); len(types) > 0 {
		aux = append(aux, snapshot.Aux{Name: snapshot.BuiltinTypes, Value: strings.Join(types, " ")})
	}
	return aux
}

// builtinTypes names the types of the built-in modules that are on.
func (s *server) builtinTypes() (names []string) {
	for t := range store.Types {
		if t.Module() != "" && s.store.Kinds().Of(t) != nil {
			names = append(names, t.String())
		}
	}
	return names
}
