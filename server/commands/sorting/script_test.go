package sorting_test

import (
	"testing"

	"github.com/cockroachdb/datadriven"

	"valkey/server/commands/hashes"
	"valkey/server/commands/keys"
	"valkey/server/commands/lists"
	"valkey/server/commands/sets"
	"valkey/server/commands/sorting"
	"valkey/server/commands/strings"
	"valkey/server/engine/enginetest"
)

func TestScripts(t *testing.T) {
	datadriven.Walk(t, "testdata", func(t *testing.T, path string) {
		s := enginetest.New(t, hashes.Commands, keys.Commands, lists.Commands, sets.Commands, sorting.Commands,
			strings.Commands)
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
			return s.Step(d.Cmd, d.Input)
		})
	})
}
