package query

import (
	"strconv"
	"strings"

	"valkey/server/search/schema"
	"valkey/server/search/text"
)

// depthMax bounds the recursion of the parser and of the evaluation, even if Limits.Depth allows more.
const depthMax = 100_000

// parser reads a query by recursive descent.
type parser struct {
	scanner
	Options
	schema   *schema.Schema
	lexer    *text.Lexer
	limits   Limits
	language text.Language
	query    *Query

	// depth is the number of open groups.
	// prefixes is the number of fields, minuses and tildes whose operand is still being read.
	depth, prefixes int
	terms           int
	// fieldsRead counts the operands so far that name a field.
	fieldsRead int
	// used holds the names of the parameters that the query has referred to so far.
	used     map[string]bool
	hasWords bool
}

// scope lists the aliases of the fields in which words are searched. Nil means all fields; an empty list means none.
type scope []string

// count adds nodes to the query's term count, and fails if the count exceeds Limits.Terms.
func (p *parser) count(nodes int) error {
	p.terms += nodes
	if p.terms <= p.limits.Terms {
		return nil
	}
	err := schema.InRange(p.terms, 0, p.limits.Terms,
		"Query string is too complex: max number of terms can't exceed "+strconv.Itoa(p.limits.Terms))
	return p.advise(err, "search.query-string-terms-count")
}

// nested calls read for a group one nesting level deeper, and enforces the depth limit.
func (p *parser) nested(read func(scope) (*Node, error), in scope) (*Node, error) {
	p.depth++
	defer func() { p.depth-- }()
	if p.depth > min(p.limits.Depth, depthMax) {
		return nil, errTooDeep
	}
	return read(in)
}

// value returns word itself or, if word begins with a dollar sign, the value of the parameter that it names.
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

// filter parses the query up to its vector clause or its end. A filter of only stop words matches nothing, except
// before a vector clause, where it matches all documents.
func (p *parser) filter() (*Node, error) {
	if strings.Join(strings.Fields(withoutClause(p.source)), "") == "(*" {
		return nil, errOpenAll
	}
	n, err := p.nested(p.group, nil)
	switch hasClause := p.seesArrow(); {
	case err != nil:
		return nil, err
	case p.more() && !hasClause:
		return nil, p.unexpected()
	case n == nil && !hasClause:
		return &Node{Op: None}, nil
	case n == nil, n.Op == All:
		return nil, nil
	}
	return n, nil
}

// group parses a whole filter, or the contents of parentheses. Like the parsing functions that it calls, it returns a
// nil node for a part that has only stop words and punctuation; the parent node leaves such a part out.
func (p *parser) group(in scope) (*Node, error) {
	if ahead := p.scanner; in == nil && (p.Dialect != 1 || p.depth == 1) && ahead.take('*') && ahead.atGroupEnd() {
		p.scanner = ahead
		return &Node{Op: All}, nil
	}
	switch {
	case p.Dialect == 1:
		return p.sequence1(in, "")
	case p.RedisGrammar:
		return p.alternatives2(in)
	}
	return p.or(p.and, in)
}

func (p *parser) or(alternative func(scope) (*Node, error), in scope) (*Node, error) {
	n := &Node{Op: Or}
	for first := true; first || p.take('|'); first = false {
		if p.sees('|') || !first && p.atGroupEnd() {
			return nil, errOrTerm
		}
		if err := n.add(alternative(in)); err != nil {
			return nil, err
		}
	}
	return p.join(n)
}

func (p *parser) and(in scope) (*Node, error) {
	n := &Node{Op: And, Near: p.Near}
	for !p.sees('|') && !p.atGroupEnd() {
		if err := n.add(p.operand(in)); err != nil {
			return nil, err
		}
	}
	return p.join(n)
}

// add appends child to n unless child is nil, and returns err. It takes the results of a parsing function directly.
func (n *Node) add(child *Node, err error) error {
	if child != nil {
		n.Children = append(n.Children, child)
	}
	return err
}

// join finishes the And or Or node n. It returns nil if n has no children, and the child itself if n has only one.
func (p *parser) join(n *Node) (*Node, error) {
	switch len(n.Children) {
	case 0:
		return nil, nil
	case 1:
		return n.Children[0], nil
	}
	return n, p.count(len(n.Children) - 1)
}

func (p *parser) operand(in scope) (*Node, error) {
	switch {
	case p.takeMinus():
		return p.unary(Not, in)
	case p.seesTilde():
		p.at++
		return p.unary(Optional, in)
	case p.take('@'):
		return p.ofField(in)
	case p.take('('):
		return p.withAttributes(p.parentheses(in))
	case p.takeMissing():
		return p.withAttributes(p.missing())
	case p.takeConnective():
		return nil, nil
	}
	return p.withAttributes(p.words(in))
}

