package path

import (
	"bytes"
	"strings"

	"valkey/store/json"
)

// test is a node of a filter's expression, as parsed by valkey-json's rules. Path.tests holds the nodes in text order.
type test struct {
	kind testKind
	// first and next are the indexes in Path.tests of this node's first child and next sibling, or none.
	first, next int

	name    []byte
	index   int
	accepts orders
	literal json.Value
	// operand is the index in Path.operands of the path to compare with, or none to compare with literal.
	operand int
}

const none = -1

type testKind uint8

const (
	testAny      testKind = iota // a || b
	testAll                      // a && b
	testExists                   // @.name
	testSelf                     // @ < 1
	testMember                   // @.name < 1
	testElement                  // @.name[0] < 1
	testContains                 // @.name[?(@ < 1)]
)

// orders represents a comparison operator as the set of outcomes (less, equal, greater) that satisfy it.
type orders uint8

const (
	less orders = 1 << iota
	equal
	greater
)

func (o orders) swapped() orders { return o&equal | o&less<<2 | o&greater>>2 }

// filter parses a filter, after its question mark.
func (c *compiler) filter() error {
	if !c.take("(") {
		return ErrSyntax
	}
	root, err := c.list(testAny, 0)
	if err != nil {
		return err
	}
	if !c.takeSpaced(")") || !c.takeSpaced("]") {
		return ErrSyntax
	}
	c.add(step{op: opFilter, from: root})
	return nil
}

// list parses operands joined by || (testAny) or && (testAll), and returns the index of the resulting test.
func (c *compiler) list(kind testKind, depth int) (at int, err error) {
	at = len(c.tests)
	c.tests = append(c.tests, test{kind: kind, first: at + 1, next: none, operand: none})
	for previous, more := none, true; more; {
		var part int
		if kind == testAny {
			part, err = c.list(testAll, depth)
			more = c.takeSpaced("||")
		} else {
			part, err = c.condition(depth)
			more = c.takeSpaced("&&")
		}
		if err != nil {
			return 0, err
		}
		if previous != none {
			c.tests[previous].next = part
		}
		previous = part
	}
	return at, nil
}

func (c *compiler) condition(depth int) (at int, err error) {
	if c.takeSpaced("(") {
		if depth == parenthesesMax {
			return 0, errParentheses
		}
		if at, err = c.list(testAny, depth+1); err != nil {
			return 0, err
		}
		return at, c.expect(")")
	}
	t := test{kind: testSelf, first: none, next: none, operand: none}
	if c.take("@") {
		err = c.subjectFirst(&t)
	} else {
		err = c.operandFirst(&t)
	}
	c.tests = append(c.tests, t)
	return len(c.tests) - 1, err
}

// subjectFirst parses a condition that begins with @, after the @.
func (c *compiler) subjectFirst(t *test) (err error) {
	if !c.sees(".") && !c.sees("[") {
		return c.comparison(t)
	}
	if err = c.subjectName(t); err != nil {
		return err
	}
	switch {
	case !c.takeSpaced("["):
		if !c.sees("<") && !c.sees(">") && !c.sees("==") && !c.sees("!=") {
			t.kind = testExists
			return nil
		}
	case c.takeSpaced("?"):
		return c.contains(t)
	default:
		err = c.subjectIndex(t)
	}
	if err != nil {
		return err
	}
	return c.comparison(t)
}

func (c *compiler) operandFirst(t *test) error {
	if err := c.reversedComparison(t); err != nil {
		return err
	}
	c.skipSpaces()
	if c.sees(")") || c.sees("&&") || c.sees("||") {
		return nil
	}
	if err := c.subjectName(t); err != nil || !c.takeSpaced("[") {
		return err
	}
	return c.subjectIndex(t)
}

func (c *compiler) subjectName(t *test) (err error) {
	t.kind = testMember
	dot := c.takeDot()
	switch {
	case c.take("["):
		c.skipSpaces()
		if t.name, err = c.quotedName(); err != nil {
			return err
		}
		return c.expect("]")
	case dot:
		t.name, err = c.bareName()
		return err
	}
	return ErrSyntax
}

func (c *compiler) subjectIndex(t *test) (err error) {
	t.kind = testElement
	if t.index, err = c.index(); err != nil {
		return err
	}
	return c.expect("]")
}

// contains parses a filter nested in a filter, after its question mark.
func (c *compiler) contains(t *test) (err error) {
	t.kind = testContains
	switch {
	case !c.take("("):
		return ErrSyntax
	case c.take("@"):
		err = c.comparison(t)
	default:
		err = c.reversedComparison(t)
	}
	if err == nil && (!c.takeSpaced(")") || !c.takeSpaced("]")) {
		return ErrSyntax
	}
	return err
}

// comparison reads an operator and an operand.
func (c *compiler) comparison(t *test) error {
	if t.accepts = c.operator(); t.accepts == 0 {
		return ErrSyntax
	}
	return c.operand(t)
}

// reversedComparison reads an operand, an operator and an @.
func (c *compiler) reversedComparison(t *test) error {
	if err := c.operand(t); err != nil {
		return err
	}
	if t.accepts = c.operator().swapped(); t.accepts == 0 || !c.take("@") {
		return ErrSyntax
	}
	return nil
}

