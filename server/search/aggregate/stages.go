package aggregate

import (
	"iter"
	"strings"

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
				row[column] = e(r, row)
				if !yield(row) {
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

// amount is a row count, given either literally or as a $parameter that resolve looks up later.
type amount struct {
	n int
	// param is the name of the parameter, including its $. It is empty if the number was given literally.
	param string
}

func takeAmount(args *schema.Args) (a amount, err error) {
	if args.More() && strings.HasPrefix(args.Words[args.At], "$") {
		a.param, err = args.Next()
	} else {
		a.n, err = args.Int()
	}
	return a, err
}

func (a *amount) resolve(params map[string]string) (err error) {
	if a.param == "" {
		return nil
	}
	word, ok := params[a.param[1:]]
	if !ok {
		return errNoParameter(a.param[1:])
	}
	a.n, err = schema.Count(word)
	return err
}

// limit is LIMIT offset count.
type limit struct{ offset, count amount }

func takeLimit(args *schema.Args) (l limit, err error) {
	if l.offset, err = takeAmount(args); err == nil {
		l.count, err = takeAmount(args)
	}
	return l, err
}

func (l limit) resolve(params map[string]string) (_ limit, err error) {
	if err = l.offset.resolve(params); err == nil {
		err = l.count.resolve(params)
	}
	return l, err
}

func (l limit) end() int { return min(l.offset.n+l.count.n, unlimited) }

func (l limit) compile(*scope) (stage, error) {
	return func(_ *run, in iter.Seq[Row]) iter.Seq[Row] {
		return func(yield func(Row) bool) {
			seen := 0
			for row := range in {
				seen++
				if seen > l.end() || seen > l.offset.n && !yield(row) {
					return
				}
			}
		}
	}, nil
}

// counter is a stage that counts all of its input rows in run.total, even after the next stage has stopped taking rows.
type counter struct{}

func (counter) compile(*scope) (stage, error) {
	return func(r *run, in iter.Seq[Row]) iter.Seq[Row] {
		return func(yield func(Row) bool) {
			wanted := true
			for row := range in {
				r.total++
				wanted = wanted && yield(row)
			}
		}
	}, nil
}
