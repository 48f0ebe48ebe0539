package geo_test

import (
	"testing"

	"github.com/cockroachdb/datadriven"

	"valkey/server/commands/geo"
	"valkey/server/commands/zsets"
	"valkey/server/engine/enginetest"
)

func TestScripts(t *testing.T) {
	datadriven.Walk(t, "testdata", func(t *testing.T, path string) {
		s := enginetest.New(t, geo.Commands, zsets.Commands)
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
			return s.Step(d.Cmd, d.Input)
		})
	})
}
