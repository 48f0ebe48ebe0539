package tidy

import (
	"go/ast"
	"go/token"
	"slices"
)

// commandTypes are the packages whose type Command declares commands.
var commandTypes = []string{module + "/server/engine", module + "/frontend/session"}

// checkCommands requires every Command variable of a package to be in that package's Commands list, directly or as a
// subcommand. An unlisted command would compile but never run.
func checkCommands(t *tree) (out []finding) {
	pkgs := t.packages()
	for _, dir := range dirs(pkgs) {
		declared := map[string]*ast.ValueSpec{} // the Command variables, by name
		bodies := map[string]ast.Node{}         // the initializer or body of each package-level name
		where := map[string]*file{}
		for _, f := range pkgs[dir] {
			var owners []string
			for _, path := range commandTypes {
				owners = append(owners, f.importName(path))
			}
			collectValues(f, func(name string, spec *ast.ValueSpec, value ast.Node) {
				bodies[name] = value
				if isCommand(owners, spec, value) {
					declared[name], where[name] = spec, f
				}
			})
		}
		if len(declared) == 0 {
			continue
		}
		listed := reach(bodies, "Commands")
		for _, name := range sortedKeys(declared) {
			if !listed[name] {
				out = append(out, t.at(where[name], declared[name].Pos(), "%s is not in the list Commands of its package", name))
			}
		}
	}
	return out
}

// collectValues calls visit for every package-level variable and function of f, with its initializer or body. spec is
// nil for a function.
func collectValues(f *file, visit func(name string, spec *ast.ValueSpec, value ast.Node)) {
	for _, d := range f.ast.Decls {
		switch d := d.(type) {
		case *ast.FuncDecl:
			if d.Recv == nil && d.Body != nil {
				visit(d.Name.Name, nil, d.Body)
			}
		case *ast.GenDecl:
			if d.Tok != token.VAR {
				continue
			}
			for _, s := range d.Specs {
				v := s.(*ast.ValueSpec)
				for i, n := range v.Names {
					if i < len(v.Values) {
						visit(n.Name, v, v.Values[i])
					} else {
						visit(n.Name, v, v)
					}
				}
			}
		}
	}
}

// isCommand reports whether a variable has the type Command of one of the packages in owners, judging by its declared
// type or its literal.
func isCommand(owners []string, spec *ast.ValueSpec, value ast.Node) bool {
	is := func(e ast.Expr) bool {
		sel, ok := e.(*ast.SelectorExpr)
		if !ok || sel.Sel.Name != "Command" {
			return false
		}
		id, ok := sel.X.(*ast.Ident)
		return ok && slices.Contains(owners, id.Name)
	}
	if spec == nil {
		return false
	}
	if u, ok := value.(*ast.UnaryExpr); ok {
		value = u.X
	}
	lit, ok := value.(*ast.CompositeLit)
	return is(spec.Type) || ok && is(lit.Type)
}

// reach returns every package-level name that from refers to, directly or indirectly.
func reach(bodies map[string]ast.Node, from string) map[string]bool {
	seen := map[string]bool{}
	var visit func(string)
	visit = func(name string) {
		if seen[name] || bodies[name] == nil {
			return
		}
		seen[name] = true
		ast.Inspect(bodies[name], func(n ast.Node) bool {
			if id, ok := n.(*ast.Ident); ok {
				visit(id.Name)
			}
			return true
		})
	}
	visit(from)
	return seen
}
