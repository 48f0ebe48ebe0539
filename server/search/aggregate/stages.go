package aggregate

import (
	"iter"

	"valkey/server/search/schema"
)

// apply is APPLY expression AS name.
type apply struct{ expression, as string }

func takeApply(args *schema.Args) (a apply, err error) {
	if a.expression, err = args.Next(); err != nil {
		return a, err
	}
	if !args.Take("AS") {
		return a, errApplyName
	}
	a.as, err = args.Next()
	return a, err
}

func (a apply) compile(s *scope) (stage, error) {
	e, err := s.expression(a.expression)
	if err != nil {
		return nil, schema.ValueError("APPLY", err)
	}
	column, err := s.layout.define(a.as, a.as)
	return func(r *run, in iter.Seq[Row]) iter.Seq[Row] {
		return func(yield func(Row) bool) {
			for row := range in {
				if row[column] = e(r, row); !yield(row) {
					return
				}
			}
		}
	}, err
}

// filter is FILTER expression.
type filter struct{ expression string }

func takeFilter(args *schema.Args) (f filter, err error) {
	f.expression, err = args.Next()
	return f, err
}

func (f filter) compile(s *scope) (stage, error) {
	e, err := s.expression(f.expression)
	return func(r *run, in iter.Seq[Row]) iter.Seq[Row] {
		return func(yield func(Row) bool) {
			for row := range in {
				if e(r, row).isTrue() && !yield(row) {
					return
				}
			}
		}
	}, schema.ValueError("FILTER", err)
}

// limit is LIMIT offset count.
type limit struct{ offset, count int }

func takeLimit(args *schema.Args) (l limit, err error) {
	if l.offset, err = args.Int(); err == nil {
		l.count, err = args.Int()
	}
	return l, err
}

func (l limit) end() int { return min(l.offset+l.count, unlimited) }

func (l limit) compile(*scope) (stage, error) {
	return func(_ *run, in iter.Seq[Row]) iter.Seq[Row] {
		return func(yield func(Row) bool) {
			seen := 0
			for row := range in {
				if seen++; seen > l.end() || seen > l.offset && !yield(row) {
					return
				}
			}
		}
	}, nil
}
