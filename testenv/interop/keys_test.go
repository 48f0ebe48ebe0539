//go:build compat

package interop

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"valkey/frontend/command"
	"valkey/frontend/command/commandtest"
	"valkey/server/commands/families"
	"valkey/testenv"
)

// TestSameKeysAsValkey asks both servers for the keys and key flags of generated calls of every command. PFMERGE is
// left out: Valkey finds no key at all when there is nothing to merge.
func TestSameKeysAsValkey(t *testing.T) {
	theirs, ours := testenv.StartValkey(t).Client(t), testenv.Start(t).Client(t)
	gen, table := commandtest.NewGenerator(1), command.NewTable(families.All()...)
	const newer = "9.2.0" // This version is newer than the Valkey under test.
	lacking := []string{
		"delex", "digest", "lmovem", "loadrdb", "setaside", "slotmap", "xackdel", "xcfgset", "xdelex", "xidmprecord",
		"xnack", "zmove", "zmovemember",
	}
	for id := range table.Len() {
		d := *table.Decl(id)
		container, _, _ := strings.Cut(d.FullName, "|")
		if d.IsContainer() || d.Name == "pfmerge" || d.Since == newer || slices.Contains(lacking, container) {
			continue
		}
		d.Args = slices.DeleteFunc(slices.Clone(d.Args), func(a command.Arg) bool { return a.Since == newer })
		for range 50 {
			call := []any{"COMMAND", "GETKEYSANDFLAGS"}
			for _, a := range gen.Valid(&d) {
				call = append(call, string(a))
			}
			if a, b := fmt.Sprintf("%q", ours.Do(call...)), fmt.Sprintf("%q", theirs.Do(call...)); a != b {
				t.Errorf("%q\n ours   %s\n valkey %s", call[2:], a, b)
				break
			}
		}
	}
}
