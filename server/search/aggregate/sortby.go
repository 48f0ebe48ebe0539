package aggregate

import (
	"iter"
	"slices"

	"valkey/server/search/schema"
)

// sortBy is SORTBY count {operand [ASC|DESC]}… [MAX rows].
type sortBy struct {
	operands   []string
	descending []bool
	rows       int // 0 until it is known
}

func takeSortBy(args *schema.Args) (s sortBy, err error) {
	list, err := takeList(args)
	for list.More() {
		word, _ := list.Next()
		direction := list
		if !list.More() { // the count need not include the last one
			direction = args
		}
		s.operands = append(s.operands, word)
		s.descending = append(s.descending, !direction.Take("ASC") && direction.Take("DESC"))
	}
	if err == nil && args.Take("MAX") {
		s.rows, err = args.Int()
	}
	return s, err
}

// before settles the number of rows by the stages that follow, if there is no MAX.
func (s sortBy) before(later []clause) sortBy {
	if s.rows > 0 {
		return s
	}
	s.rows = sortedRowsDefault
	for i, next := range later {
		if l, ok := next.(limit); ok {
			if s.rows = unlimited; i == 0 {
				s.rows = l.end()
			}
			break
		}
	}
	return s
}

// sortedRow is a row with what it is sorted by.
type sortedRow struct {
	row     Row
	keys    []Value
	arrival int
}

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
			for _, sorted := range s.collect(r, keys, in) {
				if !r.step(len(sorted.row)) || !yield(sorted.row) {
					return
				}
			}
		}
	}, nil
}

// collect returns the first rows in order. It holds twice as many at most, or a small batch more.
func (s sortBy) collect(r *run, keys []expression, in iter.Seq[Row]) []sortedRow {
	const batch = 256
	var held []sortedRow
	arrival, most := 0, 0
	for row := range in {
		next := sortedRow{row, make([]Value, len(keys)), arrival}
		for i, key := range keys {
			next.keys[i] = key(r, row)
		}
		arrival++
		if held = append(held, next); len(held) > most {
			most = len(held)
			r.take((2 + len(row) + len(keys)) * valueBytes)
		}
		if len(held)-s.rows >= max(s.rows, batch) {
			held = s.first(r, held)
		}
	}
	return s.first(r, held)
}

func (s sortBy) first(r *run, rows []sortedRow) []sortedRow {
	slices.SortFunc(rows, func(a, b sortedRow) int {
		if r.err != nil {
			return 0 // ends the sort quickly
		}
		for i, descending := range s.descending {
			if c := order(r.read(a.keys[i]), b.keys[i], descending); c != 0 {
				return c
			}
		}
		return a.arrival - b.arrival
	})
	return rows[:min(s.rows, len(rows))]
}
