//go:build invariants

package invariant

import "fmt"

// Enabled is true in builds with the tag `invariants`.
const Enabled = true

// Check panics with the formatted message if cond is false, which means a bug in this project.
func Check(cond bool, format string, args ...any) {
	if !cond {
		panic("BUG: " + fmt.Sprintf(format, args...))
	}
}
