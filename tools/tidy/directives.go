package tidy

import (
	"fmt"
	"go/ast"
	"reflect"

	"valkey/configs"
)

// checkDirectives requires every directive that is not marked inert or pending to be read: some product code outside
// package configs must name its field.
func checkDirectives(t *tree) (out []finding) {
	read := map[string]bool{}
	for _, f := range t.files {
		if f.test || f.dir == "configs" || under(f.dir, "testenv") || under(f.dir, "tools") {
			continue
		}
		ast.Inspect(f.ast, func(n ast.Node) bool {
			if s, ok := n.(*ast.SelectorExpr); ok {
				read[s.Sel.Name] = true
			}
			return true
		})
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
