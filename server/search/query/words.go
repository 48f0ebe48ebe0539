package query

import (
	"strings"

	"valkey/server/search/schema"
	"valkey/server/search/text"
)

const (
	operators = "()|@-"   // they end a run of words; a minus only in front of one
	reserved  = "{}[]:;$" // they must be escaped outside of a phrase
)

// words reads the next phrase or word. Stop words and punctuation in front of it are skipped, so a field or a minus
// applies to the first word that counts.
func (p *parser) words(scope string) (*Node, error) {
	if !p.schema.HasText() {
		return nil, errNoText
	}
	for p.more() && strings.IndexByte(operators, p.source[p.at]) < 0 {
		read := p.word
		if p.source[p.at] == '"' {
			read = p.phrase
		}
		start := p.at
		q, err := read()
		if err != nil {
			return nil, err
		}
		if q != nil {
			return p.inFields(q, scope)
		}
		p.at = max(p.at, start+1)
	}
	return nil, nil
}

// inFields makes a node of a word or phrase that is looked for in one field, or in all.
func (p *parser) inFields(q *text.Query, scope string) (*Node, error) {
	suffix := q.Op == text.Suffix
	for _, f := range p.schema.Fields {
		if f.Type != schema.Text || scope != "" && f.Alias != scope {
			continue
		}
		if !suffix || f.Suffixes {
			q.Fields |= 1 << f.TextNumber
		} else if scope != "" {
			return nil, errFieldSuffix
		}
	}
	switch {
	case q.Fields == 0 && suffix && scope == "":
		return nil, errNoSuffix
	case q.Fields == 0:
		return nil, errNoText
	}
	for _, word := range q.Children {
		word.Fields = q.Fields
	}
	return &Node{Op: Text, Text: q}, p.count(1 + len(q.Children))
}

// letters reads up to punctuation or any of some other bytes, and returns the word folded. A backslash makes the
// punctuation behind it a letter.
func (p *parser) letters(ends string) (string, error) {
	var b []byte
	for ; p.more(); p.at++ {
		c := p.source[p.at]
		if c != '\\' {
			if p.lexer.IsPunctuation(c) || strings.IndexByte(ends, c) >= 0 {
				break
			}
			b = append(b, c)
			continue
		}
		if p.at++; !p.more() {
			return "", errEscape
		}
		if c = p.source[p.at]; p.lexer.IsPunctuation('\\') && !p.lexer.IsPunctuation(c) {
			break // it is punctuation itself
		}
		b = append(b, c)
	}
	return text.Fold(string(b)), nil
}

// run skips up to so many of a byte, and counts them.
func (p *parser) run(c byte, most int) (n int) {
	for n < most && p.more() && p.source[p.at] == c {
		p.at++
		n++
	}
	return n
}

// word reads a term, prefix*, *suffix or %fuzzy%. It returns nil for a stop word, and where no word begins.
func (p *parser) word() (*text.Query, error) {
	distance := p.run('%', p.limits.Fuzziness+1)
	suffix := p.run('*', 1) == 1
	word, err := p.letters(`()|@"%*` + reserved)
	if err != nil {
		return nil, err
	}
	if p.more() && strings.IndexByte(reserved, p.source[p.at]) >= 0 {
		return nil, p.unexpected()
	}
	if distance > 0 {
		if word == "" || distance > p.limits.Fuzziness || p.run('%', distance) != distance {
			return nil, errFuzzy
		}
		return &text.Query{Op: text.Fuzzy, Word: word, Distance: distance}, nil
	}
	switch prefix := p.run('*', 1) == 1; {
	case word == "" && (prefix || suffix):
		return nil, errWildcard
	case prefix && suffix:
		return nil, errInfix
	case prefix:
		return &text.Query{Op: text.Prefix, Word: word}, nil
	case suffix:
		return &text.Query{Op: text.Suffix, Word: word}, nil
	case word == "" || p.lexer.IsStopWord(word):
		return nil, nil
	}
	return &text.Query{Op: text.Term, Word: word, Exact: p.Verbatim}, nil
}

// phrase reads words in quotes. Stop words have no place in the index, so they have none in a phrase either. A
// phrase of nothing else stands for one of them, which no document has.
func (p *parser) phrase() (*text.Query, error) {
	var words []*text.Query
	var stopWord *text.Query
	for p.at++; p.more() && p.run('"', 1) == 0; {
		start := p.at
		word, err := p.letters(`"`)
		if err != nil {
			return nil, err
		}
		if term := (&text.Query{Op: text.Term, Word: word, Exact: true}); p.lexer.IsStopWord(word) {
			stopWord = term
		} else if word != "" {
			words = append(words, term)
		}
		p.at = max(p.at, start+1)
	}
	switch {
	case len(words) == 0:
		return stopWord, nil
	case len(words) == 1:
		return words[0], nil
	case !p.schema.Offsets:
		return nil, errNoOffsets
	}
	return &text.Query{Op: text.And, Children: words, Near: true, InOrder: true}, nil
}
