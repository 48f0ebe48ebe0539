package search_test

import (
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"

	"valkey/server/commands/families"
	"valkey/server/engine/enginetest"
)

// newServer has no goroutines, so every command does all of its work at once. Package server tests the other way.
func newServer(t *testing.T) *enginetest.Server {
	t.Helper()
	return enginetest.NewModules(t, families.AllModules(), families.All()...)
}

// nameAsRedis gives the modules the names of Redis's libraries.
func nameAsRedis(s *enginetest.Server) {
	for i, m := range s.Config.Loadmodule {
		s.Config.Loadmodule[i].Path = m.RedisFiles[0]
	}
}

var (
	measures   = regexp.MustCompile(`(execution_time|inverted_sz_mb|memory_sz_mb|bytes_per_record_avg), [^,\]]*`)
	longDigits = regexp.MustCompile(`(\.\d{10})\d{4,}`)
)

// steady leaves out of replies what depends on the machine: times, sizes and the last digits of a double.
func steady(replies string) string {
	return longDigits.ReplaceAllString(measures.ReplaceAllString(replies, "$1, …"), "$1…")
}

// TestScripts runs the scripts whose names begin with "redis" under those names.
func TestScripts(t *testing.T) {
	datadriven.Walk(t, "testdata", func(t *testing.T, path string) {
		s := newServer(t)
		if strings.HasPrefix(filepath.Base(path), "redis") {
			nameAsRedis(s)
		}
		datadriven.RunTest(t, path, func(_ *testing.T, d *datadriven.TestData) string {
			return steady(s.Step(d.Cmd, d.Input))
		})
	})
}
