package query

import "strings"

// In dialect 1 a run of plain words binds tightest, then "|", and only then the blank between other operands. A field
// applies to all alternatives behind it, and a minus or a tilde to the rest of its group:
//
//	a b | "c" d     is  ((a b) | "c") d
//	@f:a b | c (d)  is  @f:((a b) | c) (d)
//	-a @n:[1 2]     is  -(a @n:[1 2])

// sequence1 reads operands up to the end of the group, or up to a further one that begins with any of some bytes.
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

// reach1 returns what reads the operand of Not or Optional.
func (p *parser) reach1(op Op) func(scope) (*Node, error) {
	ends := "~"
	if op == Not {
		ends = `~-"`
	}
	return func(in scope) (*Node, error) { return p.sequence1(in, ends) }
}

func (p *parser) alternatives1(in scope) (*Node, error) { return p.or(p.run1, in) }

// run1 reads one operand, or all of a run of plain words.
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
