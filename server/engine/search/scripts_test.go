package search_test

import (
	"testing"

	"github.com/cockroachdb/datadriven"

	"valkey/server/engine/enginetest"
	"valkey/server/engine/families"
)

// newServer has no goroutines, so every command does all of its work at once. Package server tests the other way.
func newServer(t *testing.T) *enginetest.Server {
	t.Helper()
	return enginetest.NewModules(t, families.AllModules(), families.All()...)
}

func TestScripts(t *testing.T) {
	datadriven.Walk(t, "testdata", func(t *testing.T, path string) {
		s := newServer(t)
		datadriven.RunTest(t, path, func(_ *testing.T, d *datadriven.TestData) string { return s.Step(d.Cmd, d.Input) })
	})
}
