package tidy

import (
	"go/ast"
	"io/fs"
	"maps"
	"slices"
)

// Sequential returns the folders of a repository in which the race detector has nothing to find: those of pure packages
// whose tests start no goroutine either.
func Sequential(repository fs.FS) ([]string, error) {
	t, _, err := load(repository)
	if err != nil {
		return nil, err
	}
	return sequential(t, rooms), nil
}

func sequential(t *tree, rooms []room) []string {
	concurrent := map[string]bool{}
	for _, f := range t.files {
		r := roomOf(rooms, f.dir)
		concurrent[f.dir] = concurrent[f.dir] || r == nil || !r.pure || startsGoroutine(f)
	}
	return slices.DeleteFunc(slices.Sorted(maps.Keys(concurrent)), func(dir string) bool { return concurrent[dir] })
}

// startsGoroutine reports whether f has a go statement, or calls a method named Go, such as that of sync.WaitGroup.
func startsGoroutine(f *file) (found bool) {
	f.inspect(func(n ast.Node) {
		switch n := n.(type) {
		case *ast.GoStmt:
			found = true
		case *ast.CallExpr:
			method, ok := n.Fun.(*ast.SelectorExpr)
			found = found || ok && method.Sel.Name == "Go"
		}
	})
	return found
}
