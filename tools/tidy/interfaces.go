package tidy

import (
	"fmt"
	"go/ast"
	"path"
	"strings"
)

// interfaceMethodsMax is how many methods an interface of the data server or of the frontend may have. A larger one is
// more than one role.
const interfaceMethodsMax = 7

// checkInterfaces holds interfaces to that. Embedded ones count with their methods, if they are ours; others as one.
func checkInterfaces(t *tree) (out []finding) {
	all := interfaces{}
	for _, f := range t.files {
		f.inspect(func(n ast.Node) {
			if s, ok := n.(*ast.TypeSpec); ok && !f.test {
				all[f.dir+"."+s.Name.Name] = declared{f, s.Type}
			}
		})
	}
	for _, f := range t.files {
		if f.test || !under(f.dir, "server") && !under(f.dir, "frontend") {
			continue
		}
		f.inspect(func(n ast.Node) {
			if i, ok := n.(*ast.InterfaceType); ok && all.methods(f, i) > interfaceMethodsMax {
				out = append(out, t.at(f, i.Pos(), "an interface of %d methods, %d at most: split it by role",
					all.methods(f, i), interfaceMethodsMax))
			}
		})
	}
	return out
}

// interfaces are the declared types by folder and name, among which embedded interfaces are looked up.
type interfaces map[string]declared

type declared struct {
	in *file
	as ast.Expr
}

// methods counts those of an interface, or of one of its lines.
func (all interfaces) methods(f *file, e ast.Expr) (n int) {
	name := ""
	switch e := e.(type) {
	case *ast.InterfaceType:
		for _, line := range e.Methods.List {
			n += all.methods(f, line.Type)
		}
		return n
	case *ast.Ident:
		name = f.dir + "." + e.Name
	case *ast.SelectorExpr:
		for _, s := range f.ast.Imports {
			if p := importPath(s); path.Base(p) == fmt.Sprint(e.X) {
				name = strings.TrimPrefix(p, module+"/") + "." + e.Sel.Name
			}
		}
	}
	if d, ours := all[name]; ours {
		return all.methods(d.in, d.as)
	}
	return 1
}
