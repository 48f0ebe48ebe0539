package tidy

import "testing"

func TestDiscards(t *testing.T) {
	const past = " gives data up past server/persist/discard.go"
	const gate = `-- server/engine/keyspace/keyspace.go --
package keyspace
type Keyspace struct{}
func (k *Keyspace) FlushAll(lazy bool) { k.Flush(0) }
func (k *Keyspace) Flush(db int) {}
-- server/persist/discard.go --
package persist
import "valkey/server/engine/keyspace"
type server struct{ data *keyspace.Keyspace }
type permit struct{ s *server }
type copyFile struct{}
func (f *copyFile) install() {}
func (p permit) flush() { p.s.data.FlushAll(true) }
`
	run(t, []breach{
		{"however the keyspace is reached", checkDiscards, gate + `-- server/replica/a.go --
package replica
import ks "valkey/server/engine/keyspace"
type wrapper struct{ *ks.Keyspace }
func a(w wrapper) { k := w.Keyspace; k.FlushAll(true) }
func b(w wrapper) { w.Flush(0) }
func c(w wrapper) func(bool) { return w.FlushAll }
func d(i interface{ FlushAll(bool) }) { i.FlushAll(true) }
func e() { unresolved.FlushAll(true) }
func dropTail(w wrapper) { w.FlushAll(true) }`, []string{
			"server/replica/a.go:4: FlushAll" + past, "server/replica/a.go:5: Flush" + past,
			"server/replica/a.go:6: FlushAll" + past, "server/replica/a.go:7: FlushAll" + past,
			"server/replica/a.go:8: FlushAll" + past, "server/replica/a.go:9: FlushAll" + past,
		}},
		{"forged permits", checkDiscards, gate + `-- server/persist/a.go --
package persist
func a(s *server) { permit{s: s}.flush() }
func b(s *server) { _ = []permit{{s}} }
func c(s *server) { var p permit; p.s = s }
func d(f *copyFile) { f.install() }`, []string{
			"server/persist/a.go:2: a permit" + past, "server/persist/a.go:3: a permit" + past,
			"server/persist/a.go:4: a permit" + past, "server/persist/a.go:5: install" + past,
		}},
		{"namesakes and ordered discards", checkDiscards, gate + `-- server/persist/a.go --
package persist
import "bufio"
func a(keyspace *bufio.Writer, i interface{ Flush() error }) { keyspace.Flush(); i.Flush() }
func dropTail(s *server) { s.data.FlushAll(true) }`, nil},
	})
}
