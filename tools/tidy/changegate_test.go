package tidy

import "testing"

func TestChangeGate(t *testing.T) {
	run(t, []breach{{"another package's state", checkChangeGate, `
-- server/persist/a.go --
package persist
import "valkey/server/engine/state"
const closed = state.Restoring | state.StreamBlocked | state.Replica`,
		[]string{"server/persist/a.go:3: state.StreamBlocked is read past the change gate"}}})
}
