package query

import (
	"regexp"
	"slices"
	"strings"
)

// RediSearch reads some queries otherwise than their looks suggest. The obvious reading would return documents that a
// program written for it has never seen, so Options.RedisGrammar follows it:
//
//	a-12          is  a and the word "-12", not a without 12
//	a*            is  nothing, if shorter than MINPREFIX
//	@f:a | @g:b   is  @f:(a | @g:b) in dialect 1, where b is looked for in the fields that both name
//	@t:{a} | b    is  @t:{a | b} in dialect 1
//	a b=>{…}      is  (a b)=>{…} in dialect 1
//	@f:, a        is  @f:a, as stray punctuation is a blank
//	@f:the a      is  a in any field in dialect 1, as the field covers only the stop word
//	a|b|c @t:{d}  is  (a|b|c) @t:{d} from dialect 2 on, though a|b @t:{d} is a|(b @t:{d})
//	@f:a b* c     is  @f:(a b*) c from dialect 2 on, and likewise behind a minus or a tilde

func (p *parser) isRedis1() bool { return p.RedisGrammar && p.Dialect == 1 }

var (
	negative = regexp.MustCompile(`^-\d+(\.\d+)?([eE]-?\d+)?`)
	// numeral is a word that binds as a number does.
	numeral = regexp.MustCompile(`^(\d+([eE]\d+)?|inf)$`)
)

// negativeNumber returns the number that comes next, after blanks, if its minus is a part of the word.
func (p *parser) negativeNumber() string {
	if rest := strings.TrimLeft(p.rest(), blanks); p.RedisGrammar && strings.HasPrefix(rest, "-") {
		return negative.FindString(rest)
	}
	return ""
}

// takeMinus skips a minus that negates.
func (p *parser) takeMinus() bool { return p.sees('-') && p.negativeNumber() == "" && p.take('-') }

// endsRun reports whether the next word stays outside a run of so many words in dialect 1. A stop word always does, and
// a number from the third place on.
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

// wordOfRun is operand for a plain word in dialect 1, where attributes belong to the whole run.
func (p *parser) wordOfRun(in scope) (*Node, error) {
	if p.takeConnective() {
		return nil, nil
	}
	return p.words(in)
}

// isTooShort reports whether a word or tag with stars matches nothing for its length.
func (p *parser) isTooShort(literal string, stars affix) bool {
	return p.RedisGrammar && stars != affix{} && len(literal) < p.limits.TagPrefixBytes
}

// inBoth reads the operand of fields that stand in the operand of other fields.
func (p *parser) inBoth(outer, inner scope) (*Node, error) {
	if err := p.checkScope(slices.Concat(outer, inner)); err != nil {
		return nil, err
	}
	both := slices.DeleteFunc(inner, func(alias string) bool { return !slices.Contains(outer, alias) })
	return p.prefixed(p.alternatives1, both)
}

// tagsBehindBrace adds the alternatives that follow a closing brace: each is a run of plain words, or one with stars.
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

// runOfTag reads the plain words that make one such tag. A stop word is a tag by itself, ends a tag of one word,
// and is left out of a longer one.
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

// alternatives2 reads a group from dialect 2 on. Behind two alternatives of nothing but words, the next one ends at its
// first field, and all of them become one operand in front of that field.
func (p *parser) alternatives2(in scope) (*Node, error) {
	var all []*Node // An alternative of stop words alone is nil.
	ofWords := 0    // So many at the end of all have no field, and belong together.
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

// dividedOperands reads the operands of an alternative, and divides them in front of the first that names a field.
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

// joinAll is join for parts of which some may be nil.
func (p *parser) joinAll(op Op, parts []*Node) (*Node, error) {
	n := &Node{Op: op, Children: slices.DeleteFunc(slices.Clone(parts), func(part *Node) bool { return part == nil })}
	if op == And {
		n.Near = p.Near
	}
	return p.join(n)
}

// reach2 reads what a minus or a tilde applies to from dialect 2 on.
func (p *parser) reach2(in scope) (*Node, error) {
	first, err := p.operand(in)
	if err != nil {
		return nil, err
	}
	return p.withClinging(first, in)
}

// reachOfField2 is reach2 for a field, which also ends at attributes.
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

// seesClingingWord reports whether a word comes next that joins the operand in front of it: a number, a parameter, a
// pattern or a fuzzy word.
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
