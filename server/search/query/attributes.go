package query

import (
	"strings"

	"valkey/server/search/schema"
	"valkey/server/search/text"
)

// attribute is one "$name: value" pair of a "=>{…}" list in a query. name is in lower case.
type attribute struct{ name, value string }

// attributes parses any "=>{$name: value; …}" lists at the current position.
func (p *parser) attributes() (list []attribute, err error) {
	for ahead := p.scanner; ahead.takeWord(arrow) && ahead.take('{'); ahead = p.scanner {
		p.scanner = ahead
		for !p.take('}') {
			a, err := p.attribute()
			if err != nil {
				return nil, err
			}
			list = append(list, a)
		}
	}
	return list, p.count(len(list))
}

func (p *parser) attribute() (a attribute, err error) {
	if !p.take('$') {
		return a, errOpenAttributes
	}
	a.name = strings.ToLower(p.until(":;}" + blanks))
	if !p.take(':') {
		return a, errOpenAttributes
	}
	p.skipBlanks()
	word, isQuoted := p.quoted()
	if !isQuoted {
		word = p.untilUnescaped(";}" + blanks)
	}
	if word == "" || !p.take(';') && !p.sees('}') {
		return a, errOpenAttributes
	}
	if isQuoted || word[0] != '$' {
		a.value = unescape(word)
		return a, nil
	}
	a.value, err = p.value(word)
	return a, err
}

// withAttributes parses any attribute lists after the node n that was just parsed, and applies them to n. A non-nil err
// is passed through.
func (p *parser) withAttributes(n *Node, err error) (*Node, error) {
	if err != nil {
		return nil, err
	}
	list, err := p.attributes()
	if n == nil || err != nil {
		return nil, err
	}
	for _, a := range list {
		known := true
		switch inner := n.Unweighted(); {
		case a.name == "weight":
			n = above(Weighted, n)
			n.Weight, err = schema.Amount(a.value, schema.WeightMax)
			if word := inner.Word; word != nil {
				word.Weighted, word.Weight = true, n.Weight
				word.SparesStem = true
			}
		case inner.Op == VectorRange:
			known, err = p.setWithin(inner, a)
		default:
			known, err = p.setWords(inner, a)
		}
		if err := a.check(known, err); err != nil {
			return nil, err
		}
	}
	return n, nil
}

// check turns the outcome of setting an attribute into an error that names it.
func (a attribute) check(known bool, err error) error {
	switch {
	case !known:
		return errAttribute(a.name)
	case err != nil:
		return errAttributeValue(a.name, err)
	}
	return nil
}

func (a attribute) isTrue() (bool, error) {
	word, err := (&schema.Args{Words: []string{a.value}}).OneOf("TRUE", "FALSE", "1", "0")
	return word == "TRUE" || word == "1", err
}

// setWords applies the attribute $slop or $inorder to an And or a phrase, and has no effect on other nodes. It also
// accepts $phonetic if that is false.
func (p *parser) setWords(n *Node, a attribute) (known bool, err error) {
	near := Near{Slop: text.AnySlop}
	isPhrase := n.Op == Text && n.Text.Near
	if isPhrase {
		near = Near{Slop: n.Text.Slop, InOrder: n.Text.InOrder}
	} else if n.Near != nil {
		near = *n.Near
	}
	switch {
	case a.name == "slop" && a.value == "-1":
		near.Slop = text.AnySlop
	case a.name == "slop":
		near.Slop, err = schema.Count(a.value)
	case a.name == "inorder":
		near.InOrder, err = a.isTrue()
	case a.name == "phonetic":
		on, err := a.isTrue()
		return !on, err
	default:
		return false, nil
	}
	switch {
	case isPhrase:
		n.Text.Slop, n.Text.InOrder = near.Slop, near.InOrder
	case n.Op != And || !p.schema.HasText():
	case near == Near{Slop: text.AnySlop}:
		n.Near = nil
	case !p.schema.Offsets:
		return true, errNoOffsets
	default:
		n.Near = &near
	}
	return true, err
}
