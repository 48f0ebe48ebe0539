package tidy

import "testing"

func TestSharedWords(t *testing.T) {
	run(t, []breach{
		{"read where they belong", checkSharedWords, `
-- server/commands/args/a.go --
package args
func f() { c.Is(1, "match") }
-- server/commands/keys/a.go --
package keys
func f() { c.Is(1, "replace") }
`, nil},
		{"read by a family", checkSharedWords, `
-- server/commands/keys/a.go --
package keys
func f() { c.Is(1, "match") }
`, []string{`server/commands/keys/a.go:2: "match" is read by server/commands/args, for all families`}},
	})
}
