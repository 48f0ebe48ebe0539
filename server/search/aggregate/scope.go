package aggregate

import (
	"cmp"
	"slices"
	"strings"

	"valkey/server/search/schema"
)

// The names under which a row can have its document's key, and after ADDSCORES its relevance.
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

	// Redis asks for the answers of Redis where valkey-search gives others: names of columns, the precedence of
	// operators, MIN and MAX, and groups of absent values and of lists.
	Redis bool
	// Count asks for the total of RunCounting, for which rows are read beyond a LIMIT.
	Count bool
}

// input is a column that is filled from a document.
type input struct {
	column  int
	numeric bool
}

// numberInput is a column that is filled from one of a document's Numbers.
type numberInput struct{ column, index int }

// scope gives names their columns while a pipeline is compiled. GROUPBY begins a new set of them.
type scope struct {
	source   Source
	pipeline *Pipeline
	layout   *layout

	// operands and expressionBytes are totals over all expressions compiled so far, bounded by operandsMax and
	// expressionBytesMax.
	operands, expressionBytes int
}

// layout is the columns of the rows between two GROUPBY stages. It grows until all those stages are compiled.
type layout struct {
	// labels holds the name that each column has in a reply.
	labels []string
	// columns maps the name that stages use for a column to its index in a row.
	columns map[string]int
}

// define labels the column of a name, which it adds if necessary.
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

// find returns the column that a name refers to. A field of the schema is loaded without being asked for, and after
// LOAD * any field of a hash.
func (s *scope) find(name string) (int, error) {
	if column, ok := s.layout.columns[name]; ok {
		return column, nil
	}
	// Redis names a column as it was asked for, so it loads a field again under its alias.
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

// load fills a column from a field of the schema, a field of the hash, a JSON path, the key or one of the numbers.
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

// field finds a field by its alias or its identifier. One outside of the schema counts as text.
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

// operand compiles an argument of SORTBY or REDUCE: an expression, or a name with any characters in it and
// with or without @.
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
