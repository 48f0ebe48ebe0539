package lists_test

import (
	"testing"

	"github.com/cockroachdb/datadriven"

	"valkey/server/commands/connection"
	"valkey/server/commands/keys"
	"valkey/server/commands/lists"
	"valkey/server/commands/strings"
	"valkey/server/commands/transactions"
	"valkey/server/engine/enginetest"
)

func TestScripts(t *testing.T) {
	datadriven.Walk(t, "testdata", func(t *testing.T, path string) {
		s := enginetest.New(t, lists.Commands, keys.Commands, strings.Commands, transactions.Commands, connection.Commands)
		datadriven.RunTest(t, path, func(_ *testing.T, d *datadriven.TestData) string {
			return s.Step(d.Cmd, d.Input)
		})
	})
}
