package tidy

import (
	"slices"
	"testing"
)

func TestSequential(t *testing.T) {
	tr := fixture(t, `-- pure/quiet/a.go --
package quiet
-- pure/raced/a_test.go --
package raced
func f() { go g() }
-- pure/raced/b.go --
package raced
-- pure/grouped/a_test.go --
package grouped
func f() { wg.Go(g) }
-- shell/a.go --
package shell`)
	got := sequential(tr, []room{{path: "pure/...", pure: true}, {path: "shell"}})
	if !slices.Equal(got, []string{"pure/quiet"}) {
		t.Errorf("the race tier would leave out %v", got)
	}
}
