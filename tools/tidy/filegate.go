package tidy

import (
	"go/ast"
	"slices"
)

// fileGate is the package through which data files are deleted, truncated and replaced.
const fileGate = "internal/datafile"

// fileDestroyers names the functions, methods and flags that can destroy a file's content, by import path.
var fileDestroyers = map[string][]string{
	"os":                     {"Create", "O_TRUNC", "Remove", "RemoveAll", "Rename", "Truncate", "WriteFile"},
	"syscall":                systemDestroyers,
	"golang.org/x/sys/unix":  systemDestroyers,
	module + "/internal/vfs": {"Create", "Remove", "Rename", "Replace", "Truncate"},
}

var systemDestroyers = []string{
	"Creat", "Ftruncate", "O_TRUNC", "Rename", "Renameat", "Renameat2", "Truncate", "Unlink", "Unlinkat",
}

// writersOfNoData are the files that may bypass fileGate, since what they write holds no data of clients.
var writersOfNoData = []string{
	"server/cluster/file.go",     // nodes.conf
	"server/strict/stop.go",      // the mark of an orderly stop
	"server/modhost/gen/main.go", // generated code
}

// uncheckedWarrant is the one warrant of fileGate that never refuses.
const uncheckedWarrant = "Ordered"

// fileOrders has the order behind each use of uncheckedWarrant, by source file. Any other use needs a warrant that
// checks something.
var fileOrders = map[string][]string{
	"cli/clusters/backup.go":            {"--cluster backup, for the dumps", "--cluster backup, for the layout"},
	"cli/console/transfer.go":           {"--rdb and --functions-rdb"},
	"cli/dumps/draft.go":                {"a task's output file"},
	"cmd/internal/checkrdb/checkrdb.go": {"--output"},
	"server/aof/check.go":               {"--fix and --truncate-to-timestamp"},
	"server/persist/recovering.go":      {"a recovery's output file"},
	"server/persist/replace.go":         {"rdb-del-sync-files"},
	"server/persist/saving.go":          {"a module's RdbSave"},
	"server/primary/primary.go":         {"rdb-del-sync-files"},
	"server/setaside/folder.go":         {"the deletion of an item", "the deletion of the discarded dump"},
}

// checkFileGate reports code of the server, the check tools and the tasks that can destroy a file past fileGate, or
// through it on an order that fileOrders lacks.
func checkFileGate(untyped *tree) (out []finding) {
	t, err := untyped.typed()
	if err != nil {
		return []finding{{path: fileGate, text: err.Error()}}
	}
	for _, f := range t.files {
		if f.test || !handlesData(f.dir) || slices.Contains(writersOfNoData, f.path) {
			continue
		}
		orders := 0
		f.inspect(func(n ast.Node) {
			name, _ := n.(*ast.Ident)
			used := t.info.Uses[name]
			if used == nil || used.Pkg() == nil {
				return
			}
			if used.Pkg().Path() == module+"/"+fileGate && used.Name() == uncheckedWarrant {
				orders++
				if orders > len(fileOrders[f.path]) {
					out = append(out, t.at(f, n.Pos(), "%s checks nothing, and no order is listed for it", used.Name()))
				}
			}
			if slices.Contains(fileDestroyers[used.Pkg().Path()], used.Name()) {
				out = append(out, t.at(f, n.Pos(), "%s destroys a file past %s", used.Name(), fileGate))
			}
		})
	}
	return out
}
