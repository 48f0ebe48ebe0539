package aggregate

import (
	"iter"
	"slices"
	"strings"

	"valkey/server/search/schema"
)

// sortBy is SORTBY count {operand [ASC|DESC]}… [MAX rows].
type sortBy struct {
	operands   []string
	descending []bool
	// rows is the number of rows to keep. Without MAX it is 0 until the method before derives it from the later stages.
	rows amount
}

func takeSortBy(args *schema.Args) (s sortBy, err error) {
	list, err := takeList(args)
	for list.More() {
		word, _ := list.Next()
		direction := list
		if !list.More() { // The last ASC or DESC may come after the counted words.
			direction = args
		}
		s.operands = append(s.operands, word)
		s.descending = append(s.descending, !direction.Take("ASC") && direction.Take("DESC"))
	}
	if err == nil && args.Take("MAX") {
		s.rows, err = takeAmount(args)
	}
	return s, err
}

// before returns s with its row limit derived from the pipeline stages that follow it, unless MAX has set the limit.
func (s sortBy) before(later []clause) sortBy {
	if s.rows.n > 0 {
		return s
	}
	s.rows.n = sortedRowsDefault
	for i, next := range later {
		if l, ok := next.(limit); ok {
			s.rows.n = unlimited
			if i == 0 {
				s.rows.n = l.end()
			}
			break
		}
	}
	return s
}

// sortedRow is a row with its sort keys and its position in the input, which breaks ties.
type sortedRow struct {
	row     Row
	keys    []Value
	arrival int
}

func (s sortedRow) bytes() int { return s.row.Bytes() + Row(s.keys).Bytes() + 2*valueBytes }

func (s sortBy) compile(scope *scope) (stage, error) {
	keys := make([]expression, len(s.operands))
	for i, word := range s.operands {
		var err error
		if keys[i], err = scope.operand(word); err != nil {
			return nil, schema.ValueError("SORTBY", inContext(err, "in SORTBY stage"))
		}
	}
	return func(r *run, in iter.Seq[Row]) iter.Seq[Row] {
		return func(yield func(Row) bool) {
			held := s.collect(r, keys, in)
			for i, sorted := range held {
				r.nextRow()
				r.release(sorted.bytes())
				clear(held[i : i+1])
				if !r.step(len(sorted.row)) || !yield(sorted.row) {
					return
				}
			}
		}
	}, nil
}

// collect returns the first s.rows.n rows in sort order. It buffers at most twice that number, or that number plus
// batch if the limit is small.
func (s sortBy) collect(r *run, keys []expression, in iter.Seq[Row]) []sortedRow {
	const batch = 256
	var held []sortedRow
	arrival := 0
	for row := range in {
		next := sortedRow{row, make([]Value, len(keys)), arrival}
		for i, key := range keys {
			next.keys[i] = key(r, row)
		}
		arrival++
		r.take(next.bytes())
		if held = append(held, next); len(held)-s.rows.n >= max(s.rows.n, batch) {
			held = s.first(r, held)
		}
	}
	return s.first(r, held)
}

// first sorts rows and returns the first s.rows.n of them. It releases the memory of the others.
func (s sortBy) first(r *run, rows []sortedRow) []sortedRow {
	slices.SortFunc(rows, func(a, b sortedRow) int {
		if r.err != nil {
			return 0 // After an error, treating all rows as equal ends the sort quickly.
		}
		for i, descending := range s.descending {
			if c := order(r.read(a.keys[i]), b.keys[i], descending); c != 0 {
				return c
			}
		}
		return a.arrival - b.arrival
	})
	kept := min(s.rows.n, len(rows))
	for _, dropped := range rows[kept:] {
		r.release(dropped.bytes())
	}
	clear(rows[kept:])
	return rows[:kept]
}

// order returns the leading SORTBY of stages if the index can perform it, or else nil. It is always nil for JSON
// documents, since a row holds an array as text whereas the index holds its elements.
func (s *scope) order(stages []clause) *Order {
	counted := len(stages) > 0 && stages[0] == (counter{})
	if counted {
		stages = stages[1:]
	}
	if len(stages) == 0 || s.source.Schema.JSON {
		return nil
	}
	by, ok := stages[0].(sortBy)
	if !ok || len(by.operands) != 1 {
		return nil
	}
	name := strings.TrimPrefix(by.operands[0], "@")
	f := s.source.Schema.Field(name)
	if f == nil || f.Type == schema.Vector || f.Type == schema.Geo {
		return nil
	}
	column, loaded := s.pipeline.first.columns[name]
	if !loaded || !slices.Contains(s.pipeline.inputs[f.Identifier], input{column, f.Type == schema.Numeric}) {
		return nil // LOAD … AS has bound the name to a different field.
	}
	return &Order{Field: f, Descending: by.descending[0], Rows: by.before(stages[1:]).rows.n, Counted: counted}
}
