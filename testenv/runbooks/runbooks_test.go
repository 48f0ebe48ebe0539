//go:build e2e

package runbooks

import (
	"os"
	"regexp"
	"slices"
	"sync"
	"testing"

	"github.com/redis/go-redis/v9/logging"

	"valkey/testenv"
)

func TestMain(m *testing.M) {
	logging.Disable()
	os.Exit(testenv.Main(m))
}

// TestRunbooks has a subtest for each recipe and topology, such as undo-a-flushall-on-cluster. The variable
// RUNBOOKS selects some by a regular expression. Unlike -run, it also holds when the test report repeats a failure.
func TestRunbooks(t *testing.T) {
	if err := missingMeans(t); err != nil {
		t.Skipf("SKIPPED: no machines for the runbooks, so none was run: %v", err)
	}
	g := readGuide(t)
	only, err := regexp.Compile(os.Getenv("RUNBOOKS"))
	noError(t, err)
	runs := 0
	for _, r := range recipes {
		runs += r.test(t, g, only)
	}
	if runs == 0 {
		t.Errorf("no recipe of contents_test.go matches %q", only)
	}
}

// test runs the recipe on its topologies. Between them, they must use every command block of its sections.
func (r recipe) test(t *testing.T, g guide, only *regexp.Regexp) (runs int) {
	t.Helper()
	var mu sync.Mutex
	unused := g.excerpt(t, r.covers.links()...).commands
	remaining := slices.Clone(r.on)
	for _, kind := range r.on {
		name := r.name + "-on-" + string(kind)
		if !only.MatchString(name) {
			continue
		}
		runs++
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newSite(t, g, r, kind)
			r.follow(s)
			s.prove()

			mu.Lock()
			defer mu.Unlock()
			unused = except(unused, s.page.taken...)
			remaining = except(remaining, kind)
			if len(remaining) == 0 && len(unused) > 0 {
				t.Errorf("no topology has run %q", unused)
			}
		})
	}
	return runs
}
