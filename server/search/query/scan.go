package query

import "strings"

const blanks = " \t\n\v\f\r"

// scanner is a position in the text of a query. The parser copies it to look ahead.
type scanner struct {
	source string
	at     int
}

func (p *scanner) more() bool { return p.at < len(p.source) }

// here returns the next byte as a string, or "" at the end.
func (p *scanner) here() string { return p.source[p.at:min(p.at+1, len(p.source))] }

func (p *scanner) skipBlanks() {
	p.at = len(p.source) - len(strings.TrimLeft(p.source[p.at:], blanks))
}

// sees skips blanks and reports whether the next byte is c.
func (p *scanner) sees(c byte) bool {
	p.skipBlanks()
	return p.more() && p.source[p.at] == c
}

// take skips blanks, then skips c if it comes next, and reports whether it did.
func (p *scanner) take(c byte) bool {
	seen := p.sees(c)
	if seen {
		p.at++
	}
	return seen
}

// until consumes and returns the text up to the first byte that is in ends.
func (p *scanner) until(ends string) string {
	start := p.at
	for p.more() && strings.IndexByte(ends, p.source[p.at]) < 0 {
		p.at++
	}
	return p.source[start:p.at]
}

func (p *scanner) unexpected() error {
	return errCharacter(p.at+1, p.here())
}

func (p *scanner) rest() string { return p.source[p.at:] }

// takeWord skips blanks, then skips word if it comes next, ignoring case. It reports whether it did.
func (p *scanner) takeWord(word string) bool {
	p.skipBlanks()
	seen := len(p.rest()) >= len(word) && strings.EqualFold(p.rest()[:len(word)], word)
	if seen {
		p.at += len(word)
	}
	return seen
}

// run skips consecutive copies of c, no more than most, and returns how many it skipped.
func (p *scanner) run(c byte, most int) (n int) {
	for n < most && p.more() && p.source[p.at] == c {
		p.at++
		n++
	}
	return n
}

// untilUnescaped is like until, except that a backslash escapes the next byte. The result keeps the backslashes.
func (p *scanner) untilUnescaped(ends string) string {
	start := p.at
	for ; p.more() && strings.IndexByte(ends, p.source[p.at]) < 0; p.at++ {
		if p.source[p.at] == '\\' && p.at+1 < len(p.source) {
			p.at++
		}
	}
	return p.source[start:p.at]
}

// quoted reads what stands between single or double quotes, with its backslashes. It does not move unless an opening
// quote comes next and is closed.
func (p *scanner) quoted() (inner string, ok bool) {
	quote, ahead := p.here(), *p
	if quote != `"` && quote != "'" {
		return "", false
	}
	ahead.at++
	inner = ahead.untilUnescaped(quote)
	if !ahead.more() {
		return "", false
	}
	p.at = ahead.at + 1
	return inner, true
}

// wildcard reads w'pattern', if that comes next.
func (p *scanner) wildcard() (pattern string, ok bool) {
	ahead := *p
	if ahead.run('w', 1) == 1 {
		if pattern, ok = ahead.quoted(); ok {
			*p = ahead
		}
	}
	return pattern, ok
}

// arrow introduces an attribute list or a vector clause.
const arrow = "=>"

func (p *scanner) atArrow() bool { return strings.HasPrefix(p.rest(), arrow) }

func (p *scanner) seesArrow() bool {
	p.skipBlanks()
	return p.atArrow()
}

// atGroupEnd reports whether a sequence of operands ends here, after blanks.
func (p *scanner) atGroupEnd() bool { return p.seesArrow() || p.sees(')') || !p.more() }

// unescape removes each backslash that escapes a byte.
func unescape(written string) string {
	if !strings.Contains(written, `\`) {
		return written
	}
	b := make([]byte, 0, len(written))
	for i := 0; i < len(written); i++ {
		if written[i] == '\\' && i+1 < len(written) {
			i++
		}
		b = append(b, written[i])
	}
	return string(b)
}
