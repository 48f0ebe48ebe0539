package query

import (
	"math"
	"strconv"
	"strings"

	"valkey/server/search/numeric"
	"valkey/server/search/schema"
	"valkey/server/search/tag"
	"valkey/server/search/text"
)

// depthMax bounds the stack of the parser and of the evaluation, whatever the limits allow.
const depthMax = 100_000

// parser reads a filter by recursive descent.
type parser struct {
	Options
	schema *schema.Schema
	lexer  *text.Lexer
	limits Limits

	source       string
	at           int
	depth, terms int
	used         map[string]bool // parameters
}

func (p *parser) more() bool { return p.at < len(p.source) }

// here is the next byte as text, empty at the end.
func (p *parser) here() string { return p.source[p.at:min(p.at+1, len(p.source))] }

func (p *parser) skipBlanks() {
	p.at = len(p.source) - len(strings.TrimLeft(p.source[p.at:], blanks))
}

// sees reports whether a byte comes next, after blanks.
func (p *parser) sees(c byte) bool {
	p.skipBlanks()
	return p.more() && p.source[p.at] == c
}

// take skips a byte if it comes next, after blanks.
func (p *parser) take(c byte) bool {
	seen := p.sees(c)
	if seen {
		p.at++
	}
	return seen
}

// until returns the text up to any of some bytes.
func (p *parser) until(ends string) string {
	start := p.at
	for p.more() && strings.IndexByte(ends, p.source[p.at]) < 0 {
		p.at++
	}
	return p.source[start:p.at]
}

func (p *parser) unexpected() error {
	return errCharacter(p.at+1, p.here())
}

// count notes further nodes of the tree.
func (p *parser) count(nodes int) error {
	if p.terms += nodes; p.terms <= p.limits.Terms {
		return nil
	}
	return schema.InRange(p.terms, 0, p.limits.Terms,
		"Query string is too complex: max number of terms can't exceed "+strconv.Itoa(p.limits.Terms))
}

// filter reads all of the source.
func (p *parser) filter() (*Node, error) {
	switch strings.Join(strings.Fields(p.source), "") {
	case "", "*", "(*)":
		return nil, nil
	case "(*":
		return nil, errOpenAll
	}
	n, err := p.or("")
	switch {
	case err != nil:
		return nil, err
	case p.more():
		return nil, p.unexpected()
	case n == nil:
		return nil, errSyntax
	}
	return n, nil
}

// or, and the functions below it, return nil for a part that has only stop words and punctuation. scope is the alias
// of the field that words are looked for in, empty for all.
func (p *parser) or(scope string) (*Node, error) {
	if p.depth++; p.depth > min(p.limits.Depth, depthMax) {
		return nil, errTooDeep
	}
	defer func() { p.depth-- }()
	var parts []*Node
	for more := true; more; {
		n, err := p.and(scope)
		if err != nil {
			return nil, err
		}
		if more = p.take('|'); n == nil && (more || len(parts) > 0) {
			return nil, errOrTerm
		}
		parts = append(parts, n)
	}
	return p.join(&Node{Op: Or, Children: parts})
}

func (p *parser) and(scope string) (*Node, error) {
	var parts []*Node
	for !p.sees('|') && !p.sees(')') && p.more() {
		n, err := p.not(scope)
		if err != nil {
			return nil, err
		}
		if n != nil {
			parts = append(parts, n)
		}
	}
	return p.join(&Node{Op: And, Children: parts, Near: p.Near})
}

// join returns an And or an Or, unless it has fewer than two children.
func (p *parser) join(n *Node) (*Node, error) {
	switch len(n.Children) {
	case 0:
		return nil, nil
	case 1:
		return n.Children[0], nil
	}
	return n, p.count(len(n.Children) - 1)
}

func (p *parser) not(scope string) (*Node, error) {
	negated := false
	for p.take('-') {
		if negated = !negated; p.sees('|') {
			return nil, p.unexpected()
		}
	}
	n, err := p.matcher(scope)
	if n == nil || !negated {
		return n, err
	}
	return &Node{Op: Not, Children: []*Node{n}}, err
}

