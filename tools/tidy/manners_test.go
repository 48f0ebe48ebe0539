package tidy

import "testing"

func TestManners(t *testing.T) {
	run(t, []breach{
		{"globals", checkGlobals, "-- a/a.go --\npackage a\nvar n int\nvar m = map[int]int{}\n" +
			"func f() { n++; m[1] = 2; k := n; k++; n := 1; n++ }\n" +
			"-- a/b.go --\npackage a\nfunc g() { n = 2 }\nfunc h(m []int) { m[0] = 1 }", []string{
			"a/a.go:4: package variable n is written: state has an owner",
			"a/a.go:4: package variable m is written: state has an owner",
			"a/b.go:2: package variable n is written: state has an owner"}},
		{"names", checkNames, "-- a/utils.go --\npackage a\n-- a/helpers_test.go --\npackage a\n-- a/cut.go --\npackage a",
			[]string{"a/utils.go: name the file after its main noun", "a/helpers_test.go: name the file after its main noun"}},
		{"words", checkWords, "-- a/a.go --\npackage a\n// the old word is \"slave\"; the SLAVES went\n" +
			"var masterHost = \"master_host\"", []string{
			"a/a.go:2: comment says SLAVE outside quotes: say primary or replica",
			"a/a.go:3: masterHost: say primary or replica"}},
		{"machine", checkMachinePaths, "-- README.md --\nsee \"/home/me/x\"\nand /var/lib/home/x", []string{
			"README.md:1: names a folder of one machine"}},
	})
}

func TestCommands(t *testing.T) {
	const head = "-- f/f.go --\npackage f\nimport \"valkey/server/engine\"\n"
	run(t, []breach{
		{"listed", checkCommands, head + "var A = engine.Command{Sub: subs()}\nvar B = engine.Command{}\n" +
			"func subs() []engine.Command { return []engine.Command{B} }\nvar Commands = []engine.Command{A}", nil},
		{"forgotten", checkCommands, head + "var A = engine.Command{}\nvar B engine.Command = other()\n" +
			"var c = &engine.Command{}\nvar Commands = []engine.Command{A}", []string{
			"f/f.go:4: B is not in the list Commands of its package", "f/f.go:5: c is not in the list Commands of its package"}},
		{"no list", checkCommands, head + "var A = engine.Command{}", []string{
			"f/f.go:3: A is not in the list Commands of its package"}},
		{"list elsewhere in the package", checkCommands, head + "var A = engine.Command{}\n" +
			"-- f/list.go --\npackage f\nvar Commands = []any{A}", nil},
	})
}

func TestDocuments(t *testing.T) {
	run(t, []breach{
		{"paths", checkDocPaths, "-- docs/a.md --\n# Paths\n" +
			"`server/engine` `server/commands/strings/get.go` `get.go` `go test ./server/...` `a/b` " +
			"`server/engine.T.mu` `lost.go`\n" +
			"```\n`server/lost`\n```\n`server/gone.go`\n" +
			"-- server/engine/get.go --\npackage engine", []string{
			"docs/a.md:2: names server/commands/strings/get.go, which does not exist",
			"docs/a.md:2: names lost.go, which does not exist",
			"docs/a.md:6: names server/gone.go, which does not exist"}},
		{"figures", checkFigures, "-- README.md --\n| measured | lost |\n|---|---|\n| a crash | 22 % |\n" +
			"## Speed\n| work | ratio |\n|---|---|\n| GET | 0.8 |\n| SET | 0.6 |\n\n| work | ms |\n|---|---|\n| GET | 0.8 |\n" +
			"## Documents\n| to | read |\n|---|---|\n| move | [Redis 8](a.md) |\n" +
			"-- docs/bench.md --\n| work | ratio |\n|---|---|\n| GET   | 0.8 |\n| SET | 0.7 |\n\n" +
			"| fault | lost |\n|---|---|\n| a crash | 36 % |", []string{
			"README.md:3: this row is not in docs/bench.md under the same columns",
			"README.md:8: this row is not in docs/bench.md under the same columns",
			"README.md:12: this row is not in docs/bench.md under the same columns"}},
		{"no figures", checkFigures, "-- README.md --\n## Speed\nFast.", []string{"README.md: has no table of figures"}},
		{"locks", checkLocks, "-- server/a.go --\npackage server\nimport \"sync\"\n" +
			"type T struct {\n\tmu struct {\n\t\tsync.Mutex\n\t\tn int\n\t}\n" +
			"\tother *sync.RWMutex\n\tgroup sync.WaitGroup\n}\n" +
			"-- server/a_test.go --\npackage server\nimport \"sync\"\nvar mu sync.Mutex\n" +
			"-- ARCHITECTURE.md --\n## Locks\n| mutex | order |\n|---|---|\n| `server.T.mu` | 1 |\n" +
			"| `server.T.gone` | 2 |\n## Reading\n| `server/a.go` | another table |", []string{
			"server/a.go:8: server.T.other is not in ARCHITECTURE.md",
			"ARCHITECTURE.md: server.T.gone is no mutex of the code"}},
	})
}
