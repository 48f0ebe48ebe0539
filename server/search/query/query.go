// Package query parses the query language of FT.SEARCH and FT.AGGREGATE against the schema of an index.
//
//	query  = filter [ "=>" "[" "KNN" k "@" field "$" name { "EF_RUNTIME" n | "AS" name } "]" ]
//	filter = "*" | or
//	or     = and { "|" and }
//	and    = not { not }
//	not    = { "-" } [ "@" field ":" ] ( "(" or ")" | "[" range "]" | "{" tags "}" | phrase | word )
package query

import (
	"slices"
	"strings"

	"valkey/server/search/numeric"
	"valkey/server/search/schema"
	"valkey/server/search/tag"
	"valkey/server/search/text"
)

// Query is a parsed query. Nothing in it changes afterwards.
type Query struct {
	Filter *Node // nil matches every document
	KNN    *KNN  // nil without a vector clause

	Unused []string // the parameters that it does not name, in order
}

// Op is what a node does.
type Op uint8

// The operations.
const (
	And Op = iota + 1
	Or
	Not
	Tags
	Range
	Text
)

// Node is a part of a filter.
type Node struct {
	Op       Op
	Children []*Node       // of And, Or and Not
	Field    *schema.Field // of Tags and Range
	Tags     []tag.Pattern
	Range    numeric.Range
	Text     *text.Query // a word or a phrase
	Near     *Near       // of an And whose words must stand close together, or in order
}

// Near is what SLOP and INORDER ask of the words of an And.
type Near struct {
	Slop    int // words that may lie between; text.AnySlop for any number
	InOrder bool
}

// KNN asks for the documents whose vectors are nearest to one.
type KNN struct {
	Field  *schema.Field
	Vector []float32
	K      int
	EF     int    // 0 is the field's EF_RUNTIME
	As     string // the name of the distance in replies
}

// Options are the arguments of a command that bear on its query.
type Options struct {
	Params   map[string]string
	Verbatim bool  // words are not stemmed
	Near     *Near // nil without SLOP and INORDER
}

// Limits bound a query.
type Limits struct {
	Bytes, Depth, Terms int
	Fuzziness           int
	TagPrefixBytes      int // the fewest in front of a star
	K, EF               int
}

// Parse parses a query. The lexer is that of the schema's TEXT fields.
func Parse(source string, s *schema.Schema, lexer *text.Lexer, o Options, limits Limits) (*Query, error) {
	if len(source) > limits.Bytes {
		return nil, errTooLong(limits.Bytes)
	}
	if o.Near != nil && (!s.Offsets || !s.HasText()) {
		return nil, errNoOffsets
	}
	filter, clause, hasClause := splitClause(source)
	p := parser{source: filter, schema: s, lexer: lexer, Options: o, limits: limits, used: map[string]bool{}}
	q := &Query{}
	var err error
	if q.Filter, err = p.filter(); err != nil {
		return nil, errFilter(filter, err)
	}
	if filter == "" && !hasClause {
		return nil, errEmpty
	}
	if hasClause {
		if q.KNN, err = p.knn(clause); err != nil {
			return nil, err
		}
	}
	for name := range o.Params {
		if !p.used[name] {
			q.Unused = append(q.Unused, name)
		}
	}
	slices.Sort(q.Unused)
	return q, nil
}

const blanks = " \t\n\v\f\r"

// splitClause cuts a query at the arrow in front of its vector clause. An arrow in a tag or phrase is none.
func splitClause(source string) (filter, clause string, found bool) {
	var closer byte
	for i := 0; i < len(source); i++ {
		switch c := source[i]; {
		case c == '\\':
			i++
		case closer != 0:
			if c == closer {
				closer = 0
			}
		case c == '{':
			closer = '}'
		case c == '"':
			closer = '"'
		case strings.HasPrefix(source[i:], "=>"):
			return strings.Trim(source[:i], blanks), strings.Trim(source[i+2:], blanks), true
		}
	}
	return strings.Trim(source, blanks), "", false
}

// value returns a word or, if it begins with a dollar sign, the parameter that it names.
func (p *parser) value(word string) (string, error) {
	name, isParam := strings.CutPrefix(word, "$")
	if !isParam {
		return word, nil
	}
	v, ok := p.Params[name]
	if !ok {
		return "", errNoParam(name)
	}
	p.used[name] = true
	return v, nil
}
