package tidy

import "testing"

func TestWrites(t *testing.T) {
	run(t, []breach{
		{"reads, and what only looks like the store", checkWrites, `
-- server/commands/keys/a.go --
package keys
func f(c *engine.Call) {
	c.DB.Len()
	c.Store.DB(1).Find(nil, 0)
	for db := range c.Store.Each {
		db.Scan(0, nil)
	}
	for e := range hash.Each {
		use(e.Key)
	}
	g(c.Client.DB, it.DB)
	w.SetExpire(1)
}
-- server/engine/write.go --
package engine
func f(c *Call) { c.DB.Unlink(nil, 0) }
-- server/engine/enginetest/a.go --
package enginetest
func f() { s.Store.Flush() }
`, nil},
		{"mutators", checkWrites, `
-- server/commands/keys/a.go --
package keys
func f(c *engine.Call) {
	c.DB.Unlink(nil, 0)
	c.Store.Swap(0, 1)
	c.Store.DB(1).SetExpire(e, 1)
	for db := range c.Store.Each {
		db.Flush(true)
	}
}
`, []string{
			"server/commands/keys/a.go:3: Unlink changes the store bypassing engine.Write",
			"server/commands/keys/a.go:4: Swap changes the store bypassing engine.Write",
			"server/commands/keys/a.go:5: SetExpire changes the store bypassing engine.Write",
			"server/commands/keys/a.go:7: Flush changes the store bypassing engine.Write",
		}},
		{"handed on", checkWrites, `
-- server/commands/keys/a.go --
package keys
import "valkey/store"
func f(c *engine.Call) {
	db := c.DB
	g(c.Store.DB(1))
	var h func(*store.DB)
}
`, []string{
			"server/commands/keys/a.go:4: the store is handed on, bypassing engine.Write",
			"server/commands/keys/a.go:5: the store is handed on, bypassing engine.Write",
			"server/commands/keys/a.go:6: a *store.DB in a family goes bypassing engine.Write",
		}},
	})
}
