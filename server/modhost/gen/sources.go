package main

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// sources lists the functions that package modhost implements, keyed by name without the prefix (api, forC or vm_).
type sources struct {
	// api holds the Go functions named apiName, which are part of the API.
	api map[string]goFunction
	// helpers holds the Go functions named forCName, which the package's C code calls as vmgo_Name.
	helpers map[string]goFunction
	// c holds the C functions named vm_Name.
	c map[string]prototype
}

// goFunction is a Go function with the kinds of its parameters and its result.
type goFunction struct {
	name   string
	params []kind
	result *kind
	// fails is true if the function also returns an error, which C callers get as errno.
	fails bool
}

// prototype is the signature of a C function.
type prototype struct{ result, params string }

var (
	goName      = regexp.MustCompile(`^(api|forC)([A-Z_]\w*)$`)
	cDefinition = regexp.MustCompile(`(?m)^(\w[\w ]*[ *]+)vm_([A-Z_]\w*)\(([^{};]*)\) \{`)
)

func readSources(dir string) (*sources, error) {
	src := &sources{api: map[string]goFunction{}, helpers: map[string]goFunction{}, c: map[string]prototype{}}
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	var decls []ast.Decl
	for _, entry := range entries {
		switch name := filepath.Join(dir, entry.Name()); {
		case strings.HasSuffix(name, "_test.go"), entry.Name() == "glue.go":
		case strings.HasSuffix(name, ".go"):
			file, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.SkipObjectResolution)
			if err != nil {
				return nil, err
			}
			decls = append(decls, file.Decls...)
		case strings.HasSuffix(name, ".c"):
			if err := src.readC(name); err != nil {
				return nil, err
			}
		}
	}
	return src, src.readGo(decls)
}

func (src *sources) readC(file string) error {
	text, err := os.ReadFile(file)
	for _, m := range cDefinition.FindAllStringSubmatch(string(text), -1) {
		src.c[m[2]] = prototype{m[1], strings.Join(strings.Fields(m[3]), " ")}
	}
	return err
}

func (src *sources) readGo(decls []ast.Decl) error {
	objects := objectTypes(decls)
	for _, decl := range decls {
		fn, ok := decl.(*ast.FuncDecl)
		if !ok || fn.Recv != nil || !goName.MatchString(fn.Name.Name) {
			continue
		}
		f, err := signature(fn, objects)
		if err != nil {
			return fmt.Errorf("%s: %w", fn.Name.Name, err)
		}
		if m := goName.FindStringSubmatch(f.name); m[1] == "api" {
			src.api[m[2]] = f
		} else {
			src.helpers[m[2]] = f
		}
	}
	return nil
}

// objectTypes returns the names of the structs that embed the type handle, through which C code can refer to them.
func objectTypes(decls []ast.Decl) (names []string) {
	isHandle := func(f *ast.Field) bool { return len(f.Names) == 0 && types.ExprString(f.Type) == "handle" }
	for _, decl := range decls {
		for node := range ast.Preorder(decl) {
			spec, ok := node.(*ast.TypeSpec)
			if !ok {
				continue
			}
			if s, ok := spec.Type.(*ast.StructType); ok && slices.ContainsFunc(s.Fields.List, isHandle) {
				names = append(names, spec.Name.Name)
			}
		}
	}
	return names
}

func signature(fn *ast.FuncDecl, objects []string) (f goFunction, err error) {
	f.name = fn.Name.Name
	for _, name := range typeNames(fn.Type.Params) {
		k, err := kindOf(name, objects)
		if err != nil {
			return f, err
		}
		f.params = append(f.params, k)
	}
	results := typeNames(fn.Type.Results)
	if len(results) == 0 {
		return f, nil
	}
	k, err := kindOf(results[0], objects)
	f.result, f.fails = &k, len(results) == 2 && results[1] == "error"
	if err == nil && (k.toC == "" || len(results) > 1 && !f.fails) {
		err = fmt.Errorf("%v cannot be returned to C", results)
	}
	return f, err
}

func typeNames(list *ast.FieldList) (names []string) {
	if list == nil {
		return nil
	}
	for _, field := range list.List {
		for range max(len(field.Names), 1) {
			names = append(names, types.ExprString(field.Type))
		}
	}
	return names
}
