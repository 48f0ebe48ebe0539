// Package path finds values in JSON documents, by paths in the two dialects of valkey-json: JSONPath, which begins with
// $, and legacy paths, which do not. They share one grammar and differ in how commands reply.
//
//	.name  name  ['name']  ["a","b"]     members
//	[1]  [-1]  [0,2]  [1:9:2]            elements
//	.*  [*]                              all members or elements
//	..rest                               the rest, from this value and from each container within it
//	[?(@.price < 10 && @.tags[0] == 'x')]  the elements that pass, or an object or scalar itself
//
// As in valkey-json, a syntax error is reported only when a search gets that far. RedisJSON gives some of the same
// texts another meaning; see Reading.
package path

import (
	"bytes"
	"slices"
	"strconv"

	"valkey/store/json"
)

// Path is a compiled path. Several goroutines may use it at once, each with its own Finder.
type Path struct {
	steps   []step
	reading Reading
	legacy  bool
	unusual bool // The text has a spelling that valkey-json refuses or reads otherwise.
	err     error

	descents int // steps that are recursive
	repeats  int // how often unions may find one value

	// What steps refer to, by ranges.
	names      [][]byte
	indexes    []int
	tests      []test
	predicates []predicate
	operands   []*Path // that filters compare with
	literals   json.Parser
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
	opSelect // predicates[from], whose own paths follow this step; the rest begins at steps[to]
	opYield  // ends the path of a term
)

type step struct {
	op               operation
	from, to, stride int
	err              error
}

// Reading says whose meaning a path has.
type Reading uint8

// The readings.
const (
	AsValkey Reading = iota
	AsRedis          // See redis.go.
)

// Compile compiles a path.
func Compile(text []byte, r Reading) *Path {
	p := &Path{}
	p.Reset(bytes.Clone(text), r)
	return p
}

// Reset compiles another path into the same memory. The path refers to the text.
func (p *Path) Reset(text []byte, r Reading) {
	p.literals.Reset()
	clear(p.names)
	clear(p.operands)
	clear(p.predicates)
	p.steps = p.steps[:0]
	p.names = p.names[:0]
	p.indexes = p.indexes[:0]
	p.tests = p.tests[:0]
	p.operands = p.operands[:0]
	p.predicates = p.predicates[:0]
	p.reading = r
	p.legacy = r.IsLegacy(text)
	p.unusual = p.legacy != AsValkey.IsLegacy(text)
	p.descents = 0
	p.repeats = 1
	switch c := (compiler{Path: p, text: text}); {
	case len(text) > BytesMax:
		p.err = ErrLong
	case r == AsRedis:
		p.err = c.redisPath()
	default:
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

// IsLegacy reports whether a text is a path of the legacy dialect. To RedisJSON, "$ref" is the name of a member.
func (r Reading) IsLegacy(text []byte) bool {
	if len(text) == 0 || text[0] != '$' {
		return true
	}
	return r == AsRedis && len(text) > 1 && text[1] != '.' && text[1] != '['
}

// IsStatic reports whether the path has only single names and indexes.
func (p *Path) IsStatic() bool {
	return !slices.ContainsFunc(p.steps, func(s step) bool { return s.op != opMember && s.op != opIndex })
}

// IsPlain reports whether the path leads to the same place in both readings, whatever the document.
func (p *Path) IsPlain() bool {
	return !p.unusual && p.IsStatic() && !slices.ContainsFunc(p.steps, func(s step) bool { return s.from < 0 })
}

// AppendTrail appends the plain path of a trail.
func AppendTrail(b []byte, trail json.Trail) []byte {
	b = append(b, '$')
	for _, s := range trail {
		b = append(b, '[')
		if s.Index == json.ByName {
			b = json.AppendQuoted(b, s.Name)
		} else {
			b = strconv.AppendInt(b, int64(s.Index), 10)
		}
		b = append(b, ']')
	}
	return b
}

// IsRoot reports whether a text is one of the two paths that commands take for the key itself.
func IsRoot(text []byte) bool { return len(text) == 1 && (text[0] == '$' || text[0] == '.') }
