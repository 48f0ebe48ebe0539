package aggregate

import (
	"errors"
	"regexp"
	"strconv"
	"strings"

	"valkey/server/search/schema"
)

// expression computes a value from a row.
type expression func(r *run, row Row) Value

const spaces = " \t\n\v\f\r"

var numberPattern = regexp.MustCompile(`^[+-]?((\d+\.?\d*|\.\d+)([eE][+-]?\d+)?|(?i:inf(inity)?)\b)`)

// parser reads an expression by recursive descent. level(i) is a precedence level, and the level after the last is an
// operand:
//
//	level(i) = level(i+1) { operator of level i, level(i+1) }
//	operand  = number | string | @field | $parameter | name(level(0), …) | (level(0)) | !operand | -operand
type parser struct {
	scope *scope
	*grammar
	text  string
	at    int
	depth int
}

func (s *scope) expression(text string) (expression, error) {
	s.expressionBytes += len(text)
	if s.expressionBytes > expressionBytesMax {
		return nil, errComplex
	}
	p := parser{scope: s, grammar: &valkeyGrammar, text: text}
	if s.source.Redis {
		p.grammar = &redisGrammar
	}
	e, err := p.level(0)
	p.skipSpaces()
	if err == nil && p.at < len(text) {
		return nil, schema.Errorf("Extra characters at or near position %d", p.at)
	}
	return e, err
}

func (p *parser) skipSpaces() { p.at = len(p.text) - len(strings.TrimLeft(p.text[p.at:], spaces)) }

// take skips a token if it comes next.
func (p *parser) take(token string) bool {
	p.skipSpaces()
	if !strings.HasPrefix(p.text[p.at:], token) {
		return false
	}
	p.at += len(token)
	return true
}

func (p *parser) level(i int) (expression, error) {
	if i == len(p.levels) {
		return p.operand()
	}
	e, err := p.level(i + 1)
	for err == nil {
		apply := p.operator(i)
		if apply == nil {
			break
		}
		var right expression
		if i == p.fromRight {
			right, err = p.nested(i)
		} else {
			right, err = p.level(i + 1)
		}
		left := e
		e = func(r *run, row Row) Value { return apply(r.read(left(r, row)), r.read(right(r, row))) }
	}
	return e, err
}

// nested parses a precedence level recursively, counting the recursion against depthMax.
func (p *parser) nested(level int) (expression, error) {
	p.depth++
	defer func() { p.depth-- }()
	return p.level(level)
}

func (p *parser) operator(level int) func(a, b Value) Value {
	for _, op := range p.levels[level] {
		if p.take(op.token) {
			return op.apply
		}
	}
	return nil
}

func constant(v Value) expression { return func(*run, Row) Value { return v } }

func columnValue(column int) expression { return func(_ *run, row Row) Value { return row[column] } }

func (p *parser) operand() (expression, error) {
	p.depth++
	defer func() { p.depth-- }()
	p.scope.operands++
	if p.scope.operands > operandsMax || p.depth > depthMax {
		return nil, errComplex
	}
	p.skipSpaces()
	if digits := numberPattern.FindString(p.text[p.at:]); digits != "" {
		p.at += len(digits)
		n, err := strconv.ParseFloat(digits, 64)
		if errors.Is(err, strconv.ErrRange) { // A number out of range becomes infinity.
			err = nil
		}
		return constant(number(n)), err
	}
	switch {
	case p.take("("):
		e, err := p.level(0)
		if err == nil && !p.take(")") {
			err = schema.Errorf("Expected ')' at or near position %d", p.at)
		}
		return e, err
	case p.take("!"):
		e, err := p.level(p.negated)
		return func(r *run, row Row) Value { return boolean(!e(r, row).isTrue()) }, err
	case p.take("-"):
		e, err := p.operand()
		subtract := arithmetic(func(x, y float64) float64 { return x - y })
		return func(r *run, row Row) Value { return subtract(number(0), r.read(e(r, row))) }, err
	case p.take("@"):
		start := p.at
		column, err := p.scope.find(p.name())
		return columnValue(column), inContext(err, "near position "+strconv.Itoa(start))
	case p.take("$"):
		name := p.name()
		if value, ok := p.scope.source.Params[name]; ok {
			return constant(text(value)), nil
		}
		return nil, errNoParameter(name)
	case p.take(`"`), p.take("'"):
		return p.quoted(p.text[p.at-1])
	}
	return p.call()
}

// inContext appends where to the message of err. It returns nil if err is nil.
func inContext(err error, where string) error {
	if err == nil {
		return nil
	}
	return schema.Errorf("%v %s", err, where)
}

// name reads letters, digits, underscores and characters beyond ASCII.
func (p *parser) name() string {
	start := p.at
	for ; p.at < len(p.text); p.at++ {
		c := p.text[p.at]
		isLetter := (c|0x20)-'a' < 26 || c >= 0x80
		if !isLetter && c-'0' >= 10 && c != '_' {
			break
		}
	}
	return p.text[start:p.at]
}

// quoted parses a string literal after its opening quote. A backslash escapes the next byte.
func (p *parser) quoted(quote byte) (expression, error) {
	var s []byte
	for ; p.at < len(p.text); p.at++ {
		switch c := p.text[p.at]; {
		case c == quote:
			p.at++
			return constant(text(string(s))), nil
		case c == '\\' && p.at+1 < len(p.text):
			p.at++
		}
		s = append(s, p.text[p.at])
	}
	return nil, errQuote
}

func (p *parser) call() (expression, error) {
	name := p.name()
	if name == "" || !p.take("(") {
		return nil, errExpression
	}
	var args []expression
	for !p.take(")") {
		if len(args) > 0 && !p.take(",") {
			return nil, schema.Errorf("Expected , or ) near position %d", p.at)
		}
		arg, err := p.level(0)
		if err != nil {
			return nil, err
		}
		args = append(args, arg)
	}
	f, ok := functions[strings.ToLower(name)]
	switch n := len(args); {
	case !ok:
		return nil, schema.Errorf("Function %s is unknown", name)
	case n < f.argsMin:
		return nil, schema.Errorf("Function %s expects at least %d arguments, but only %d were found.", name, f.argsMin, n)
	case n > f.argsMax:
		return nil, schema.Errorf("Function %s expects no more than %d arguments, but %d were found.", name, f.argsMax, n)
	}
	return f.bind(args), nil
}

func (f function) bind(args []expression) expression {
	return func(r *run, row Row) Value {
		base := len(r.stack)
		defer func() { r.stack = r.stack[:base] }()
		for _, arg := range args {
			v := r.read(arg(r, row))
			if !v.isScalar() && !f.takesAny {
				return null()
			}
			r.stack = append(r.stack, v)
		}
		return f.call(r, r.stack[base:])
	}
}
