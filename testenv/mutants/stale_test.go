package main

import (
	"errors"
	"fmt"
	"go/ast"
	"go/build"
	"go/importer"
	"go/parser"
	"go/token"
	"go/types"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// TestListIsCurrent detects mutants that the code has left behind, without running them.
func TestListIsCurrent(t *testing.T) {
	t.Chdir("../..")
	all, err := readLists()
	if err != nil {
		t.Fatal(err)
	}
	in := newInspector(t, all...)
	for _, m := range all {
		if err := in.inspect(m); err != nil {
			t.Errorf("%s: %v", m.what, err)
		}
	}
}

func TestStaleMutantsAreFound(t *testing.T) {
	t.Chdir("../..")
	const file = "testenv/part/part.go"
	in := newInspector(t, mutant{file: file})
	for want, lines := range map[string]string{
		"0 times":         "- gone < total\n+ false\n./testenv/part",
		"undefined: gone": "- taken < total\n+ gone\n./testenv/part",
		"not used":        "- errK != nil\n+ false\n./testenv/part",
		"no test matches": "- taken < total\n+ false\n./testenv/part -run TestGone",
	} {
		m, err := parse("stale\n" + file + "\n" + lines)
		if err != nil {
			t.Fatal(err)
		}
		if err := in.inspect(m); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("want an error with %q, got %v", want, err)
		}
	}
}

// inspector checks mutants against the tree. It reads each folder once.
type inspector struct {
	t        *testing.T
	fset     *token.FileSet
	imports  types.Importer
	outlines map[string][]*ast.File
	tests    map[string][]string
}

// typed reports whether the type checker can read a mutant's package, which it cannot where cgo writes a part.
func typed(m mutant) bool {
	return filepath.Ext(m.file) == ".go" && !strings.HasPrefix(m.file, cgoPackage)
}

func newInspector(t *testing.T, all ...mutant) *inspector {
	list := exec.Command("go", "list", "-e", "-pgo=off", "-deps", "-export", "-f", "{{.ImportPath}} {{.Export}}")
	list.Stderr = t.Output()
	for _, m := range all {
		if folder := "./" + filepath.Dir(m.file); typed(m) && !slices.Contains(list.Args, folder) {
			list.Args = append(list.Args, folder)
		}
	}
	out, err := list.Output()
	if err != nil {
		t.Fatal(err)
	}
	compiled := map[string]string{}
	for line := range strings.SplitSeq(string(out), "\n") {
		path, file, _ := strings.Cut(line, " ")
		compiled[path] = file
	}
	fset := token.NewFileSet()
	open := func(path string) (io.ReadCloser, error) { return os.Open(compiled[path]) }
	return &inspector{t, fset, importer.ForCompiler(fset, "gc", open), map[string][]*ast.File{}, map[string][]string{}}
}

func (in *inspector) inspect(m mutant) error {
	source, err := m.apply()
	if err != nil {
		return err
	}
	topLevel, _, _ := strings.Cut(m.option("-run"), "/")
	pattern, err := regexp.Compile(topLevel)
	if err != nil {
		return err
	}
	if !slices.ContainsFunc(m.test, func(arg string) bool {
		return strings.HasPrefix(arg, "./") && slices.ContainsFunc(in.testsIn(arg), pattern.MatchString)
	}) {
		return fmt.Errorf("no test matches %v", m.test)
	}
	if !typed(m) {
		return nil
	}
	return in.checkTypes(m.file, source)
}

var testFunction = regexp.MustCompile(`\nfunc ((?:Test|Fuzz)\w*)`)

func (in *inspector) testsIn(folder string) []string {
	if in.tests[folder] == nil {
		files, _ := filepath.Glob(folder + "/*_test.go") // A malformed name has no tests.
		for _, file := range files {
			text, err := os.ReadFile(file)
			if err != nil {
				in.t.Fatal(err)
			}
			for _, match := range testFunction.FindAllSubmatch(text, -1) {
				in.tests[folder] = append(in.tests[folder], string(match[1]))
			}
		}
	}
	return in.tests[folder]
}

// checkTypes returns the errors that a file would have with another source.
func (in *inspector) checkTypes(name string, source []byte) error {
	broken, err := parser.ParseFile(in.fset, name, source, parser.SkipObjectResolution)
	if err != nil {
		return err
	}
	files := []*ast.File{broken}
	for _, file := range in.outline(filepath.Dir(name)) {
		if in.fset.Position(file.Pos()).Filename != name {
			files = append(files, file)
		}
	}
	var found []error
	config := types.Config{Importer: in.imports, Error: func(err error) {
		if strings.HasPrefix(err.Error(), name+":") { // An outline has errors such as unused imports.
			found = append(found, err)
		}
	}}
	_, _ = config.Check(filepath.Dir(name), in.fset, files, nil)
	return errors.Join(found...)
}

// outline returns a package's files without the bodies of functions, which would take most of the checker's time.
func (in *inspector) outline(folder string) []*ast.File {
	if in.outlines[folder] == nil {
		pkg, err := build.ImportDir(folder, 0)
		if err != nil {
			in.t.Fatal(err)
		}
		for _, name := range pkg.GoFiles {
			file, err := parser.ParseFile(in.fset, filepath.Join(folder, name), nil, parser.SkipObjectResolution)
			if err != nil {
				in.t.Fatal(err)
			}
			for _, declaration := range file.Decls {
				if function, ok := declaration.(*ast.FuncDecl); ok {
					function.Body = nil
				}
			}
			in.outlines[folder] = append(in.outlines[folder], file)
		}
	}
	return in.outlines[folder]
}
