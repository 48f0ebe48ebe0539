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

// newServer returns a server without worker goroutines, so every command does all of its work synchronously. The tests
// of package server cover the asynchronous path.
func newServer(t *testing.T) *enginetest.Server {
	t.Helper()
	return enginetest.NewModules(t, families.AllModules(), families.All()...)
}

// nameAsRedis configures the modules under the file names of Redis's modules, so that they behave like those.
func nameAsRedis(s *enginetest.Server) {
	for i, m := range s.Config.Loadmodule {
		s.Config.Loadmodule[i].Path = m.RedisFiles[0]
	}
}

var (
	measures   = regexp.MustCompile(`(execution_time|inverted_sz_mb|memory_sz_mb|bytes_per_record_avg), [^,\]]*`)
	longDigits = regexp.MustCompile(`(\.\d{10})\d{4,}`)
)

// steady masks the parts of replies that depend on the machine: times, sizes and the last digits of a double.
func steady(replies string) string {
	return longDigits.ReplaceAllString(measures.ReplaceAllString(replies, "$1, …"), "$1…")
}

// TestScripts runs the scripts in testdata. Those whose names begin with "redis" run with the modules loaded under
// Redis's names.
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
