package aggregate

import (
	"iter"
	"math"

	"valkey/server/search/schema"
)

// unlimited is a row count that no index reaches. It is small enough that adding two counts does not overflow.
const unlimited = math.MaxInt / 2

// Pipeline is the compiled, runnable form of Clauses.
type Pipeline struct {
	// Load, LoadAll and RowsNeeded say what the query must supply: the hash fields or JSON paths in Load, and every field
	// with LoadAll, for the first RowsNeeded matches.
	Load       []string
	LoadAll    bool
	RowsNeeded int
	// WantsRank is true after ADDSCORES. Otherwise the pipeline ignores Document.Rank.
	WantsRank bool
	// Order, unless nil, says that the result depends only on the first rows in the order of one field, so the query may
	// supply just those rows.
	Order *Order

	// HasRoom, unless nil, says whether the process can allocate n more bytes.
	HasRoom func(n int) bool
	// Claim, unless nil, is called when a run's peak memory grows by n bytes. If it returns false, the run fails.
	Claim func(n int) bool
	// Seed seeds the random generator of RANDOM_SAMPLE.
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

// Order describes a leading SORTBY that the index can perform itself, so that fewer documents have to be loaded.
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

// Row holds one value for each column of a layout. With LOAD *, the document's other fields follow as name-value pairs.
type Row []Value

// stage transforms a stream of rows. It owns its input rows, and may modify them.
type stage func(r *run, in iter.Seq[Row]) iter.Seq[Row]

// RunCounting runs the pipeline on docs, and returns the output rows and their count. With Source.Count, total also
// includes the rows dropped by a LIMIT or SORTBY after the last FILTER or GROUPBY. It polls stop, which may be nil.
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

// Bytes returns the size of a row. A string that several columns share counts once per column, since the reply repeats
// it.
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

// Fields yields the names and values of a row that RunCounting has returned, except for Missing values.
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
