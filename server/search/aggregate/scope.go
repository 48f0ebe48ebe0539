package aggregate

import (
	"cmp"
	"strings"

	"valkey/server/search/schema"
)

// keyName is the name under which a row can have its document's key.
const keyName = "__key"

// Source is the query that feeds a pipeline.
type Source struct {
	Schema    *schema.Schema
	ScoreName string // of the distance; empty without a vector clause
	Params    map[string]string
}

// input is a column that is filled from a document.
type input struct {
	column  int
	numeric bool
}

// scope gives names their columns while a pipeline is compiled. GROUPBY begins a new set of them.
type scope struct {
	source   Source
	pipeline *Pipeline
	layout   *layout

	operands, expressionBytes int // so far
}

// layout is the columns of the rows between two GROUPBY stages. It grows until all those stages are compiled.
type layout struct {
	labels  []string       // by column: its name in a reply
	columns map[string]int // by its name in the pipeline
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
	if column, ok := s.layout.columns[s.field(name).Identifier]; ok {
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

// load fills a column from a field of the schema, a field of the hash, a JSON path, the key or the distance. Without
// AS, a reply names a field by its identifier, as valkey-search does.
func (s *scope) load(l load) (int, error) {
	p, name, field := s.pipeline, l.name, s.field(l.name)
	if column, ok := p.first.columns[cmp.Or(l.as, name)]; ok {
		return column, nil
	}
	column, err := p.first.define(cmp.Or(l.as, name), cmp.Or(l.as, field.Identifier))
	switch name {
	case keyName:
		p.keyColumns = append(p.keyColumns, column)
		return column, err
	case s.source.ScoreName:
		p.scoreColumns = append(p.scoreColumns, column)
		return column, err
	}
	if field.Type == schema.Vector {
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

// operand compiles an argument of SORTBY or REDUCE: an expression, or a name with any characters in it.
func (s *scope) operand(word string) (expression, error) {
	name, isReference := strings.CutPrefix(word, "@")
	if _, known := s.layout.columns[name]; known || isReference && s.source.Schema.Field(name) != nil {
		if s.operands++; s.operands > operandsMax {
			return nil, errComplex
		}
		column, err := s.find(name)
		return columnValue(column), err
	}
	return s.expression(word)
}
