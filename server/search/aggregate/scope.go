package aggregate

import (
	"cmp"
	"slices"
	"strings"

	"valkey/server/search/schema"
)

// keyName and rankName are the column names of a document's key and, with ADDSCORES, of its relevance.
const (
	keyName  = "__key"
	rankName = "__score"
)

// Source is the query that feeds a pipeline.
type Source struct {
	Schema *schema.Schema
	// Numbers names the entries of Document.Numbers, such as distances. Each gets a column without LOAD.
	Numbers []string
	Params  map[string]string

	// Redis selects Redis's behaviour where valkey-search differs: the names of columns, the precedence of operators, MIN
	// and MAX, and grouping by absent values and by lists.
	Redis bool
	// Count makes RunCounting compute the total number of rows, which requires reading rows beyond a LIMIT.
	Count bool
}

// input is a column that is filled from a document.
type input struct {
	column  int
	numeric bool
}

// numberInput is a column that is filled from Document.Numbers[index], a computed value such as a vector distance.
type numberInput struct{ column, index int }

// scope resolves names to columns while a pipeline is compiled. Each GROUPBY starts a new set of columns.
type scope struct {
	source   Source
	pipeline *Pipeline
	layout   *layout

	// operands and expressionBytes are totals over all expressions compiled so far, bounded by operandsMax and
	// expressionBytesMax.
	operands, expressionBytes int
}

// layout describes the columns that rows have from one GROUPBY to the next. It grows as the stages in between are
// compiled.
type layout struct {
	// labels holds the name that each column has in a reply.
	labels []string
	// columns maps the name that stages use for a column to its index in a row.
	columns map[string]int
}

// define returns the column for name, adding one if necessary, and sets the column's label.
func (l *layout) define(name, label string) (int, error) {
	if column, ok := l.columns[name]; ok {
		l.labels[column] = label
		return column, nil
	}
	if len(l.labels) == columnsMax {
		return 0, errColumns
	}
	if l.columns == nil {
		l.columns = map[string]int{}
	}
	l.columns[name], l.labels = len(l.labels), append(l.labels, label)
	return len(l.labels) - 1, nil
}

// find returns the column that name refers to. It implicitly loads a field of the schema or, after LOAD *, any field of
// a hash.
func (s *scope) find(name string) (int, error) {
	if column, ok := s.layout.columns[name]; ok {
		return column, nil
	}
	// Redis labels a column with the name that was requested, so a field that is already loaded under its identifier is
	// loaded again under its alias.
	loadsAgain := s.source.Redis && s.layout == &s.pipeline.first
	if column, ok := s.layout.columns[s.field(name).Identifier]; ok && !loadsAgain {
		return column, nil
	}
	if s.layout != &s.pipeline.first {
		return 0, schema.Errorf("Field `%s` is neither grouped by nor reduced", name)
	}
	anyField := s.pipeline.LoadAll && !s.source.Schema.JSON && name != ""
	if name != keyName && s.source.Schema.Field(name) == nil && !anyField {
		return 0, schema.Errorf("Index field `%s` does not exist", name)
	}
	return s.load(load{name: name})
}

// load fills a column from a field of the schema, a field of the hash, a JSON path, the key or one of Source.Numbers.
// Without AS, valkey-search names a field by its identifier.
func (s *scope) load(l load) (int, error) {
	p := s.pipeline
	name := l.name
	field := s.field(l.name)
	if column, ok := p.first.columns[cmp.Or(l.as, name)]; ok {
		return column, nil
	}
	label := field.Identifier
	if s.source.Redis {
		label = name
	}
	column, err := p.first.define(cmp.Or(l.as, name), cmp.Or(l.as, label))
	switch index := slices.Index(s.source.Numbers, name); {
	case name == keyName:
		p.keyColumns = append(p.keyColumns, column)
		return column, err
	case index >= 0:
		p.numberInputs = append(p.numberInputs, numberInput{column, index})
		return column, err
	case name == rankName && p.WantsRank:
		p.rankColumns = append(p.rankColumns, column)
		return column, err
	case field.Type == schema.Vector && !s.source.Redis:
		return 0, schema.Errorf("Loading of vector fields is not supported (field `%s`)", name)
	}
	if p.inputs[field.Identifier] == nil {
		p.Load = append(p.Load, field.Identifier)
	}
	p.inputs[field.Identifier] = append(p.inputs[field.Identifier], input{column, field.Type == schema.Numeric})
	return column, err
}

// field returns the schema field whose alias or identifier is name. For any other name it returns a made-up TEXT field.
func (s *scope) field(name string) *schema.Field {
	if field := s.source.Schema.Field(name); field != nil {
		return field
	}
	for _, field := range s.source.Schema.Fields {
		if field.Identifier == name {
			return field
		}
	}
	return &schema.Field{Identifier: name, Type: schema.Text}
}

// operand compiles an argument of SORTBY or REDUCE. The argument is an expression, or a field name, which may contain
// any characters and may lack the @.
func (s *scope) operand(word string) (expression, error) {
	name := strings.TrimPrefix(word, "@")
	if _, known := s.layout.columns[name]; known || name == keyName || s.source.Schema.Field(name) != nil {
		s.operands++
		if s.operands > operandsMax {
			return nil, errComplex
		}
		column, err := s.find(name)
		return columnValue(column), err
	}
	return s.expression(word)
}
