package persist

import (
	"maps"
	"slices"
	"strconv"

	"valkey/frontend/command"
	"valkey/server/aof"
	"valkey/store"
	"valkey/store/rdb"
)

// skippedMax bounds the names that a skipper remembers.
const skippedMax = 64

// skipper leaves the commands and values of C modules out of a replay, so that the other keys can be recovered.
type skipper struct {
	catalog *command.Catalog
	kinds   *store.Kinds
	skipped map[string]bool
}

func newSkipper(catalog *command.Catalog, kinds *store.Kinds) *skipper {
	return &skipper{catalog, kinds, map[string]bool{}}
}

func (s *skipper) dropCommands(b *aof.Batch) {
	for i := range b.Commands {
		s.dropRestored(&b.Commands[i])
	}
	b.Commands = slices.DeleteFunc(b.Commands, func(c aof.Command) bool {
		_, isKnown := s.catalog.Find(c.Argv)
		if !isKnown {
			s.note("the command ", string(c.Argv[0]))
		}
		return !isKnown
	})
}

// dropRestored turns the RESTORE of a module's value into a DEL, since it may replace another value.
func (s *skipper) dropRestored(c *aof.Command) {
	const payload = 3
	if len(c.Argv) <= payload {
		return
	}
	name, needsLibrary := rdb.LibraryType(c.Argv[payload], s.kinds)
	if !needsLibrary {
		return
	}
	if d, isKnown := s.catalog.Find(c.Argv); isKnown && (d.Name == "restore" || d.Name == "restore-asking") {
		s.dropValue(name)
		c.Argv = [][]byte{[]byte("DEL"), c.Argv[1]}
	}
}

func (s *skipper) dropValue(moduleType string) { s.note("values of the type ", moduleType) }

func (s *skipper) note(kind, name string) {
	if len(s.skipped) < skippedMax {
		s.skipped[kind+strconv.Quote(name)] = true
	}
}

func (s *skipper) names() []string { return slices.Sorted(maps.Keys(s.skipped)) }
