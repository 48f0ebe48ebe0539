package aggregate

import (
	"iter"
	"math"

	"valkey/server/search/schema"
)

// unlimited is a number of rows that no index has, and that can be added to another.
const unlimited = math.MaxInt / 2

// Pipeline is compiled clauses.
type Pipeline struct {
	// Load, LoadAll and RowsNeeded say what the query must supply: the hash fields or JSON paths in Load, and every field
	// with LoadAll, for the first RowsNeeded matches.
	Load       []string
	LoadAll    bool
	RowsNeeded int
	// WantsRank is true after ADDSCORES. Otherwise the pipeline ignores Document.Rank.
	WantsRank bool
	// Order, unless nil, says that the result depends on only the first rows by one field.
	Order *Order

	// HasRoom, unless nil, says whether the process can allocate n more bytes.
	HasRoom func(n int) bool
	// Claim, unless nil, says whether a run may hold n bytes more than it has held at any time before.
	Claim func(n int) bool
	// Seed decides what RANDOM_SAMPLE chooses.
	Seed uint64

	// inputs maps the identifier of a field to the columns that its value fills.
	inputs                  map[string][]input
	keyColumns, rankColumns []int
	numberInputs            []numberInput
	redis                   bool

	first  layout
	stages []stage
	last   *layout
}

// Order is a SORTBY that comes before all other stages, and that the index can do as well.
type Order struct {
	Field      *schema.Field
	Descending bool
	Rows       int
	// Counted is true if the reply's total must be the number of all matches, not only of the first Rows.
	Counted bool
}

// Document is a match of the query.
type Document struct {
	Key string
	// Rank is the document's relevance to the query.
	Rank float64
	// Numbers has one entry for each name in Source.Numbers. NaN means that the document has no such number.
	Numbers []float64
	// Fields yields the identifier and the value of each field that was loaded.
	Fields iter.Seq2[string, string]
}

// Row is the values of a layout's columns. Behind them stand the other fields of LOAD *, each a name and a value.
type Row []Value

// stage turns rows into others. It owns the rows that it is given.
type stage func(r *run, in iter.Seq[Row]) iter.Seq[Row]

// RunCounting returns the rows that come out of the last stage, and their number. With Source.Count that includes those
// left out by a LIMIT or SORTBY behind the last FILTER or GROUPBY. It polls stop, which may be nil.
func (p *Pipeline) RunCounting(docs iter.Seq[Document], stop func() bool) (out []Row, total int, err error) {
	r := &run{stop: stop, hasRoom: p.HasRoom, claim: p.Claim, random: p.Seed}
	rows := iter.Seq[Row](func(yield func(Row) bool) {
		for doc := range docs {
			r.nextRow()
			if row := p.rowOf(doc); !r.step(len(row)+len(p.stages)) || !yield(row) {
				return
			}
		}
	})
	for _, stage := range p.stages {
		rows = stage(r, rows)
	}
	for row := range rows {
		if !r.take(row.Bytes()) {
			break
		}
		out = append(out, row)
	}
	if r.err != nil {
		return nil, 0, r.err
	}
	return out, max(r.total, len(out)), nil
}

// Bytes returns the size of a row. It counts strings too: many columns can share one, which a reply repeats.
func (row Row) Bytes() int {
	n := len(row) * valueBytes
	for _, v := range row {
		n += v.bytes()
	}
	return n
}

func (p *Pipeline) rowOf(doc Document) Row {
	row := make(Row, len(p.first.labels))
	for _, column := range p.keyColumns {
		row[column] = text(doc.Key)
	}
	for _, column := range p.rankColumns {
		row[column] = number(doc.Rank)
	}
	for _, in := range p.numberInputs {
		if n := doc.Numbers[in.index]; !math.IsNaN(n) {
			row[in.column] = number(n)
		}
	}
	for identifier, content := range doc.Fields {
		v := text(content)
		for _, in := range p.inputs[identifier] {
			row[in.column] = v
			if in.numeric {
				row[in.column] = numericField(v)
			}
		}
		if _, named := p.first.columns[identifier]; p.LoadAll && !named && (p.redis || p.inputs[identifier] == nil) {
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

// Fields yields the names and values of a row that RunCounting has returned, but for those that are Missing.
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
