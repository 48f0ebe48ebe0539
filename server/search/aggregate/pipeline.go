package aggregate

import (
	"iter"
	"math"
)

// unlimited is a number of rows that no index has, and that can be added to another.
const unlimited = math.MaxInt / 2

// Pipeline is compiled clauses.
type Pipeline struct {
	// What it needs of the query: these fields of a hash or JSON paths, or all, of so many of the first matches.
	Load       []string
	LoadAll    bool
	RowsNeeded int

	inputs                   map[string][]input // by identifier
	keyColumns, scoreColumns []int

	first  layout
	stages []stage
	last   *layout
}

// Document is a match of the query.
type Document struct {
	Key    string
	Score  float32
	Fields iter.Seq2[string, string] // by identifier
}

// Row is the values of a layout's columns. Behind them stand the other fields of LOAD *, each a name and a value.
type Row []Value

// stage turns rows into others. It owns the rows that it is given.
type stage func(r *run, in iter.Seq[Row]) iter.Seq[Row]

// run is the state of one execution. After an error every stage ends as soon as it can.
type run struct {
	stop  func() bool
	steps int
	bytes int
	err   error
	stack []Value // arguments of functions
}

// step counts work, and reports whether the run continues.
func (r *run) step(n int) bool {
	if r.steps += n; r.steps >= pollSteps {
		if r.steps = 0; r.err == nil && r.stop != nil && r.stop() {
			r.err = ErrStopped
		}
	}
	return r.err == nil
}

// read counts the work of looking at a value, and returns it unless the run has ended.
func (r *run) read(v Value) Value {
	if !r.step(1 + len(v.text)/64 + len(v.Items())) {
		return null()
	}
	return v
}

// take counts memory, and reports whether the run continues.
func (r *run) take(bytes int) bool {
	if r.bytes += bytes; r.bytes > bytesMax && r.err == nil {
		r.err = errMemory
	}
	return r.err == nil
}

// Run returns the rows that come out of the last stage. It polls stop, which may be nil.
func (p *Pipeline) Run(docs iter.Seq[Document], stop func() bool) ([]Row, error) {
	r := &run{stop: stop}
	rows := iter.Seq[Row](func(yield func(Row) bool) {
		for doc := range docs {
			if row := p.rowOf(doc); !r.step(len(row)+len(p.stages)) || !yield(row) {
				return
			}
		}
	})
	for _, stage := range p.stages {
		rows = stage(r, rows)
	}
	var out []Row
	for row := range rows {
		if !r.take(row.replyBytes()) {
			break
		}
		out = append(out, row)
	}
	if r.err != nil {
		return nil, r.err
	}
	return out, nil
}

// replyBytes counts strings too: many columns can share one, which a reply repeats.
func (row Row) replyBytes() int {
	n := len(row) * valueBytes
	for _, v := range row {
		n += len(v.text) + Row(v.Items()).replyBytes()
	}
	return n
}

func (p *Pipeline) rowOf(doc Document) Row {
	row := make(Row, len(p.first.labels))
	for _, column := range p.keyColumns {
		row[column] = text(doc.Key)
	}
	for _, column := range p.scoreColumns {
		row[column] = number(float64(doc.Score))
	}
	for identifier, content := range doc.Fields {
		v := text(content)
		for _, in := range p.inputs[identifier] {
			if row[in.column] = v; in.numeric {
				row[in.column] = numericField(v)
			}
		}
		if _, named := p.first.columns[identifier]; p.LoadAll && !named && p.inputs[identifier] == nil {
			row = append(row, text(identifier), v)
		}
	}
	return row
}

func numericField(v Value) Value {
	if n, ok := v.toNumber(); ok && v.text != "" {
		return number(n)
	}
	return Value{}
}

// Fields yields the names and values of a row that Run has returned, but for those that are Missing.
func (p *Pipeline) Fields(row Row) iter.Seq2[string, Value] {
	return func(yield func(string, Value) bool) {
		for column, name := range p.last.labels {
			if row[column].Kind != Missing && !yield(name, row[column]) {
				return
			}
		}
		for rest := row[len(p.last.labels):]; len(rest) > 0 && yield(rest[0].text, rest[1]); {
			rest = rest[2:]
		}
	}
}
