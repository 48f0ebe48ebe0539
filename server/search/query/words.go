package query

import (
	"slices"
	"strings"

	"valkey/server/search/schema"
	"valkey/server/search/text"
)

const (
	// operators lists the bytes that end a run of words. A minus does so only at the start of a word.
	operators = "()|@-"
	// reserved lists the bytes that must be escaped outside a phrase.
	reserved = "{}[]:;$"
	wordEnds = `()|@"%*` + reserved
	// parameterEnds lists the bytes that end the name of a parameter.
	parameterEnds = `()|@"%*~=,-{}[]:;` + blanks
)

// words parses the next phrase or word, skipping any punctuation before it. valkey-search also skips stop words there,
// so a preceding @field or minus applies to the first word that is not one. In RediSearch it applies to the stop word.
func (p *parser) words(in scope) (*Node, error) {
	for first := true; first || p.continuesWords(); first = false {
		if p.atGroupEnd() || p.seesOperator(operators) {
			break
		}
		start := p.at
		n, err := p.term(in)
		if n != nil || err != nil || p.at > start && p.Redis {
			return n, err
		}
		p.at = max(p.at, start+1)
	}
	return nil, nil
}

// continuesWords reports whether [parser.words] may keep scanning, because neither a "~" operator nor ismissing() comes
// next.
func (p *parser) continuesWords() bool {
	ahead := p.scanner
	return !p.seesTilde() && !ahead.takeMissing()
}

// atWordStart reports whether a word can begin at the current position. A single quote anywhere else is an apostrophe.
func (p *scanner) atWordStart() bool {
	return p.at == 0 || strings.IndexByte(blanks+"(|:-~", p.source[p.at-1]) >= 0
}

// term parses a wildcard pattern, a phrase or a word. It returns nil for a stop word, or if none of the three begins at
// the current position.
func (p *parser) term(in scope) (*Node, error) {
	if p.atWordStart() {
		if pattern, ok := p.wildcard(); ok {
			pattern, err := p.value(pattern)
			if err != nil {
				return nil, err
			}
			return p.inFields(&text.Query{Op: text.Wildcard, Word: p.lexer.Fold(pattern)}, in)
		}
	}
	ahead := p.scanner
	inner, isQuoted := ahead.quoted()
	switch inSingleQuotes := isQuoted && p.here() == "'" && p.atWordStart(); {
	case isQuoted && inner == "" && (p.here() == `"` || inSingleQuotes):
		p.scanner = ahead
		return p.emptyText(in)
	case p.here() == `"`, inSingleQuotes && p.Redis && !p.isRedis1():
		return p.phrase(in)
	}
	return p.word(in)
}

func (p *parser) checkScope(in scope) error {
	for _, alias := range in {
		if _, err := p.field(alias, schema.Text); err != nil {
			return err
		}
	}
	return nil
}

// textFields returns the indexed TEXT fields that are both in the scope and allowed by INFIELDS.
func (p *parser) textFields(in scope) (fields []*schema.Field, err error) {
	if !p.schema.HasText() && !p.Redis {
		return nil, errNoText
	}
	for _, f := range p.schema.Fields {
		inScope := in == nil || slices.Contains(in, f.Alias)
		isListed := len(p.InFields) == 0 || slices.Contains(p.InFields, f.Alias)
		if f.Type == schema.Text && !f.NoIndex && inScope && isListed {
			fields = append(fields, f)
		}
	}
	return fields, p.checkScope(in)
}

// emptyText builds the node for the empty string (""), which matches in fields with INDEXEMPTY. If there are none,
// valkey-search ignores the quotes as punctuation.
func (p *parser) emptyText(in scope) (*Node, error) {
	fields, err := p.textFields(in)
	if err != nil {
		return nil, err
	}
	n := &Node{Op: Or}
	for _, f := range fields {
		if f.IndexEmpty {
			n.Children = append(n.Children, &Node{Op: Empty, Field: f})
		} else if in != nil && p.Redis {
			return nil, errNeedsOption(f.Alias, "INDEXEMPTY")
		}
	}
	if err := p.count(len(n.Children)); err != nil {
		return nil, err
	}
	return p.join(n)
}

