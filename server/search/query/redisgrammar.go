package query

import (
	"regexp"
	"slices"
	"strings"
)

// RediSearch parses some queries differently from how they look. The obvious reading would return documents that a
// program written for RediSearch has never seen, so Options.RedisGrammar reproduces these quirks:
//
//	a-12          is  a and the word "-12", not a without 12
//	a*            is  nothing, if shorter than MINPREFIX
//	@f:a | @g:b   is  @f:(a | @g:b) in dialect 1, where b is looked for in the fields that both name
//	@t:{a} | b    is  @t:{a | b} in dialect 1
//	a b=>{…}      is  (a b)=>{…} in dialect 1
//	@f:, a        is  @f:a, as stray punctuation is a blank
//	@f:the a      is  a in any field in dialect 1, as the field covers only the stop word
//	a|b|c @t:{d}  is  (a|b|c) @t:{d} from dialect 2 on, though a|b @t:{d} is a|(b @t:{d})
//	@f:a b* c     is  @f:(a b*) c from dialect 2 on, and likewise after a minus or a tilde

func (p *parser) isRedis1() bool { return p.RedisGrammar && p.Dialect == 1 }

var (
	negative = regexp.MustCompile(`^-\d+(\.\d+)?([eE]-?\d+)?`)
	// numeral matches the words that RediSearch's grammar treats as numbers, which bind differently from other words.
	numeral = regexp.MustCompile(`^(\d+([eE]\d+)?|inf)$`)
)

// negativeNumber returns the negative number that comes next, after any blanks, or "". Only with RedisGrammar is such a
// minus part of the word instead of a negation.
func (p *parser) negativeNumber() string {
	if rest := strings.TrimLeft(p.rest(), blanks); p.RedisGrammar && strings.HasPrefix(rest, "-") {
		return negative.FindString(rest)
	}
	return ""
}

// takeMinus skips the next minus if it is a negation and not the sign of a number, and reports whether it did.
func (p *parser) takeMinus() bool { return p.sees('-') && p.negativeNumber() == "" && p.take('-') }

// endsRun reports whether, in dialect 1, the next word cannot join a run that already has the given number of words. A
// stop word never joins, and a number joins only as the first or second word.
func (p *parser) endsRun(words int) bool {
	if !p.RedisGrammar {
		return false
	}
	ahead := *p
	ahead.skipBlanks()
	word, _ := ahead.letters(wordEnds)
	isNumber := numeral.MatchString(word) || p.negativeNumber() != ""
	return !p.NoStopWords && p.lexer.IsStopWord(word) || words >= 2 && isNumber
}

// wordOfRun is like operand, for a plain word in dialect 1. It does not parse attributes, which belong to the whole run
// of words.
func (p *parser) wordOfRun(in scope) (*Node, error) {
	if p.takeConnective() {
		return nil, nil
	}
	return p.words(in)
}

// isTooShort reports whether a word or tag with stars is below the minimum prefix length, and so matches nothing.
func (p *parser) isTooShort(literal string, stars affix) bool {
	return p.RedisGrammar && stars != affix{} && len(literal) < p.limits.TagPrefixBytes
}

// inBoth parses the operand of a field prefix nested in another, as in "@f:a | @g:b". Words are searched in the fields
// that both outer and inner name.
func (p *parser) inBoth(outer, inner scope) (*Node, error) {
	if err := p.checkScope(slices.Concat(outer, inner)); err != nil {
		return nil, err
	}
	both := slices.DeleteFunc(inner, func(alias string) bool { return !slices.Contains(outer, alias) })
	return p.prefixed(p.alternatives1, both)
}

// tagsBehindBrace adds to n the alternatives that follow the closing brace, as in "@t:{a} | b" in dialect 1. Each is a
// run of plain words, or one word with stars.
func (p *parser) tagsBehindBrace(n *Node) error {
	for {
		before := p.scanner
		if !p.take('|') {
			return nil
		}
		words := p.runOfTag()
		if words == nil {
			p.skipBlanks()
			words = append(words, p.untilUnescaped(operators+`~"%`+blanks))
			if !strings.Contains(words[0], "*") {
				p.scanner = before
				return nil
			}
		}
		if err := p.plainTag(n, strings.Join(words, " ")); err != nil {
			return err
		}
	}
}

