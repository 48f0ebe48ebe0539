package query

import (
	"regexp"
	"strings"
	"unicode"
	"unicode/utf8"
)

// stray lists the punctuation that has no role in RediSearch's grammar, where it counts as a blank.
const stray = ",./!#^&?+<=>"

// blankStray returns the query with stray punctuation replaced by blanks. Otherwise the punctuation could be taken for
// the operand of a field or a minus, or come between an operand and a "|". Byte offsets stay the same.
func (p *parser) blankStray() string {
	if !p.RedisGrammar {
		return p.source
	}
	blanked := []byte(p.source)
	for s := (scanner{source: p.source}); s.more(); {
		start := s.at
		for s.more() && p.isStray(s) {
			s.at++
		}
		if s.at == start {
			s.skipToken()
		} else if !isWholeOperand(p.source[:start], s) {
			copy(blanked[start:], strings.Repeat(" ", s.at-start))
		}
	}
	return string(blanked)
}

var fraction = regexp.MustCompile(`^\d\.\d`)

func (p *parser) isStray(s scanner) bool {
	c := s.source[s.at]
	isApostrophe := c == '\'' && p.Dialect == 1 && !strings.HasPrefix(s.rest(), "''")
	if strings.IndexByte(stray, c) < 0 && !isApostrophe || !p.lexer.IsPunctuation(c) {
		return false
	}
	return !s.atArrow() && (s.at == 0 || !fraction.MatchString(s.source[s.at-1:]))
}

// isWholeOperand reports whether some punctuation is the entire operand of an operator. before is the text that
// precedes the punctuation, and behind is a scanner just past it. Such punctuation is not replaced by blanks, and is
// later left out like a stop word.
func isWholeOperand(before string, behind scanner) bool {
	before = strings.TrimRight(before, blanks)
	followsOperator := before == "" || strings.IndexByte("(|:-~", before[len(before)-1]) >= 0
	return followsOperator && (behind.sees('|') || behind.atGroupEnd())
}

// skipToken skips one byte, or a whole construct in which punctuation has a meaning, such as a quoted string, a tag
// list or a range.
func (p *scanner) skipToken() {
	c := p.source[p.at]
	if _, isWildcard := p.wildcard(); isWildcard {
		return
	}
	if c == '"' || c == '\'' && (p.at == 0 || !isLetter(p.source[p.at-1])) {
		if _, isQuoted := p.quoted(); isQuoted {
			return
		}
	}
	p.at++
	switch c {
	case '\\':
		p.at = min(p.at+1, len(p.source))
	case '{':
		p.skipTags()
	case '[':
		p.until("]")
	case '@':
		p.untilUnescaped(":<>=!)" + blanks)
		if p.comparison() != "" {
			p.skipBlanks()
			p.until("()|@=" + blanks)
		}
	case '$':
		p.until(parameterEnds)
	case '=':
		p.run('>', 1)
	}
}

func (p *scanner) skipTags() {
	for more := true; more; more = p.take('|') {
		p.skipBlanks()
		p.run('*', 1)
		if _, isWildcard := p.wildcard(); !isWildcard {
			p.quoted()
		}
		p.untilUnescaped("|}")
	}
}

func isLetter(c byte) bool { return c >= utf8.RuneSelf || unicode.IsLetter(rune(c)) }