func (c *compiler) operator() orders {
	switch {
	case c.takeSpaced("=="):
		return equal
	case c.takeSpaced("!="):
		return less | greater
	case c.takeSpaced("<="):
		return less | equal
	case c.takeSpaced(">="):
		return greater | equal
	case c.takeSpaced("<"):
		return less
	case c.takeSpaced(">"):
		return greater
	}
	return 0
}

func (c *compiler) operand(t *test) (err error) {
	if c.sees("$") {
		return c.operandPath(t)
	}
	t.literal, err = c.scalar()
	return err
}

func (c *compiler) scalar() (json.Value, error) {
	var text []byte
	switch c.peek() {
	case '"':
		text, _ = c.quoted()
	case '\'':
		text = doubleQuoted(c.quoted())
	case 'n', 't', 'f':
		text = c.takeWhile(func(b byte) bool { return b-'0' <= 9 || b|0x20-'a' <= 'z'-'a' })
		if s := string(text); s != "null" && s != "true" && s != "false" {
			return json.Value{}, errIdentifier
		}
	default:
		text = c.takeWhile(func(b byte) bool { return strings.IndexByte("+-0123456789.Ee", b) >= 0 })
		if len(text) == 0 {
			return json.Value{}, errNumber
		}
	}
	return c.literal(text)
}

// doubleQuoted converts a single-quoted string to a JSON string.
func doubleQuoted(text []byte, closed bool) []byte {
	text = text[1:]
	if closed {
		text = text[:len(text)-1]
	}
	text = bytes.ReplaceAll(bytes.ReplaceAll(text, []byte(`\'`), []byte(`'`)), []byte(`"`), []byte(`\"`))
	return append(append([]byte{'"'}, text...), '"')
}

// operandPath parses a comparison operand that is a path from the root to a scalar. Its brackets may hold only indexes
// and names.
func (c *compiler) operandPath(t *test) error {
	start := c.text
	for {
		c.takeWhile(func(b byte) bool { return b == '.' || !endsName[b] })
		if !c.take("[") {
			break
		}
		for len(c.text) > 0 && !c.take("]") {
			if c.sees(`"`) || c.sees(`'`) {
				c.quoted()
			} else if len(c.takeWhile(func(b byte) bool { return b-'0' <= 9 || b == '-' || b == '+' })) == 0 {
				return ErrSyntax
			}
		}
	}
	t.operand = len(c.operands)
	c.operands = append(c.operands, Compile(start[:len(start)-len(c.text)], AsValkey))
	return nil
}

// rank evaluates the test at index at for v. It returns the index of the condition that let v pass, or none.
// valkey-json returns the elements that pass the first alternative before those that pass only the second; sorting by
// rank gives that order. inArray says that v is an element of the filtered value, rather than that value itself.
func (f *Finder) rank(at int, v json.Value, inArray bool) int {
	t := &f.path.tests[at]
	if t.first == none {
		if f.passes(t, v, inArray) {
			return at
		}
		return none
	}
	rank := f.rank(t.first, v, inArray)
	for part := f.path.tests[t.first].next; part != none; part = f.path.tests[part].next {
		switch {
		case (t.kind == testAny) == (rank != none):
			return rank
		case t.kind == testAny:
			rank = f.rank(part, v, inArray)
		case f.rank(part, v, inArray) == none:
			return none
		}
	}
	return rank
}

func (f *Finder) passes(t *test, v json.Value, inArray bool) bool {
	if t.kind == testSelf && (inArray || v.Type() != json.Object) {
		return f.accepts(t, v)
	}
	if v.Type() != json.Object {
		return false
	}
	member, ok := v.Member(t.name)
	switch {
	case !ok || t.kind == testExists:
		return ok
	case t.kind <= testMember:
		return f.accepts(t, member)
	case !inArray || member.Type() != json.Array:
		return false
	case t.kind == testElement:
		element, ok := member.Index(fromEnd(t.index, member))
		return ok && f.accepts(t, element)
	}
	for _, element := range member.Elements {
		if f.accepts(t, element) {
			return true
		}
	}
	return false
}

func (f *Finder) accepts(t *test, v json.Value) bool {
	operand := t.literal
	if t.operand != none {
		operand = f.operands[t.operand].value
	}
	order, ok := json.Compare(v, operand)
	if v.Type() == json.Null {
		return ok && t.accepts == equal // null equals null, but is not <= null.
	}
	return ok && t.accepts&(less<<(order+1)) != 0
}

// applicable returns an error if the filter condition Path.tests[at] cannot be applied to v.
func (f *Finder) applicable(at int, v json.Value) error {
	t := &f.path.tests[at]
	switch {
	case t.kind == testExists && !v.Type().Container():
		return ErrSyntax
	case t.operand != none:
		return f.operands[t.operand].err
	}
	for part := t.first; part != none; part = f.path.tests[part].next {
		if err := f.applicable(part, v); err != nil {
			return err
		}
	}
	return nil
}