// seesTilde reports whether the next byte is the optional operator "~". To valkey-search a tilde is punctuation, so
// without Options.Redis it is an operator only at the start of a word, and not in "1~2" or "a ~ b".
func (p *parser) seesTilde() bool {
	if !p.sees('~') || p.Redis {
		return p.here() == "~"
	}
	leads := p.at+1 < len(p.source) && strings.IndexByte(blanks+")|", p.source[p.at+1]) < 0
	return leads && p.atWordStart() && p.lexer.IsPunctuation('~')
}

// takeConnective skips an "AND" before a field or a group. Client libraries write it there and rely on it being a stop
// word, which is not true of every index.
func (p *parser) takeConnective() bool {
	ahead := p.scanner
	ahead.at += len("AND ")
	if !strings.HasPrefix(p.rest(), "AND ") || !ahead.sees('@') && !ahead.sees('(') && !ahead.takeMissing() {
		return false
	}
	p.at += len("AND ")
	return true
}

// unary parses the operand of a minus or a tilde, and wraps it in op. Two minuses cancel out.
func (p *parser) unary(op Op, in scope) (*Node, error) {
	read := p.reach2
	if p.Dialect == 1 {
		read = p.reach1(op)
	}
	cancelled := false
	for op == Not && p.takeMinus() {
		cancelled = !cancelled
	}
	if p.sees('|') {
		return nil, p.unexpected()
	}
	n, err := p.prefixed(read, in)
	if n == nil || cancelled {
		return n, err
	}
	return above(op, n), err
}

func (p *parser) parentheses(in scope) (*Node, error) {
	if p.sees(')') {
		return nil, errEmptyGroup(p.at)
	}
	n, err := p.nested(p.group, in)
	if err == nil && !p.take(')') {
		return nil, errOpenGroup(p.here(), p.at)
	}
	return n, err
}

// ofField parses an operand that begins with a field name, after the "@" has been consumed.
func (p *parser) ofField(outer scope) (*Node, error) {
	p.fieldsRead++
	in := scope{p.alias()}
	if operator := p.comparison(); operator != "" {
		return p.withAttributes(p.compare(in[0], operator))
	}
	for p.take('|') {
		p.take('@')
		in = append(in, p.alias())
	}
	switch {
	case !p.take(':'):
		return nil, errNoColon(p.unexpected())
	case len(in) == 1 && p.take('['):
		return p.withAttributes(p.brackets(in[0]))
	case len(in) == 1 && p.take('{'):
		return p.withAttributes(p.tags(in[0]))
	case p.isRedis1() && outer != nil:
		return p.inBoth(outer, in)
	case p.Dialect == 1:
		return p.prefixed(p.alternatives1, in)
	case !p.Redis: // valkey-search checks the field only when a word follows.
	case p.sees('|') || p.atGroupEnd():
		return nil, errNoOperand(in[len(in)-1])
	default:
		if err := p.checkScope(in); err != nil {
			return nil, err
		}
	}
	return p.prefixed(p.reachOfField2, in)
}

// prefixed calls read for the operand of a field, a minus or a tilde. These prefixes count against depthMax, but not
// against Limits.Depth, which limits parentheses.
func (p *parser) prefixed(read func(scope) (*Node, error), in scope) (*Node, error) {
	p.prefixes++
	defer func() { p.prefixes-- }()
	if p.prefixes > depthMax {
		return nil, errTooDeep
	}
	return read(in)
}

func (p *parser) alias() string { return unescape(p.untilUnescaped(":|<>=!)" + blanks)) }

// field returns the field with the given alias, or an error if there is no such field of type t.
func (p *parser) field(alias string, t schema.Type) (*schema.Field, error) {
	switch f := p.schema.Field(alias); {
	case f == nil && p.Redis:
		return nil, errUnknownField(alias)
	case f != nil && f.Type == t:
		return f, nil
	case t == schema.Text && !p.Redis:
		return nil, errNoText
	}
	return nil, errFieldType(alias, strings.ToLower(t.String()))
}

// leaf returns a new op node for the field with the given alias, which must be of type t.
func (p *parser) leaf(op Op, alias string, t schema.Type) (*Node, error) {
	f, err := p.field(alias, t)
	if err != nil {
		return nil, err
	}
	return &Node{Op: op, Field: f}, p.count(1)
}

// takeMissing skips "ismissing(@" if that comes next.
func (p *scanner) takeMissing() bool {
	ahead := *p
	seen := ahead.takeWord("ismissing") && ahead.take('(') && ahead.take('@')
	if seen {
		*p = ahead
	}
	return seen
}

func (p *parser) missing() (*Node, error) {
	p.fieldsRead++
	alias := p.alias()
	switch f := p.schema.Field(alias); {
	case f == nil:
		return nil, errUnknownField(alias)
	case !f.IndexMissing:
		return nil, errNeedsOption(alias, "INDEXMISSING")
	case !p.take(')'):
		return nil, errOpenGroup(p.here(), p.at)
	default:
		return &Node{Op: Missing, Field: f}, p.count(1)
	}
}
