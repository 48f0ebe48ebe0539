package main

import (
	"fmt"
	"slices"
	"strings"
)

// kind says how values of a Go type cross to and from C.
type kind struct {
	words []word
	// fromC and toC are conversion expressions. In fromC, $0 and $1 stand for the C parameters; in toC, $0 is the Go
	// value. toC is empty for a type that cannot be returned.
	fromC, toC string
}

// word is one C parameter. exported is its type in the exported Go function, and c its type as a module declares it.
type word struct{ exported, c string }

var (
	pointer = word{"unsafe.Pointer", "void *"}
	input   = word{"unsafe.Pointer", "const void *"}
	cInt    = word{"int32", "int"}
	cSize   = word{"uint64", "size_t"}
)

func plain(goType, cType string) kind { return kind{[]word{{goType, cType}}, "$0", "$0"} }

var kinds = map[string]kind{
	"int":            {[]word{cInt}, "int($0)", "int32($0)"},
	"bool":           {[]word{cInt}, "$0 != 0", "cBool($0)"},
	"error":          {[]word{cInt}, "", "status($0)"},
	"uint8":          plain("uint8", "uint8_t"),
	"uint32":         plain("uint32", "unsigned int"),
	"int64":          plain("int64", "long long"),
	"uint64":         plain("uint64", "uint64_t"),
	"uintptr":        plain("uintptr", "uintptr_t"),
	"float32":        plain("float32", "float"),
	"float64":        plain("float64", "double"),
	"unsafe.Pointer": plain("unsafe.Pointer", "void *"),
	"callback":       {[]word{pointer}, "callback{$0}", "$0.address"},
	"string":         {[]word{{"unsafe.Pointer", "const char *"}}, "goString($0)", ""},
	"[]byte":         {[]word{input, cSize}, "unsafe.Slice((*byte)($0), $1)", ""},
	"[]*String":      {[]word{pointer, cInt}, "unsafe.Slice((**String)($0), $1)", ""},
	"*Context":       {[]word{pointer}, "contextAt($0)", "$0.pointer()"},
}

// kindOf returns the kind of a type. objects are the Go structs that C knows by a handle. Any other pointer is to C's
// memory.
func kindOf(name string, objects []string) (kind, error) {
	target, isPointer := strings.CutPrefix(name, "*")
	switch k, known := kinds[name]; {
	case known:
		return k, nil
	case isPointer && slices.Contains(objects, target):
		return kind{[]word{{"uintptr", "void *"}}, "objectAt[" + target + "]($0)", "handleOf($0)"}, nil
	case isPointer:
		return kind{[]word{pointer}, "(" + name + ")($0)", "unsafe.Pointer($0)"}, nil
	}
	return kind{}, fmt.Errorf("the type %s cannot cross to C", name)
}

// expand replaces $0, $1 and so on in expression by values.
func expand(expression string, values ...string) string {
	for i, v := range values {
		expression = strings.ReplaceAll(expression, fmt.Sprintf("$%d", i), v)
	}
	return expression
}
