package tidy

import "testing"

func TestDiscards(t *testing.T) {
	const past = " gives data up past server/persist/discard.go"
	run(t, []breach{{"paths round the gate", checkDiscards, `-- server/persist/discard.go --
package persist
func flush() { e.Keyspace.FlushAll(true) }
-- server/persist/a.go --
package persist
func dropTail() { e.Keyspace.FlushAll(true) }
func a() { e.Keyspace.Exchange(b); log.Flush() }
func b() { permit{s: s}.flush() }
func c() { f.install() }
-- server/replica/a.go --
package replica
func dropTail() { keyspace.FlushAll(true) }`, []string{
		"server/persist/a.go:3: Exchange" + past, "server/persist/a.go:4: a permit" + past,
		"server/persist/a.go:5: install" + past, "server/replica/a.go:2: FlushAll" + past,
	}}})
}
