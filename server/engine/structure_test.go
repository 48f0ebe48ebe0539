package engine_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"os/exec"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"valkey/server/engine"
)

// inspect visits the syntax of the files that match a pattern, except tests.
func inspect(t *testing.T, pattern string, visit func(file string, n ast.Node)) {
	t.Helper()
	files, err := filepath.Glob(pattern)
	if err != nil || len(files) == 0 {
		t.Fatalf("%s: %d files, %v", pattern, len(files), err)
	}
	for _, name := range files {
		if strings.HasSuffix(name, "_test.go") || filepath.Dir(name) == "enginetest" {
			continue
		}
		f, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		for n := range ast.Preorder(f) {
			visit(name, n)
		}
	}
}

func TestEngineKnowsNoFeature(t *testing.T) {
	deps, err := exec.Command("go", "list", "-deps", ".").Output()
	if err != nil || !strings.Contains(string(deps), "valkey/server/engine/waiting\n") {
		t.Fatalf("go list: %v: %s", err, deps)
	}
	for _, dep := range regexp.MustCompile(`valkey/.*(cluster|strict|search).*`).FindAll(deps, -1) {
		t.Errorf("the engine depends on %s", dep)
	}
	feature := regexp.MustCompile(`(?i)barrier|mover|router|indexes`)
	for _, pattern := range []string{"*.go", "*/*.go"} {
		inspect(t, pattern, func(file string, n ast.Node) {
			if id, ok := n.(*ast.Ident); ok && feature.MatchString(id.Name) {
				t.Errorf("%s names %s", file, id.Name)
			}
		})
	}
}

func TestCallIsNarrow(t *testing.T) {
	call, whole := reflect.TypeFor[*engine.Call](), reflect.TypeFor[*engine.Engine]()
	for _, offers := range []reflect.Type{call, reflect.TypeFor[*engine.Parts](), reflect.TypeFor[*engine.Script]()} {
		for _, f := range reflect.VisibleFields(offers.Elem()) {
			if f.IsExported() && f.Type == whole {
				t.Errorf("%s gives a handler the engine in its field %s", offers, f.Name)
			}
		}
		for m := range offers.Methods() {
			if slices.Contains(slices.Collect(m.Type.Outs()), whole) {
				t.Errorf("%s gives a handler the engine through %s", offers, m.Name)
			}
		}
	}
}

// TestPartsOwnTheirFields checks that the components in [engine.Parts] export no fields, so that the compiler keeps
// other packages from writing them. No component can refer to Engine, since this package imports them all.
func TestPartsOwnTheirFields(t *testing.T) {
	parts := 0
	for f := range reflect.TypeFor[engine.Parts]().Fields() {
		part := f.Type
		if part.Kind() == reflect.Pointer {
			part = part.Elem()
		}
		if !strings.HasPrefix(part.PkgPath(), "valkey/server/engine/") {
			continue
		}
		parts++
		for field := range part.Fields() {
			if field.IsExported() {
				t.Errorf("%s exports the field %s", part, field.Name)
			}
		}
	}
	if parts == 0 {
		t.Error("no part was found")
	}
}

// TestDataCommandsNeedOnlyTheCall checks that the command packages of the data types do not use Call.Server, except for
// DEBUG's switches.
func TestDataCommandsNeedOnlyTheCall(t *testing.T) {
	for _, family := range []string{
		"bitmaps", "bloom", "geo", "hashes", "hyperloglog", "json", "lists", "sets", "sorting", "streams", "strings", "zsets",
	} {
		allowed := map[ast.Node]bool{}
		inspect(t, "../commands/"+family+"/*.go", func(file string, n ast.Node) {
			switch sel, ok := n.(*ast.SelectorExpr); {
			case !ok:
			case sel.Sel.Name == "Switches":
				allowed[sel.X] = true
			case sel.Sel.Name == "Server" && !allowed[sel]:
				t.Errorf("%s uses Call.Server", file)
			}
		})
	}
}
