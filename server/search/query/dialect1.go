package query

import "strings"

// In dialect 1 a run of plain words binds tightest, then "|", and only then the blank between other operands. A field
// applies to all alternatives after it, and a minus or a tilde to the rest of its group:
//
//	a b | "c" d     is  ((a b) | "c") d
//	@f:a b | c (d)  is  @f:((a b) | c) (d)
//	-a @n:[1 2]     is  -(a @n:[1 2])

// sequence1 parses a dialect 1 intersection. It stops at the end of the group, or before any operand after the first
// that begins with one of the bytes in ends.
func (p *parser) sequence1(in scope, ends string) (*Node, error) {
	n := &Node{Op: And, Near: p.Near}
	for first := true; !p.atGroupEnd() && (first || !p.seesOperator(ends)); first = false {
		if err := n.add(p.alternatives1(in)); err != nil {
			return nil, err
		}
	}
	return p.join(n)
}

func (p *parser) seesOperator(operators string) bool {
	return strings.Contains(operators, p.here()) && p.negativeNumber() == ""
}

// reach1 returns the function that parses the operand of Not or Optional in dialect 1.
func (p *parser) reach1(op Op) func(scope) (*Node, error) {
	ends := "~"
	if op == Not {
		ends = `~-"`
	}
	return func(in scope) (*Node, error) { return p.sequence1(in, ends) }
}

func (p *parser) alternatives1(in scope) (*Node, error) { return p.or(p.run1, in) }

// run1 parses one operand in dialect 1, where a run of plain words counts as one.
func (p *parser) run1(in scope) (*Node, error) {
	n := &Node{Op: And, Near: p.Near}
	continues := func(words int) bool { return p.seesPlainWord() && !p.endsRun(words) }
	read, isRedisRun := p.operand, p.RedisGrammar && continues(0)
	if isRedisRun {
		read = p.wordOfRun
	}
	for words, more := 0, !p.atGroupEnd(); more; words++ {
		plain := continues(words)
		if err := n.add(read(in)); err != nil {
			return nil, err
		}
		more = plain && continues(words+1)
	}
	if isRedisRun {
		return p.withAttributes(p.join(n))
	}
	return p.join(n)
}

func (p *parser) seesPlainWord() bool {
	ahead := p.scanner
	if ahead.atGroupEnd() || ahead.takeMissing() {
		return false
	}
	if p.negativeNumber() != "" {
		ahead.at++
	}
	return ahead.untilUnescaped(operators+`~"%*`+blanks) != "" && ahead.here() != "*"
}
