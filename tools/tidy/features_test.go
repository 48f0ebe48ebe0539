package tidy

import "testing"

func TestFeatures(t *testing.T) {
	run(t, []breach{{"a type of the same name is not enough", checkFeatures, `
-- server/a/a.go --
package a
import "valkey/server/engine"
func f() { engine.Feature[Host](nil); engine.Feature[*State](nil) }
-- server/b/b.go --
package b
import ("valkey/server/engine"; "valkey/server/a")
func f() { engine.Register[Host](nil, nil); engine.Register[*a.State](nil, nil) }`,
		[]string{"server/a/a.go:3: no feature is registered as valkey/server/a.Host"}}})
}
