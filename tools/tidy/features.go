package tidy

import (
	"go/ast"
	"path"
)

// checkFeatures wants an engine.Register[T] for every engine.Feature[T]. Without one the lookup would find nothing, and
// the feature would seem to be off.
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

// instances visits the type arguments of one of the engine's generic functions, outside tests.
func (t *tree) instances(function string, visit func(f *file, typ ast.Expr)) {
	for _, f := range t.files {
		f.inspect(func(n ast.Node) {
			if x, ok := n.(*ast.IndexExpr); ok && !f.test && f.typeName(x.X) == module+"/server/engine."+function {
				visit(f, x.Index)
			}
		})
	}
}

// typeName spells a name with the path of its package. It is empty for any other expression.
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
