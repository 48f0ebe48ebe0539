package persist

import (
	"maps"
	"slices"
	"strconv"

	"valkey/frontend/command"
	"valkey/server/aof"
)

// skippedMax bounds the names that a skipper remembers.
const skippedMax = 64

// skipper leaves the commands and values of C modules out of a replay, so that the other keys can be recovered.
type skipper struct {
	catalog *command.Catalog
	skipped map[string]bool
}

func newSkipper(catalog *command.Catalog) *skipper { return &skipper{catalog, map[string]bool{}} }

func (s *skipper) dropCommands(b *aof.Batch) {
	b.Commands = slices.DeleteFunc(b.Commands, func(c aof.Command) bool {
		_, isKnown := s.catalog.Find(c.Argv)
		if !isKnown {
			s.note("the command ", string(c.Argv[0]))
		}
		return !isKnown
	})
}

func (s *skipper) dropValue(moduleType string) { s.note("values of the type ", moduleType) }

func (s *skipper) note(kind, name string) {
	if len(s.skipped) < skippedMax {
		s.skipped[kind+strconv.Quote(name)] = true
	}
}

func (s *skipper) names() []string { return slices.Sorted(maps.Keys(s.skipped)) }
