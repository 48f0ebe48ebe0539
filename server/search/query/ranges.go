package query

import (
	"math"
	"slices"
	"strings"

	"valkey/server/search/geo"
	"valkey/server/search/numeric"
	"valkey/server/search/schema"
)

// brackets parses a numeric range, a geo circle or a vector range, after its opening bracket.
func (p *parser) brackets(alias string) (n *Node, err error) {
	switch f := p.schema.Field(alias); {
	case f != nil && f.Type == schema.Geo:
		n, err = p.circle(alias, p.bracketWords())
	case f != nil && f.Type == schema.Vector:
		n, err = p.vectorRange(f, p.bracketWords())
	default:
		return p.numbers(alias)
	}
	if err == nil && !p.take(']') {
		return nil, errOpenRange(p.here(), p.at)
	}
	return n, err
}

// bracketWords returns the words up to the closing bracket, split at commas and blanks.
func (p *parser) bracketWords() []string {
	return strings.FieldsFunc(p.until("]"), func(c rune) bool { return strings.ContainsRune(","+blanks, c) })
}

// numbers parses a numeric range after its opening bracket: two bounds, or a single number.
func (p *parser) numbers(alias string) (*Node, error) {
	n, err := p.leaf(Range, alias, schema.Numeric)
	if err != nil {
		return nil, err
	}
	r := &n.Range
	if r.Min, r.MinExcluded, err = p.bound(); err != nil {
		return nil, err
	}
	end := p.at
	if !r.MinExcluded && p.take(']') {
		r.Max = r.Min
		return n, nil
	}
	if !p.take(',') && p.at == end {
		return nil, errBetweenBounds(end)
	}
	if r.Max, r.MaxExcluded, err = p.bound(); err != nil {
		return nil, err
	}
	if !p.take(']') {
		return nil, errOpenRange(p.here(), p.at)
	}
	if isEmpty := r.Min > r.Max || r.Min == r.Max && !r.Contains(r.Min); isEmpty && !p.Redis {
		return nil, errEmptyRange(p.at)
	}
	return n, nil
}

func (p *parser) bound() (v float64, excluded bool, err error) {
	excluded = p.take('(')
	p.skipBlanks()
	v, err = p.number(p.until(",]()" + blanks))
	return v, excluded, err
}

// number returns the value of a number or of a parameter, which may have a sign.
func (p *parser) number(word string) (float64, error) {
	sign := 1.0
	if strings.HasPrefix(word, "-$") {
		sign, word = -1, word[1:]
	} else if strings.HasPrefix(word, "+$") {
		word = word[1:]
	}
	word, err := p.value(word)
	if err != nil {
		return 0, err
	}
	v := numeric.Parse(word)
	if math.IsNaN(v) {
		return 0, errNumber(word)
	}
	return sign * v, nil
}

var comparisons = []string{"==", "!=", "<=", ">=", "<", ">"}

// comparison reads the operator of a comparison, if one comes next.
func (p *scanner) comparison() string {
	if i := slices.IndexFunc(comparisons, p.takeWord); i >= 0 {
		return comparisons[i]
	}
	return ""
}

// compare parses the number after a comparison operator. "!=" also matches documents that have no number in the field.
func (p *parser) compare(alias, operator string) (*Node, error) {
	n, err := p.leaf(Range, alias, schema.Numeric)
	if err != nil {
		return nil, err
	}
	p.skipBlanks()
	v, err := p.number(p.until("()|@=" + blanks))
	switch operator {
	case "<", "<=":
		n.Range = numeric.Range{Min: math.Inf(-1), Max: v, MaxExcluded: operator == "<"}
	case ">", ">=":
		n.Range = numeric.Range{Min: v, Max: math.Inf(1), MinExcluded: operator == ">"}
	default:
		n.Range = numeric.Range{Min: v, Max: v}
	}
	if operator == "!=" {
		n = above(Not, n)
	}
	return n, err
}

// circle builds a Geo node from four words: longitude, latitude, radius and unit.
func (p *parser) circle(alias string, words []string) (*Node, error) {
	n, err := p.leaf(Geo, alias, schema.Geo)
	if err != nil {
		return nil, err
	}
	c := &n.Circle
	numbers := []*float64{&c.Center.Lon, &c.Center.Lat, &c.Metres}
	if len(words) != len(numbers)+1 {
		return nil, errCircle
	}
	for i, v := range numbers {
		if *v, err = p.number(words[i]); err != nil {
			return nil, err
		}
	}
	unit, err := p.value(words[len(numbers)])
	if err != nil {
		return nil, err
	}
	metres, ok := geo.ParseUnit(unit)
	if !ok || !c.Center.Valid() || c.Metres < 0 {
		return nil, errCircle
	}
	c.Metres *= metres
	return n, nil
}

// addFilters intersects the query's filter with the FILTER and GEOFILTER options.
func (p *parser) addFilters() error {
	if len(p.Filters) == 0 {
		return nil
	}
	all := &Node{Op: And}
	if p.query.Filter != nil {
		all.Children = []*Node{p.query.Filter}
	}
	for _, words := range p.Filters {
		if err := all.add(p.optionFilter(words[0], words[1:])); err != nil {
			return err
		}
	}
	p.query.Filter = all
	return nil
}

func (p *parser) optionFilter(alias string, words []string) (*Node, error) {
	if len(words) != 2 {
		return p.circle(alias, words)
	}
	p.scanner = scanner{source: words[0] + " " + words[1] + "]"}
	n, err := p.numbers(alias)
	if err == nil && p.more() {
		return nil, p.unexpected()
	}
	return n, err
}
