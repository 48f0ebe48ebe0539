package aggregate

import (
	"iter"
	"strings"

	"valkey/server/search/schema"
)

// groupBy is GROUPBY count @name… {REDUCE function count operand… [AS name]}….
type groupBy struct {
	names   []string
	reduces []reduce
}

func takeGroupBy(args *schema.Args) (g groupBy, err error) {
	list, err := takeList(args)
	for _, word := range list.Words {
		name, ok := strings.CutPrefix(word, "@")
		if !ok {
			return g, errGroupField
		}
		g.names = append(g.names, name)
	}
	for err == nil && args.Take("REDUCE") {
		var r reduce
		r, err = takeReduce(args)
		g.reduces = append(g.reduces, r)
	}
	return g, err
}

// grouping is a compiled groupBy.
type grouping struct {
	keys     []groupKey
	reducers []reducer
	out      *layout
	redis    bool
}

// groupKey is a field that rows are grouped by: its column in the input rows (from) and in the output rows (to).
type groupKey struct{ from, to int }

// reducer is a compiled REDUCE clause.
type reducer struct {
	reduce
	value, by expression
	column    int
}

func (g groupBy) compile(s *scope) (stage, error) {
	if len(g.names)+len(g.reduces) > columnsMax {
		return nil, errColumns
	}
	c := &grouping{out: &layout{}, redis: s.source.Redis}
	for _, name := range g.names {
		from, err := s.find(name)
		if err != nil {
			return nil, schema.ValueError("GROUPBY", err)
		}
		to, _ := c.out.define(name, s.layout.labels[from])
		c.keys = append(c.keys, groupKey{from, to})
	}
	for _, r := range g.reduces {
		operands := [2]expression{constant(Value{}), constant(Value{})}
		for i, word := range r.operands {
			var err error
			if operands[i], err = s.operand(word); err != nil {
				return nil, schema.ValueError("GROUPBY", inContext(err, "in GROUPBY stage"))
			}
		}
		if start := redisReducers[r.name]; start != nil && c.redis {
			r.start = start
		}
		column, _ := c.out.define(r.label(c.redis), r.label(c.redis))
		c.reducers = append(c.reducers, reducer{r, operands[0], operands[1], column})
	}
	s.layout = c.out
	return c.stage, nil
}

type group struct {
	row          Row
	accumulators []accumulator
}

// stage yields one row per group, in the order in which the groups first appeared.
func (g *grouping) stage(r *run, in iter.Seq[Row]) iter.Seq[Row] {
	if g.redis {
		for _, k := range g.keys {
			in = unnest(r, in, k.from)
		}
	}
	return func(yield func(Row) bool) {
		for _, group := range g.collect(r, in) {
			r.nextRow()
			for i, reducer := range g.reducers {
				group.row[reducer.column] = group.accumulators[i].result()
			}
			if !r.step(1+len(group.row)) || !yield(group.row) {
				return
			}
		}
	}
}

// unnest yields each row once per item of the list in the given column, with the item in place of the list. A missing
// value or an empty list becomes Null. A yielded row is valid only until the next one.
func unnest(r *run, in iter.Seq[Row], column int) iter.Seq[Row] {
	return func(yield func(Row) bool) {
		for row := range in {
			v := row[column]
			items := v.Items()
			if v.isScalar() {
				items = []Value{v}
			} else if len(items) == 0 {
				items = []Value{null()}
			}
			for _, item := range items {
				row[column] = item
				if !r.step(1) || !yield(row) {
					return
				}
			}
			row[column] = v
		}
	}
}

func (g *grouping) collect(r *run, in iter.Seq[Row]) (groups []group) {
	places := map[string]int{}
	var key []byte
	for row := range in {
		key = key[:0]
		for _, k := range g.keys {
			if n := len(key) + len(row[k.from].text); n > cap(key) {
				r.afford(2 * n)
			}
			key = r.read(row[k.from]).appendKey(key)
			if r.bytes+len(key) > bytesMax {
				r.err = errMemory
			}
		}
		place, ok := places[string(key)]
		if !ok {
			// The key counts twice: in the map and in the group's row.
			if !r.take(2*len(key) + (3+len(g.out.labels)+2*len(g.reducers))*valueBytes) {
				break
			}
			place, places[string(key)] = len(groups), len(groups)
			groups = append(groups, g.newGroup(row))
		}
		for i, reducer := range g.reducers {
			groups[place].accumulators[i].add(r, r.read(reducer.value(r, row)), reducer.by(r, row))
		}
	}
	return groups
}

func (g *grouping) newGroup(first Row) group {
	next := group{make(Row, len(g.out.labels)), make([]accumulator, len(g.reducers))}
	for _, k := range g.keys {
		next.row[k.to] = first[k.from]
	}
	for i, reducer := range g.reducers {
		next.accumulators[i] = reducer.start()
	}
	return next
}
