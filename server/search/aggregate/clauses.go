package aggregate

import (
	"strings"

	"valkey/server/search/schema"
)

// Clauses are the LOAD clauses and the stages of a command as they were written. The zero value has none.
type Clauses struct {
	loadAll bool
	loads   []load
	stages  []clause
}

// load is a name in LOAD, with what AS gives it or "".
type load struct{ name, as string }

// clause is a stage before its names are known.
type clause interface {
	compile(s *scope) (stage, error)
}

// Take reads a clause, and reports false if the next word begins none.
func (c *Clauses) Take(args *schema.Args) (taken bool, err error) {
	var next clause
	name := ""
	if args.More() {
		name = strings.ToUpper(args.Words[args.At])
	}
	switch {
	case args.Take("ADDSCORES"): // matches of text have no score, and distances are always added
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

// takeList reads a count and as many words.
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
	p := &Pipeline{LoadAll: c.loadAll, RowsNeeded: unlimited, inputs: map[string][]input{}}
	s := &scope{source: source, pipeline: p, layout: &p.first}
	loads := c.loads
	if len(loads) > columnsMax {
		return nil, errColumns
	}
	if source.ScoreName != "" {
		loads = append([]load{{name: source.ScoreName}}, loads...)
	}
	for _, l := range loads {
		if _, err := s.load(l); err != nil {
			return nil, err
		}
	}
	for i, next := range c.stages {
		switch stage := next.(type) {
		case sortBy:
			next = stage.before(c.stages[i+1:])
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
	p.last = s.layout
	return p, nil
}