// inFields builds the node that searches the fields of a scope for q, a word or a phrase.
func (p *parser) inFields(q *text.Query, in scope) (*Node, error) {
	fields, err := p.textFields(in)
	if err != nil {
		return nil, err
	}
	if q.Op == text.Suffix {
		if fields, err = p.suffixFields(q, fields, in); err != nil {
			return nil, err
		}
	}
	for _, f := range fields {
		q.Fields |= 1 << f.TextNumber
	}
	for _, word := range q.Children {
		word.Fields = q.Fields
	}
	if isWord := q.Op != text.And && !(q.Exact && p.lexer.IsStopWord(q.Word)); isWord {
		if q = p.lexer.Split(q, p.schema.Offsets); q == nil {
			return nil, nil
		}
	}
	if len(fields) == 0 {
		return p.nothingIn(in)
	}
	p.hasWords = true
	return &Node{Op: Text, Text: q}, p.count(1 + len(q.Children))
}

// nothingIn validates the scope and returns a None node, for a word that cannot match in any of the scope's fields.
func (p *parser) nothingIn(in scope) (*Node, error) {
	if err := p.checkScope(in); err != nil {
		return nil, err
	}
	return &Node{Op: None}, p.count(1)
}

// suffixFields returns the fields to search for the suffix query q. valkey-search searches only those with
// WITHSUFFIXTRIE. RediSearch searches all, so q is turned into a wildcard pattern if some field lacks that option.
func (p *parser) suffixFields(q *text.Query, fields []*schema.Field, in scope) ([]*schema.Field, error) {
	prepared := slices.DeleteFunc(slices.Clone(fields), func(f *schema.Field) bool { return !f.Suffixes })
	switch {
	case len(prepared) == len(fields):
	case p.Redis:
		q.Op, q.Word = text.Wildcard, affix{before: true}.wildcard(q.Word)
		return fields, nil
	case in != nil:
		return nil, errFieldSuffix
	case len(prepared) == 0:
		return nil, errNoSuffix
	}
	return prepared, nil
}

// letters reads a word up to punctuation or a byte in ends, and returns it case-folded. Punctuation escaped with a
// backslash is part of the word.
func (p *parser) letters(ends string) (string, error) {
	var b []byte
	for ; p.more(); p.at++ {
		c := p.source[p.at]
		if c != '\\' {
			if p.lexer.IsPunctuation(c) || strings.IndexByte(ends, c) >= 0 || ends == wordEnds && p.atArrow() {
				break
			}
			b = append(b, c)
			continue
		}
		p.at++
		if !p.more() {
			return "", errEscape
		}
		if c = p.source[p.at]; p.lexer.IsPunctuation('\\') && !p.lexer.IsPunctuation(c) {
			break // The backslash escapes no punctuation, so it acts as punctuation itself.
		}
		b = append(b, c)
	}
	return p.lexer.Fold(string(b)), nil
}

// spelling reads the text of a word, either written out or supplied by a $parameter.
func (p *parser) spelling() (word string, isParam bool, err error) {
	isParam = p.here() == "$"
	switch word = p.negativeNumber(); {
	case word != "" && p.here() == "-":
		p.at += len(word)
	case isParam:
		word, err = p.value(p.until(parameterEnds))
		word = p.lexer.Fold(word)
	default:
		word, err = p.letters(wordEnds)
	}
	if err == nil && p.more() && strings.IndexByte(reserved, p.source[p.at]) >= 0 {
		err = p.unexpected()
	}
	return word, isParam, err
}

