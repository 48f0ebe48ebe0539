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
	// unusual says that the path's text uses syntax that valkey-json refuses or interprets differently.
	unusual bool
	err     error

	// descents is the number of recursive descents ("..").
	descents int
	// repeats is an upper bound on how often the path's unions select the same value.
	repeats int

	// The lists that steps refer to, by the indexes step.from and step.to.
	names      [][]byte
	indexes    []int
	tests      []test
	predicates []predicate
	// operands are the paths, starting at the document's root, that occur as operands of comparisons in filters.
	operands []*Path
	literals json.Parser
}

type operation uint8

const (
	opMember  operation = iota // selects the member names[from]
	opMembers                  // selects the members names[from:to]
	opIndex                    // selects the element at index from
	opIndexes                  // selects the elements at indexes[from:to]
	opSlice                    // selects the slice from:to:stride
	opAll
	opDescend
	opFilter // filters by tests[from], with valkey-json's semantics
	opArray  // fails with err unless the value is an array
	opRoot   // fails unless the value is the root
	opFail   // fails with err
	// opSelect filters by predicates[from], with RedisJSON's semantics. The steps of the filter's terms follow it, and the
	// path continues at steps[to].
	opSelect
	opYield // ends the path of a filter's term, and collects the value
)

type step struct {
	op               operation
	from, to, stride int
	err              error
}

// Reading selects how a path is interpreted: as valkey-json or as RedisJSON does.
type Reading uint8

// The ways to interpret a path.
const (
	AsValkey Reading = iota
	AsRedis          // AsRedis evaluates the path as RedisJSON does; see redis.go.
)

// Compile compiles a path.
func Compile(text []byte, r Reading) *Path {
	p := &Path{}
	p.Reset(bytes.Clone(text), r)
	return p
}

// Reset compiles another path into p, reusing its memory. Unlike Compile, it keeps references into text.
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

// Err returns the path's compile error, or nil. A search reports that error only if it reaches the faulty step.
func (p *Path) Err() error { return p.err }

// Legacy reports whether the path is of the legacy dialect.
func (p *Path) Legacy() bool { return p.legacy }

// AsJSONPath makes a legacy path behave as JSONPath does.
func (p *Path) AsJSONPath() { p.legacy = false }

// IsLegacy reports whether text is a path of the legacy dialect, rather than a JSONPath. RedisJSON takes "$ref" for a
// legacy path that names a member.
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

// IsPlain reports whether valkey-json and RedisJSON select the same value with the path, whatever the document.
func (p *Path) IsPlain() bool {
	return !p.unusual && p.IsStatic() && !slices.ContainsFunc(p.steps, func(s step) bool { return s.from < 0 })
}

// AppendTrail appends trail as a path of bracketed names and indexes, which valkey-json and RedisJSON interpret alike.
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

// IsRoot reports whether text is "$" or ".", which commands take to mean the key itself.
func IsRoot(text []byte) bool { return len(text) == 1 && (text[0] == '$' || text[0] == '.') }
