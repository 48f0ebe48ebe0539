package path

import (
	"bytes"
	"errors"

	"valkey/store/json"
)

// This file compiles paths in RedisJSON's reading, which is close to RFC 9535. It differs from valkey-json's as
// follows:
//
//   - A filter tests the members of an object as it does the elements of an array, and keeps their order.
//   - A filter compares whole paths, and != holds wherever == does not, as for a missing member.
//   - A wildcard in front of a filter is a step of its own.
//   - A step that does not apply to a value finds nothing, without an error.
//   - A negative index that reaches before the first element selects the first.
//   - A syntax error is reported whatever the document.
//
// Both readings share the code for names, indexes and slices, so a few spellings that RedisJSON refuses are accepted.

func (c *compiler) redisPath() error {
	length := len(c.text)
	err := c.redisStart()
	if err == nil {
		err = c.segments(0)
	}
	if err == nil && len(c.text) == 0 {
		return nil
	}
	c.steps = c.steps[:0]
	for _, named := range []error{errDescents, errRepeats, errParentheses, errPattern, errPatternClasses} {
		if errors.Is(err, named) {
			return err
		}
	}
	return errUnsupported(length - len(c.text))
}

// redisStart parses what precedes the first dot or bracket: "$", or the first name of a legacy path.
func (c *compiler) redisStart() error {
	switch {
	case !c.legacy, IsRoot(c.text):
		c.text = c.text[1:]
	case len(c.text) > 0 && !c.sees(".") && !c.sees("["):
		return c.redisSelector(0)
	}
	return nil
}

// segments parses steps until none follows. depth is the number of enclosing filters and parentheses.
func (c *compiler) segments(depth int) (err error) {
	for err == nil {
		c.unusual = c.unusual || c.sees(" ")
		c.skipSpaces()
		switch {
		case c.take(".."):
			err = c.descent()
		case !c.take(".") && !c.sees("["):
			return nil
		}
		if err == nil {
			err = c.redisSelector(depth)
		}
	}
	return err
}

func (c *compiler) redisSelector(depth int) error {
	if c.take("*") {
		c.add(step{op: opAll})
		return nil
	}
	switch {
	case !c.take("["):
		err := c.bareMember()
		if err == nil && depth > 0 && bytes.ContainsAny(c.names[len(c.names)-1], ",*\t\r\n") {
			return errName // RedisJSON refuses these characters in a filter, and RFC 9535 does not allow them in a name.
		}
		return err
	case c.takeSpaced("*"):
		c.add(step{op: opAll})
		return c.expect("]")
	case c.takeSpaced("?"):
		return c.selection(depth)
	}
	return c.bracket()
}

// selection parses a filter, after its question mark.
func (c *compiler) selection(depth int) error {
	at := len(c.steps)
	c.add(step{})
	root, err := c.junction(anyOf, depth)
	if err != nil {
		return err
	}
	c.steps[at] = step{op: opSelect, from: root, to: len(c.steps)}
	return c.expect("]")
}

func (c *compiler) addPredicate(p predicate) int {
	p.next = none
	c.predicates = append(c.predicates, p)
	return len(c.predicates) - 1
}

// junction parses predicates joined by || (anyOf) or && (allOf), and returns the index of the result.
func (c *compiler) junction(kind predicateKind, depth int) (at int, err error) {
	first := none
	for previous, more := none, true; more; previous = at {
		if kind == anyOf {
			at, err = c.junction(allOf, depth)
			more = c.takeSpaced("||")
		} else {
			at, err = c.predicate(depth)
			more = c.takeSpaced("&&")
		}
		switch {
		case err != nil:
			return 0, err
		case previous == none:
			first = at
		default:
			c.predicates[previous].next = at
		}
	}
	if at == first {
		return at, nil
	}
	return c.addPredicate(predicate{kind: kind, first: first}), nil
}

func (c *compiler) predicate(depth int) (at int, err error) {
	switch {
	case depth > parenthesesMax+1: // The customary parentheses around a whole filter do not count.
		return 0, errParentheses
	case c.takeSpaced("!"):
		if at, err = c.predicate(depth + 1); err == nil {
			c.predicates[at].negated = !c.predicates[at].negated
		}
		return at, err
	case c.takeSpaced("("):
		if at, err = c.junction(anyOf, depth+1); err != nil {
			return 0, err
		}
		return at, c.expect(")")
	}
	p, err := c.relation(depth)
	return c.addPredicate(p), err
}

// relation parses a term, optionally followed by an operator and a second term.
func (c *compiler) relation(depth int) (p predicate, err error) {
	if p.left, err = c.term(depth); err != nil {
		return p, err
	}
	switch p.accepts = c.operator(); {
	case p.accepts == equal, p.accepts == less|greater:
		p.kind = equals
		p.negated = p.accepts != equal
	case p.accepts != 0:
		p.kind = ordered
	case c.takeSpaced("=~"):
		p.kind = matches
	default:
		p.kind = exists
		return p, nil
	}
	p.right, err = c.term(depth)
	if err == nil && p.kind == matches && p.right.start == none && p.right.literal.Type() == json.String {
		p.pattern, err = compilePattern(string(p.right.literal.Text(new([]byte))))
	}
	return p, err
}

func (c *compiler) term(depth int) (t term, err error) {
	t.fromRoot = c.take("$")
	if !t.fromRoot && !c.take("@") {
		t.start = none
		t.literal, err = c.scalar()
		return t, err
	}
	t.start = len(c.steps)
	err = c.segments(depth + 1)
	c.add(step{op: opYield})
	return t, err
}
