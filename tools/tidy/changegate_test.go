package tidy

import "testing"

func TestChangeGate(t *testing.T) {
	run(t, []breach{{"another package's state", checkChangeGate, `
-- server/persist/a.go --
package persist
import "valkey/server/engine/gate"
const closed = gate.Restoring | gate.StreamBlocked | gate.Replica`,
		[]string{"server/persist/a.go:3: gate.StreamBlocked is read past the change gate"}}})
}
