package tidy

import (
	"go/ast"
	"path"
)

// checkFeatures requires an engine.Register[T] for every engine.Feature[T]. Without one the lookup would find nothing,
// and the feature would seem to be off.
func checkFeatures(t *tree) (out []finding) {
	registered := map[string]bool{}
	t.instances("Register", func(f *file, typ ast.Expr) { registered[f.typeName(typ)] = true })
	t.instances("Feature", func(f *file, typ ast.Expr) {
		if name := f.typeName(typ); !registered[name] {
			out = append(out, t.at(f, typ.Pos(), "no feature is registered as %s", name))
		}
	})
	return out
}

// instances calls visit with the type argument of each use of the engine's generic function of that name, outside
// tests.
func (t *tree) instances(function string, visit func(f *file, typ ast.Expr)) {
	for _, f := range t.files {
		f.inspect(func(n ast.Node) {
			if x, ok := n.(*ast.IndexExpr); ok && !f.test && f.typeName(x.X) == module+"/server/engine."+function {
				visit(f, x.Index)
			}
		})
	}
}

// typeName returns the name in e, qualified with its package's import path. It returns "" if e is not a name.
func (f *file) typeName(e ast.Expr) string {
	switch e := e.(type) {
	case *ast.StarExpr:
		return "*" + f.typeName(e.X)
	case *ast.Ident:
		return path.Join(module, f.dir) + "." + e.Name
	case *ast.SelectorExpr:
		for _, s := range f.ast.Imports {
			if pkg, ok := e.X.(*ast.Ident); ok && f.importName(importPath(s)) == pkg.Name {
				return importPath(s) + "." + e.Sel.Name
			}
		}
	}
	return ""
}
