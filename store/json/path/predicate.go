package path

import "valkey/store/json"

// predicate is a node of a JSONPath filter expression, as RedisJSON interprets it.
type predicate struct {
	kind    predicateKind
	negated bool
	// first and next are the indexes in Path.predicates of the first child (for anyOf and allOf) and of the next sibling,
	// or none.
	first, next int

	left, right term
	accepts     orders
	// pattern is the precompiled operand of =~. It is nil unless the right term is a literal string.
	pattern *pattern
}

type predicateKind uint8

const (
	anyOf predicateKind = iota
	allOf
	exists
	equals
	ordered
	matches
)

// term is an operand of a predicate. It stands for a list of values: one literal, or all that a path finds. A relation
// between two terms holds if it holds for any pair of their values.
type term struct {
	// start is the index of the first step of the term's path, or none for a literal.
	start    int
	fromRoot bool
	literal  json.Value
}

// selectFrom continues with the members or elements that pass a filter.
func (f *Finder) selectFrom(v json.Value, s *step) error {
	if v.Type() == json.Object {
		for name, member := range v.Members {
			if err := f.enterIfSelected(byName(name), member, s); IsFatal(err) {
				return err
			}
		}
	}
	if v.Type() == json.Array {
		for i, element := range v.Elements {
			if err := f.enterIfSelected(json.Step{Index: i}, element, s); IsFatal(err) {
				return err
			}
		}
	}
	return nil
}

func (f *Finder) enterIfSelected(to json.Step, v json.Value, s *step) error {
	if ok, err := f.holds(s.from, v); err != nil || !ok {
		return err
	}
	return f.enter(to, v, s.to)
}

func (f *Finder) holds(at int, v json.Value) (ok bool, err error) {
	p := &f.path.predicates[at]
	if p.kind != anyOf && p.kind != allOf {
		start := len(f.yielded)
		ok, err = f.relationHolds(p, v)
		f.yielded = f.yielded[:start]
		return ok != p.negated, err
	}
	decisive := p.kind == anyOf
	for part := p.first; part != none; part = f.path.predicates[part].next {
		if ok, err = f.holds(part, v); err != nil || ok == decisive {
			break
		}
	}
	return ok != p.negated, err
}

func (f *Finder) relationHolds(p *predicate, v json.Value) (bool, error) {
	left, err := f.evaluate(&p.left, v)
	if err != nil || p.kind == exists {
		return len(left) > 0, err
	}
	right, err := f.evaluate(&p.right, v)
	if err != nil {
		return false, err
	}
	for _, a := range left {
		if !f.affords(len(right)) {
			return false, errWork
		}
		for _, b := range right {
			if ok, err := p.relates(a, b); ok || err != nil {
				return ok, err
			}
		}
	}
	return false, nil
}

// evaluate appends a term's values to f.yielded, and returns them. It leaves the enclosing search's scope unchanged.
func (f *Finder) evaluate(t *term, v json.Value) ([]json.Value, error) {
	start := len(f.yielded)
	if t.start == none {
		f.yielded = append(f.yielded, t.literal)
		return f.yielded[start:], nil
	}
	if t.fromRoot {
		v = f.root
	}
	outer := f.scope
	f.scope = scope{root: v, purpose: ToRead} // As in RedisJSON, $ in a nested filter is the outer filter's @.
	err := f.visit(v, t.start)
	f.scope = outer
	if IsFatal(err) {
		return nil, err
	}
	return f.yielded[start:], nil
}

func (f *Finder) yield(v json.Value) error {
	if !f.roomIn(f.yielded) {
		return errNoMemory
	}
	f.yielded = append(f.yielded, v)
	return nil
}

// affords adds work to the search's total, and reports whether that is within the limit for paths interpreted as in
// RedisJSON. RedisJSON visits a value as often as the path leads to it, so nested filters and descents could take
// exponential time.
func (f *Finder) affords(work int) bool {
	f.work += work
	return f.work <= workFree || f.work <= workPerByte*f.document.Bytes()
}

func (p *predicate) relates(a, b json.Value) (bool, error) {
	switch {
	case p.kind == equals:
		return sameValue(a, b), nil
	case p.kind == ordered:
		order, ok := json.Compare(a, b)
		return ok && p.accepts&(less<<(order+1)) != 0, nil
	case a.Type() != json.String || b.Type() != json.String:
		return false, nil
	case p.pattern != nil:
		return p.pattern.matches(a.Text(new([]byte)))
	}
	stored, err := compilePattern(string(b.Text(new([]byte))))
	if IsFatal(err) {
		return false, err
	}
	if stored == nil { // As in RedisJSON, a string that is no regular expression matches nothing.
		return false, nil
	}
	return stored.matches(a.Text(new([]byte)))
}

// sameValue is like json.Equal, but does not require either value to come from a Parser.
func sameValue(a, b json.Value) bool {
	switch {
	case !a.Type().Container():
		order, ok := json.Compare(a, b)
		return ok && order == 0
	case a.Type() != b.Type() || a.Len() != b.Len():
		return false
	case a.Type() == json.Object:
		for name, member := range a.Members {
			if other, ok := b.Member(name); !ok || !sameValue(member, other) {
				return false
			}
		}
		return true
	}
	for i, element := range a.Elements {
		if other, _ := b.Index(i); !sameValue(element, other) {
			return false
		}
	}
	return true
}
