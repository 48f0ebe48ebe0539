package hyperloglog_test

import (
	"testing"

	"github.com/cockroachdb/datadriven"

	"valkey/server/commands/hyperloglog"
	"valkey/server/commands/keys"
	"valkey/server/commands/strings"
	"valkey/server/engine/enginetest"
)

func TestScripts(t *testing.T) {
	datadriven.Walk(t, "testdata", func(t *testing.T, path string) {
		s := enginetest.New(t, hyperloglog.Commands, keys.Commands, strings.Commands)
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
			return s.Step(d.Cmd, d.Input)
		})
	})
}
