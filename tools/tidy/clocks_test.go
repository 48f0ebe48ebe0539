package tidy

import "testing"

func TestClocks(t *testing.T) {
	const steps = " is by the wall clock, which may step: use a clock.Instant, or add the file to wallUsers"
	run(t, []breach{{"deadlines by the wall clock", checkClocks, `-- server/a.go --
package server
func a() { until = time.Now().UnixMilli() + 100 }
func b() { until = e.Wall().Ms() + 100 }
func c() { until = e.Now().AddMs(100); conn.SetDeadline(time.Unix(1, 0)) }
-- server/commands/keys/a.go --
package keys
func a() { at = c.Wall().Ms() + 100 }`, []string{"server/a.go:2: UnixMilli" + steps, "server/a.go:3: Wall" + steps}}})
}
