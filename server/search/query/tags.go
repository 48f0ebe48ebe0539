package query

import (
	"strings"

	"valkey/server/search/schema"
	"valkey/server/search/tag"
	"valkey/server/search/text"
)

// tags parses the alternatives of a tag condition, after its opening brace.
func (p *parser) tags(alias string) (*Node, error) {
	n, err := p.leaf(Tags, alias, schema.Tag)
	for more := true; more && err == nil; more = p.take('|') {
		p.skipBlanks()
		err = p.tag(n)
	}
	if err == nil && !p.take('}') {
		err = errOpenTags
	}
	if err == nil && p.isRedis1() {
		err = p.tagsBehindBrace(n)
	}
	if err == nil && p.UnscoredTags {
		return above(Weighted, n), nil // Weight is 0, so the tags add no relevance.
	}
	return n, err
}

// affix records whether a word or a tag has a star before it, after it, or both.
type affix struct{ before, behind bool }

// wildcard returns the wildcard pattern for literal with the stars of a.
func (a affix) wildcard(literal string) string {
	pattern := text.QuoteWildcard(literal)
	if a.before {
		pattern = "*" + pattern
	}
	if a.behind {
		pattern += "*"
	}
	return pattern
}

// tag parses one alternative of a tag condition, and adds it to n. In valkey-search quotes are part of the tag, so
// without Options.Redis a quoted tag also matches with its quotes.
func (p *parser) tag(n *Node) error {
	plain := p.scanner
	written := plain.untilUnescaped("|}")
	if !plain.more() {
		return errOpenTags
	}
	taken, err := p.quotedTag(n)
	switch {
	case !taken:
		p.scanner = plain
		return p.plainTag(n, written)
	case !p.Redis:
		n.Tags = append(n.Tags, tag.Pattern{Text: strings.TrimRight(unescape(written), blanks)})
	}
	return err
}

// quotedTag parses an alternative that consists entirely of w'pattern', or of a quoted tag with optional stars. It
// reports false for any other alternative.
func (p *parser) quotedTag(n *Node) (taken bool, err error) {
	ahead, stars := p.scanner, affix{}
	inner, isWildcard := ahead.wildcard()
	if !isWildcard {
		stars.before = ahead.run('*', 1) == 1
		inner, taken = ahead.quoted()
		stars.behind = ahead.run('*', 1) == 1
	}
	if !taken && !isWildcard || !ahead.sees('|') && !ahead.sees('}') {
		return false, nil
	}
	p.scanner = ahead
	if !isWildcard {
		return true, p.addTag(n, unescape(inner), stars)
	}
	inner, err = p.value(inner)
	n.Tags = append(n.Tags, tag.Pattern{Text: inner, Wildcard: true})
	return true, err
}

// plainTag adds to n an unquoted tag or a parameter, with optional stars.
func (p *parser) plainTag(n *Node, written string) error {
	if p.Redis && hasOperator(strings.TrimRight(written, blanks)) {
		return errTagOperator(written)
	}
	s := scanner{source: written}
	stars := affix{before: s.run('*', 1) == 1}
	inner := s.untilUnescaped("*")
	for end := len(strings.TrimRight(written, "*"+blanks)); s.at < end; inner = strings.TrimPrefix(written[:s.at], "*") {
		if p.Redis {
			return errInnerStar(written)
		}
		s.at++
		s.untilUnescaped("*")
	}
	if strings.Count(s.rest(), "*") > 1 || stars.before && inner == "" && s.more() {
		return errStars(strings.TrimRight(written, blanks))
	}
	if stars.behind = s.more(); !stars.behind {
		inner = trimUnescaped(inner)
	}
	v, err := p.value(inner)
	switch {
	case err != nil && p.Redis:
		return err
	case err != nil, !strings.HasPrefix(inner, "$"):
		// In valkey-search, a dollar sign that names no parameter is literal text.
		v = unescape(inner)
	}
	switch {
	case stars.before && v == "", stars.behind && len(v) < p.limits.TagPrefixBytes && !p.Redis:
		return errShortPrefix(strings.TrimRight(written, blanks))
	case inner != "" || stars.behind:
		return p.addTag(n, v, stars)
	case p.Redis:
		return errNoTag
	}
	return nil
}

// hasOperator reports whether a tag is written like a fuzzy word, an optional word or the start of a group. Tags
// support none of these, and matching the text literally would hide the mistake.
func hasOperator(written string) bool {
	isFuzzy := len(written) > 2 && strings.HasPrefix(written, "%") && strings.HasSuffix(written, "%")
	opensGroup := strings.HasPrefix(written, "(") && !strings.Contains(written, ")")
	return isFuzzy || opensGroup || strings.HasPrefix(written, "~")
}

// trimUnescaped drops trailing blanks from a tag, even escaped ones, since the index trims its tags too.
func trimUnescaped(written string) string {
	end := 0
	for i := 0; i < len(written); i++ {
		if written[i] == '\\' && i+1 < len(written) {
			i++
		}
		if strings.IndexByte(blanks, written[i]) < 0 {
			end = i + 1
		}
	}
	return written[:end]
}

func (p *parser) addTag(n *Node, literal string, stars affix) error {
	switch {
	case p.isTooShort(literal, stars):
	case stars.before:
		n.Tags = append(n.Tags, tag.Pattern{Text: stars.wildcard(literal), Wildcard: true})
	case literal == "" && !stars.behind && !n.Field.IndexEmpty && p.Redis:
		return errNeedsOption(n.Field.Alias, "INDEXEMPTY")
	default:
		n.Tags = append(n.Tags, tag.Pattern{Text: literal, Prefix: stars.behind})
	}
	return nil
}