// word reads a term, prefix*, *suffix, *infix* or %fuzzy%.
func (p *parser) word(in scope) (*Node, error) {
	q := &text.Query{Distance: p.run('%', p.limits.Fuzziness+1), Language: p.language}
	stars := affix{before: p.run('*', 1) == 1}
	word, isParam, err := p.spelling()
	if err != nil {
		return nil, err
	}
	q.Word, stars.behind = word, q.Distance == 0 && p.run('*', 1) == 1
	switch {
	case q.Distance > 0:
		if word == "" || stars.before || q.Distance > p.limits.Fuzziness || p.run('%', q.Distance) != q.Distance {
			return nil, errFuzzy
		}
		q.Op = text.Fuzzy
	case word == "" && stars != affix{}:
		return nil, errWildcard
	case p.isTooShort(word, stars):
		return p.nothingIn(in)
	case stars.before && stars.behind:
		q.Op, q.Word = text.Wildcard, stars.wildcard(word)
	case stars.behind:
		q.Op = text.Prefix
	case stars.before:
		q.Op = text.Suffix
	case isParam:
		return p.parameterWords(word, in)
	default:
		return p.plainWord(word, in)
	}
	return p.inFields(q, in)
}

func (p *parser) plainWord(word string, in scope) (*Node, error) {
	isStopWord := p.lexer.IsStopWord(word)
	if word == "" || isStopWord && !p.NoStopWords {
		return nil, nil
	}
	exact := p.Verbatim || p.NoStems || isStopWord
	n, err := p.inFields(&text.Query{Op: text.Term, Word: word, Exact: exact, Language: p.language}, in)
	if n != nil && p.Redis && n.Op == Text && n.Text.Op == text.Term {
		n.Word = n.Text
	}
	if n == nil || err != nil || p.Verbatim || p.NoSynonyms || p.Synonyms == nil {
		return n, err
	}
	either := above(Or, n)
	either.Word = n.Word
	for _, synonym := range p.Synonyms(word) {
		if err := either.add(p.inFields(&text.Query{Op: text.Term, Word: synonym, Exact: true}, in)); err != nil {
			return nil, err
		}
	}
	return p.join(either)
}

// parameterWords builds the node for a parameter's value, in which no character is an operator. A value with
// punctuation matches either as one word, as if the document had escaped the punctuation, or as all of its separate
// words.
func (p *parser) parameterWords(value string, in scope) (*Node, error) {
	if value == "" {
		return p.emptyText(in)
	}
	words := strings.FieldsFunc(value, func(c rune) bool { return c < 0x80 && p.lexer.IsPunctuation(byte(c)) })
	whole, err := p.plainWord(value, in)
	if whole == nil || err != nil || len(words) == 1 && words[0] == value {
		return whole, err
	}
	each := &Node{Op: And, Near: p.Near}
	for _, word := range words {
		if err := each.add(p.plainWord(word, in)); err != nil {
			return nil, err
		}
	}
	either := above(Or, whole)
	if err := either.add(p.join(each)); err != nil {
		return nil, err
	}
	return p.join(either)
}

// phrase parses a quoted phrase. Stop words have no position in the index, so they are dropped from the phrase too. A
// phrase of only stop words becomes a search for one of them, which matches nothing.
func (p *parser) phrase(in scope) (*Node, error) {
	var words []*text.Query
	var stopWord *text.Query
	quote := p.here()
	for p.at++; p.more() && p.run(quote[0], 1) == 0; {
		start := p.at
		letters, err := p.letters(quote)
		if err != nil {
			return nil, err
		}
		for _, word := range p.lexer.Parts(letters) {
			term := &text.Query{Op: text.Term, Word: word, Exact: true}
			if p.lexer.IsStopWord(word) {
				stopWord = term
			} else {
				words = append(words, term)
			}
		}
		p.at = max(p.at, start+1)
	}
	switch {
	case len(words) == 0 && stopWord == nil:
		return nil, nil
	case len(words) == 0:
		return p.inFields(stopWord, in)
	case len(words) == 1:
		return p.inFields(words[0], in)
	case !p.schema.Offsets:
		return nil, errNoOffsets
	}
	return p.inFields(&text.Query{Op: text.And, Children: words, Near: true, InOrder: true}, in)
}
