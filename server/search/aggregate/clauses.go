package aggregate

import (
	"slices"
	"strings"

	"valkey/server/search/schema"
)

// Clauses are the LOAD clauses and the stages of a command as they were written. The zero value has none.
type Clauses struct {
	loadAll   bool
	addScores bool
	loads     []load
	stages    []clause
}

// load is one field of a LOAD clause. as is the name given by AS, or empty.
type load struct{ name, as string }

// clause is a parsed stage whose field names have not been resolved to columns yet.
type clause interface {
	compile(s *scope) (stage, error)
}

// Take parses the next clause from args. It reports false if the next word does not begin a clause.
func (c *Clauses) Take(args *schema.Args) (taken bool, err error) {
	var next clause
	name := ""
	if args.More() {
		name = strings.ToUpper(args.Words[args.At])
	}
	switch {
	case args.Take("ADDSCORES"):
		c.addScores = true
		return true, nil
	case args.Take("LOAD"):
		return true, schema.ValueError(name, c.takeLoad(args))
	case args.Take("APPLY"):
		next, err = takeApply(args)
	case args.Take("FILTER"):
		next, err = takeFilter(args)
	case args.Take("GROUPBY"):
		next, err = takeGroupBy(args)
	case args.Take("SORTBY"):
		next, err = takeSortBy(args)
	case args.Take("LIMIT"):
		next, err = takeLimit(args)
	default:
		return false, nil
	}
	if c.stages = append(c.stages, next); len(c.stages) > stagesMax {
		return true, errStages
	}
	return true, schema.ValueError(name, err)
}

// takeList reads a count followed by that number of words, and returns the words.
func takeList(args *schema.Args) (*schema.Args, error) {
	words, whole, err := args.List()
	if err == nil && !whole {
		err = schema.ErrMissingArgument
	}
	return &schema.Args{Words: words}, err
}

func (c *Clauses) takeLoad(args *schema.Args) error {
	if args.Take("*") {
		c.loadAll = true
		return nil
	}
	list, err := takeList(args)
	for err == nil && list.More() {
		word, _ := list.Next()
		name := strings.TrimPrefix(word, "@")
		if name == "" {
			return errEmptyLoad
		}
		as := ""
		if list.Left() > 1 && list.Take("AS") {
			as, err = list.Next()
		}
		c.loads = append(c.loads, load{name, as})
	}
	return err
}

// Compile binds the clauses to a query.
func (c *Clauses) Compile(source Source) (*Pipeline, error) {
	p := &Pipeline{
		LoadAll: c.loadAll, RowsNeeded: unlimited, WantsRank: c.addScores,
		inputs: map[string][]input{}, redis: source.Redis,
	}
	s := &scope{source: source, pipeline: p, layout: &p.first}
	if len(c.loads) > columnsMax {
		return nil, errColumns
	}
	for _, l := range append(c.implicitLoads(source), c.loads...) {
		if _, err := s.load(l); err != nil {
			return nil, err
		}
	}
	stages, err := c.arrange(source)
	if err != nil {
		return nil, err
	}
	for i, next := range stages {
		switch stage := next.(type) {
		case sortBy:
			next = stage.before(stages[i+1:])
		case limit:
			if i == 0 {
				p.RowsNeeded = stage.end()
			}
		}
		stage, err := next.compile(s)
		if err != nil {
			return nil, err
		}
		p.stages = append(p.stages, stage)
	}
	p.last, p.Order = s.layout, s.order(stages)
	if p.last != &p.first { // Only named fields survive a GROUPBY, and Load already lists them.
		p.LoadAll = false
	}
	return p, nil
}

// implicitLoads returns the columns that rows have without LOAD.
func (c *Clauses) implicitLoads(source Source) (loads []load) {
	for _, name := range source.Numbers {
		loads = append(loads, load{name: name})
	}
	if c.addScores {
		loads = append(loads, load{name: rankName})
	}
	return loads
}

// arrange returns the stages in the order in which they run, with their parameters filled in.
func (c *Clauses) arrange(source Source) (stages []clause, err error) {
	countAt := 0
	for _, next := range c.stages {
		at := len(stages)
		switch stage := next.(type) {
		case limit:
			if next, err = stage.resolve(source.Params); err != nil {
				return nil, schema.ValueError("LIMIT", err)
			}
		case sortBy:
			if err = stage.rows.resolve(source.Params); err != nil {
				return nil, schema.ValueError("SORTBY", err)
			}
			next = stage
			// Redis treats a LIMIT followed by a SORTBY as one stage, which sorts first.
			if source.Redis && at > 0 && isLimit(stages[at-1]) {
				at--
			}
		case filter, groupBy:
			countAt = at + 1
		}
		stages = slices.Insert(stages, at, next)
	}
	if source.Count {
		stages = slices.Insert(stages, countAt, clause(counter{}))
	}
	return stages, nil
}

func isLimit(c clause) bool {
	_, ok := c.(limit)
	return ok
}
