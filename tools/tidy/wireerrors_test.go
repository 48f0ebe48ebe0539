package tidy

import "testing"

func TestWireErrors(t *testing.T) {
	const text = "the text of a wire error belongs in the package's errors.go"
	run(t, []breach{
		{"a constant, a format and a sum", checkWireErrors, `
-- server/commands/keys/a.go --
package keys

import (
	"valkey/frontend/resp"
	"valkey/server/engine"
)

const errA = resp.Error("ERR a")

func b(n int) error { return engine.Errorf("%d", n) }

func c(s string) error { return resp.Error("ERR " + s + "!") }
-- server/engine/b.go --
package engine

func d() error { return Errorf("no") }
-- sentinel/a.go --
package sentinel

import "valkey/frontend/resp"

const errA = resp.Error("ERR a")
`, []string{
			"server/commands/keys/a.go:8: " + text, "server/commands/keys/a.go:10: " + text,
			"server/commands/keys/a.go:12: " + text,
			"server/engine/b.go:3: " + text, "sentinel/a.go:5: " + text,
		}},
		{"strings with a code", checkWireErrors, `
-- server/a.go --
package server

const a, code = "ERR a", "ERR "

func b() { say("-NOPERM b\r\n") }
`, []string{"server/a.go:3: " + text, "server/a.go:5: " + text}},
		{"what is passed on, what is no wire error, and the right place", checkWireErrors, `
-- server/commands/keys/a.go --
package keys

import (
	"fmt"

	"valkey/frontend/resp"
	"valkey/server/engine"
)

func a(err error) error { return engine.Errorf("%s", err) }

func b(text string) error { return resp.Error(text) }

func c() error { return fmt.Errorf("keys: no") }
-- server/commands/keys/errors.go --
package keys

import "valkey/frontend/resp"

const errA = resp.Error("ERR a")
-- cli/a.go --
package cli

import "valkey/frontend/resp"

const errA = resp.Error("ERR a")
`, nil},
	})
}
