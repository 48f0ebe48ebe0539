package tidy

import "testing"

func TestChangeGate(t *testing.T) {
	const past = " is read past the change gate"
	const gate = `-- server/engine/state/state.go --
package state
const ( Loading = 1 << iota; Paused; Novel; Busy )
-- server/engine/waiting/pauses.go --
package waiting
type Pauses struct{}
func (p *Pauses) Holds() bool { return false }
-- server/engine/change/change.go --
package change
import "valkey/server/engine/state"
const Closing = state.Loading | state.Paused | state.Novel
`
	check := checkChangeGate(map[string][]string{"Loading": {"persist/loading.go"}})
	run(t, []breach{
		{"every state of Closing", check, gate + `-- server/persist/loading.go --
package persist
import bits "valkey/server/engine/state"
const allowed = bits.Loading | bits.Busy
const novel = bits.Novel
-- server/persist/other.go --
package persist
import ("valkey/server/engine/state"; "valkey/server/engine/waiting")
const closed = state.Loading
func paused(p *waiting.Pauses) bool { return p.Holds() }`, []string{
			"server/persist/loading.go:4: state.Novel" + past,
			"server/persist/other.go:3: state.Loading" + past,
			"server/persist/other.go:4: state.Paused" + past,
		}},
		{"a needless entry", check, gate + "-- server/persist/loading.go --\npackage persist",
			[]string{"server/persist/loading.go: is listed for state.Loading, which it does not use"}},
		{"no gate", check, "-- server/a.go --\npackage server", []string{"server/engine/change: Closing names no state"}},
	})
}
