package tidy

import (
	"fmt"
	"go/ast"
	"go/types"
	"reflect"
	"slices"

	"valkey/configs"
)

// checkDirectives requires every directive that is not marked inert or pending to be read: some product code outside
// package configs must name its field, or call a method of configs.Server that does.
func checkDirectives(t *tree) (out []finding) {
	read := map[string]bool{}
	note := func(n ast.Node) bool {
		if s, ok := n.(*ast.SelectorExpr); ok {
			read[s.Sel.Name] = true
		}
		return true
	}
	var methods []*ast.FuncDecl
	for _, f := range t.files {
		switch {
		case f.test || under(f.dir, "testenv") || under(f.dir, "tools"):
		case f.dir == "configs":
			methods = append(methods, serverMethods(f.ast)...)
		default:
			ast.Inspect(f.ast, note)
		}
	}
	for _, m := range slices.DeleteFunc(methods, func(m *ast.FuncDecl) bool { return !read[m.Name.Name] }) {
		ast.Inspect(m, note)
	}
	for _, d := range configs.Directives() {
		if d.Inert == "" && d.Pending == "" && !read[d.Field()] {
			out = append(out, finding{path: "configs", text: fmt.Sprintf("nobody reads %s, of the directive %s: "+
				"build it, or say that it is inert or pending", d.Field(), d.Name)})
		}
	}
	for _, kind := range []reflect.Type{reflect.TypeFor[configs.Sentinel](), reflect.TypeFor[configs.MonitoredPrimary]()} {
		for field := range kind.Fields() {
			if name := field.Name; !read[name] {
				out = append(out, finding{path: "configs", text: fmt.Sprintf("nobody reads %s.%s", kind.Name(), name)})
			}
		}
	}
	return out
}

func serverMethods(f *ast.File) (methods []*ast.FuncDecl) {
	for _, d := range f.Decls {
		if m, ok := d.(*ast.FuncDecl); ok && m.Recv != nil && types.ExprString(m.Recv.List[0].Type) == "*Server" {
			methods = append(methods, m)
		}
	}
	return methods
}
