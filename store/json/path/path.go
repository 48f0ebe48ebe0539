// Package path finds values in JSON documents, by paths in the two dialects of valkey-json: JSONPath, which begins with
// $, and legacy paths, which do not. They share one grammar and differ in how commands reply.
//
//	.name  name  ['name']  ["a","b"]     members
//	[1]  [-1]  [0,2]  [1:9:2]            elements
//	.*  [*]                              all members or elements
//	..rest                               the rest, from this value and from each container within it
//	[?(@.price < 10 && @.tags[0] == 'x')]  the elements that pass, or an object or scalar itself
//
// As in valkey-json, a syntax error is reported only when a search gets that far.
package path

import (
	"bytes"

	"valkey/store/json"
)

// Path is a compiled path. Several goroutines may use it at once, each with its own Finder.
type Path struct {
	steps  []step
	legacy bool
	err    error

	descents int // steps that are recursive
	repeats  int // how often unions may find one value

	// What steps refer to, by ranges.
	names    [][]byte
	indexes  []int
	tests    []test
	operands []*Path // that filters compare with
	literals json.Parser
}

type operation uint8

const (
	opMember  operation = iota // names[from]
	opMembers                  // names[from:to]
	opIndex                    // from
	opIndexes                  // indexes[from:to]
	opSlice                    // from:to:stride
	opAll
	opDescend
	opFilter // tests[from]
	opArray  // passes only an array; err is for anything else
	opRoot   // passes only the root
	opFail   // err
)

type step struct {
	op               operation
	from, to, stride int
	err              error
}

// Compile compiles a path.
func Compile(text []byte) *Path {
	p := &Path{}
	p.Reset(bytes.Clone(text))
	return p
}

// Reset compiles another path into the same memory. The path refers to the text.
func (p *Path) Reset(text []byte) {
	p.literals.Reset()
	clear(p.names)
	clear(p.operands)
	p.steps, p.names, p.indexes, p.tests, p.operands = p.steps[:0], p.names[:0], p.indexes[:0], p.tests[:0], p.operands[:0]
	p.legacy, p.descents, p.repeats, p.err = IsLegacy(text), 0, 1, nil
	if len(text) > BytesMax {
		p.err = ErrLong
	} else {
		c := compiler{Path: p, text: text}
		p.err = c.path()
	}
	if p.err != nil {
		p.steps = append(p.steps, step{op: opFail, err: p.err})
	}
}

// Err returns what is wrong with the path. A search reports it only if it gets that far.
func (p *Path) Err() error { return p.err }

// Legacy reports whether the path is of the legacy dialect.
func (p *Path) Legacy() bool { return p.legacy }

// AsJSONPath makes a legacy path behave as JSONPath does.
func (p *Path) AsJSONPath() { p.legacy = false }

// IsLegacy reports whether a text is a path of the legacy dialect.
func IsLegacy(text []byte) bool { return len(text) == 0 || text[0] != '$' }

// IsRoot reports whether a text is one of the two paths that commands take for the key itself.
func IsRoot(text []byte) bool { return len(text) == 1 && (text[0] == '$' || text[0] == '.') }
