package query

import (
	"strconv"
	"strings"

	"valkey/server/search/schema"
	"valkey/server/search/text"
)

// depthMax bounds the stack of the parser and of the evaluation, whatever the limits allow.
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

// scope is the aliases of the fields that words are looked for in. Nil is all, and an empty one is none.
type scope []string

// count notes further nodes of the tree.
func (p *parser) count(nodes int) error {
	p.terms += nodes
	if p.terms <= p.limits.Terms {
		return nil
	}
	err := schema.InRange(p.terms, 0, p.limits.Terms,
		"Query string is too complex: max number of terms can't exceed "+strconv.Itoa(p.limits.Terms))
	return p.advise(err, "search.query-string-terms-count")
}

// nested reads a part that lies one level deeper.
func (p *parser) nested(read func(scope) (*Node, error), in scope) (*Node, error) {
	p.depth++
	defer func() { p.depth-- }()
	if p.depth > min(p.limits.Depth, depthMax) {
		return nil, errTooDeep
	}
	return read(in)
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

// filter reads up to the vector clause or the end. A filter of stop words alone matches nothing, but leaves a vector
// clause all documents to choose from.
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

// group reads a whole filter, or what stands in parentheses. It and the functions below it return nil for a part that
// has only stop words and punctuation, which is left out of what it stands in.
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

// add takes what was read as a further child, and passes its error on.
func (n *Node) add(child *Node, err error) error {
	if child != nil {
		n.Children = append(n.Children, child)
	}
	return err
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

// seesTilde reports whether an optional part comes next. To valkey-search a tilde is punctuation, and it stays that
// where it does not lead a word, as in "1~2" or "a ~ b".
func (p *parser) seesTilde() bool {
	if !p.sees('~') || p.Redis {
		return p.here() == "~"
	}
	leads := p.at+1 < len(p.source) && strings.IndexByte(blanks+")|", p.source[p.at+1]) < 0
	return leads && p.atWordStart() && p.lexer.IsPunctuation('~')
}

// takeConnective skips an AND in front of a field or a group. Libraries write it there and count on its being a stop
// word, which it is not in every index.
func (p *parser) takeConnective() bool {
	ahead := p.scanner
	ahead.at += len("AND ")
	if !strings.HasPrefix(p.rest(), "AND ") || !ahead.sees('@') && !ahead.sees('(') && !ahead.takeMissing() {
		return false
	}
	p.at += len("AND ")
	return true
}

// unary reads what a minus or a tilde applies to. Two minuses cancel out.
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

// ofField reads what begins with a field, behind its @.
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
	case !p.Redis: // valkey-search minds a field only when a word follows
	case p.sees('|') || p.atGroupEnd():
		return nil, errNoOperand(in[len(in)-1])
	default:
		if err := p.checkScope(in); err != nil {
			return nil, err
		}
	}
	return p.prefixed(p.reachOfField2, in)
}

// prefixed reads what a field, a minus or a tilde applies to. Those are no level of the limit on parentheses.
func (p *parser) prefixed(read func(scope) (*Node, error), in scope) (*Node, error) {
	p.prefixes++
	defer func() { p.prefixes-- }()
	if p.prefixes > depthMax {
		return nil, errTooDeep
	}
	return read(in)
}

func (p *parser) alias() string { return unescape(p.untilUnescaped(":|<>=!)" + blanks)) }

// field returns the field of an alias, which must be of a type.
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

// leaf begins a node for a field, which must be of a type.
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