// runOfTag reads the plain words that form one tag for tagsBehindBrace. A leading stop word is a tag by itself. A stop
// word ends the tag after one word, and is skipped after two or more.
func (p *parser) runOfTag() (words []string) {
	for more := p.seesPlainWord(); more; {
		isStopWord := p.endsRun(0)
		p.skipBlanks()
		word := p.negativeNumber()
		p.at += len(word)
		if word == "" {
			word = p.untilUnescaped(operators + `~"%=` + blanks)
		}
		if word == "" {
			break
		}
		if !isStopWord || words == nil {
			words = append(words, word)
		}
		more = p.seesPlainWord() && (len(words) > 1 || !isStopWord && !p.endsRun(0))
	}
	return words
}

// alternatives2 parses a group in dialect 2 and later with RedisGrammar. After two or more alternatives that name no
// field, the next alternative ends at its first field, and their union becomes one operand before that field: "a|b|c
// @t:{d}" is "(a|b|c) @t:{d}".
func (p *parser) alternatives2(in scope) (*Node, error) {
	var all []*Node // An alternative of only stop words is a nil entry.
	ofWords := 0    // ofWords counts the trailing entries of all that name no field and may be merged into one union.
	for first := true; first || p.take('|'); first = false {
		if p.sees('|') || !first && p.atGroupEnd() {
			return nil, errOrTerm
		}
		words, others, err := p.dividedOperands(in)
		if err != nil {
			return nil, err
		}
		if ofWords >= 2 && words != nil && others != nil {
			last, err := p.joinAll(And, words)
			if err != nil {
				return nil, err
			}
			start := len(all) - ofWords
			union, err := p.joinAll(Or, append(all[start:], last))
			if err != nil {
				return nil, err
			}
			all = all[:start]
			words = []*Node{union}
		}
		n, err := p.joinAll(And, append(words, others...))
		if err != nil {
			return nil, err
		}
		all = append(all, n)
		if joinsFirst := len(all) == 2 && ofWords == 0; others != nil || joinsFirst {
			ofWords = 0
		} else {
			ofWords++
		}
	}
	return p.joinAll(Or, all)
}

// dividedOperands parses the operands of one alternative. It returns those before the first operand that names a field
// in words, and the remaining ones in others.
func (p *parser) dividedOperands(in scope) (words, others []*Node, err error) {
	fields := p.fieldsRead
	for !p.sees('|') && !p.atGroupEnd() {
		n, err := p.operand(in)
		switch {
		case err != nil:
			return nil, nil, err
		case p.fieldsRead == fields:
			words = append(words, n)
		default:
			others = append(others, n)
		}
	}
	return words, others, nil
}

// joinAll joins the non-nil parts under a new op node, as join does.
func (p *parser) joinAll(op Op, parts []*Node) (*Node, error) {
	n := &Node{Op: op, Children: slices.DeleteFunc(slices.Clone(parts), func(part *Node) bool { return part == nil })}
	if op == And {
		n.Near = p.Near
	}
	return p.join(n)
}

// reach2 parses the operand of a minus or a tilde in dialect 2 and later.
func (p *parser) reach2(in scope) (*Node, error) {
	first, err := p.operand(in)
	if err != nil {
		return nil, err
	}
	return p.withClinging(first, in)
}

// reachOfField2 parses the operand of a field prefix in dialect 2 and later. Unlike in reach2, no further words join
// the operand after an attribute list.
func (p *parser) reachOfField2(in scope) (*Node, error) {
	first, err := p.operand(in)
	if err != nil || strings.HasSuffix(strings.TrimRight(p.source[:p.at], blanks), "}") {
		return first, err
	}
	return p.withClinging(first, in)
}

func (p *parser) withClinging(first *Node, in scope) (*Node, error) {
	n := &Node{Op: And, Near: p.Near}
	if first != nil {
		n.Children = []*Node{first}
	}
	for p.seesClingingWord() {
		if err := n.add(p.operand(in)); err != nil {
			return nil, err
		}
	}
	return p.join(n)
}

// seesClingingWord reports whether the next word is one that RediSearch attaches to the preceding operand: a number, a
// parameter, a pattern or a fuzzy word.
func (p *parser) seesClingingWord() bool {
	ahead := p.scanner
	if !p.RedisGrammar || ahead.atGroupEnd() {
		return false
	}
	if _, isWildcard := ahead.wildcard(); isWildcard || p.negativeNumber() != "" || ahead.sees('$') || ahead.sees('%') {
		return true
	}
	word := ahead.untilUnescaped(wordEnds + "-~'.,/=" + blanks)
	return ahead.here() == "*" || numeral.MatchString(word)
}
