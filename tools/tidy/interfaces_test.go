package tidy

import "testing"

func TestInterfaces(t *testing.T) {
	run(t, []breach{
		{"at the limit, or elsewhere", checkInterfaces, `
-- server/a.go --
package server
type I interface { a(); b(); c(); d(); e(); f(); g() }
-- store/a.go --
package store
type I interface { a(); b(); c(); d(); e(); f(); g(); h() }
`, nil},
		{"above it by what is embedded", checkInterfaces, `
-- frontend/session/a.go --
package session
type I interface { A(); B(); C(); D() }
-- server/a.go --
package server
import "valkey/frontend/session"
type J interface { e(); f(); g() }
type K interface { session.I; J; h() }
`, []string{"server/a.go:4: an interface of 8 methods, 7 at most: split it by role"}},
	})
}
