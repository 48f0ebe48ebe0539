package tidy

import "testing"

func TestLeaders(t *testing.T) {
	run(t, []breach{
		{"begun by the gate", checkLeaders, `
-- sentinel/monitor/insync/gate.go --
package insync
import "valkey/protocol/syncset"
var x = syncset.Set{Members: nil}
`, nil},
		{"begun elsewhere", checkLeaders, `
-- sentinel/monitor/a.go --
package monitor
import "valkey/protocol/syncset"
var x = syncset.Set{Members: nil}
`, []string{"sentinel/monitor/a.go:3: a Set chooses a primary, which is left to sentinel/monitor/insync/gate.go"}},
	})
}