func (p *parser) matcher(scope string) (*Node, error) {
	if p.take('@') {
		if scope = p.until(":" + blanks); !p.take(':') {
			return nil, errNoColon(p.unexpected())
		}
		switch {
		case p.take('['):
			return p.numbers(scope)
		case p.take('{'):
			return p.tags(scope)
		case scope == "":
			return nil, errNoText
		}
	}
	if !p.take('(') {
		return p.words(scope)
	}
	n, err := p.or(scope)
	switch {
	case err != nil:
		return nil, err
	case !p.take(')'):
		return nil, errOpenGroup(p.here(), p.at)
	case n == nil:
		return nil, errEmptyGroup(p.at - 1)
	}
	return n, nil
}

// leaf begins a node for a field, which must be of a type.
func (p *parser) leaf(op Op, alias string, t schema.Type) (*Node, error) {
	f := p.schema.Field(alias)
	if f == nil || f.Type != t {
		return nil, errFieldType(alias, strings.ToLower(t.String()))
	}
	return &Node{Op: op, Field: f}, p.count(1)
}

// numbers reads a range, behind its opening bracket.
func (p *parser) numbers(alias string) (*Node, error) {
	n, err := p.leaf(Range, alias, schema.Numeric)
	if err != nil {
		return nil, err
	}
	r := &n.Range
	if r.Min, r.MinExcluded, err = p.bound(); err != nil {
		return nil, err
	}
	if end := p.at; !p.take(',') && p.at == end {
		return nil, errBetweenBounds(end)
	}
	if r.Max, r.MaxExcluded, err = p.bound(); err != nil {
		return nil, err
	}
	if !p.take(']') {
		return nil, errOpenRange(p.here(), p.at)
	}
	if r.Min > r.Max || r.Min == r.Max && !r.Contains(r.Min) {
		return nil, errEmptyRange(p.at)
	}
	return n, nil
}

func (p *parser) bound() (v float64, excluded bool, err error) {
	excluded = p.take('(')
	p.skipBlanks()
	word, err := p.value(p.until(",]()" + blanks))
	if err != nil {
		return 0, false, err
	}
	if v = numeric.Parse(word); math.IsNaN(v) {
		return 0, false, errNumber(word)
	}
	return v, excluded, nil
}

// tags reads alternatives of tags, behind their opening brace.
func (p *parser) tags(alias string) (*Node, error) {
	n, err := p.leaf(Tags, alias, schema.Tag)
	if err != nil {
		return nil, err
	}
	for start := p.at; p.more(); p.at++ {
		c := p.source[p.at]
		if c == '\\' && p.at+1 < len(p.source) {
			p.at++
		} else if c == '|' || c == '}' {
			if err := p.addTag(n, strings.Trim(p.source[start:p.at], blanks)); err != nil {
				return nil, err
			}
			if start = p.at + 1; c == '}' {
				p.at++
				return n, nil
			}
		}
	}
	return nil, errOpenTags
}

func (p *parser) addTag(n *Node, written string) error {
	if v, err := p.value(written); err == nil && v != written { // a dollar sign that names no parameter is text
		n.Tags = append(n.Tags, tag.Pattern{Text: v})
		return nil
	}
	var b []byte
	stars := 0 // that end the tag and are not escaped
	for i := 0; i < len(written); i++ {
		if stars++; written[i] != '*' {
			stars = 0
		}
		if written[i] == '\\' && i+1 < len(written) {
			i++
		}
		b = append(b, written[i])
	}
	switch {
	case stars > 1:
		return errStars(written)
	case stars == 1 && len(b)-1 < p.limits.TagPrefixBytes:
		return errShortPrefix(written)
	case len(b) > 0:
		n.Tags = append(n.Tags, tag.Pattern{Text: string(b[:len(b)-stars]), Prefix: stars == 1})
	}
	return nil
}
