package path

import (
	"cmp"
	"slices"

	"valkey/store/json"
)

// Purpose is what a search is for.
type Purpose uint8

// The purposes. All but ToRead note the trail of each hit.
const (
	ToRead   Purpose = iota
	ToChange         // what is found, and each value once
	ToDelete         // as ToChange, but it is an error to look for a member in what is no object
	ToSet            // as ToDelete, and a missing member at the end of the path is an addition
)

// Finder searches documents. What it returns is good until its next search. The zero value is ready.
type Finder struct {
	// HasRoom, unless nil, is asked before a long list of hits grows.
	HasRoom func(n int) bool

	path     *Path
	document json.Value
	scope

	hits      []json.Value
	trails    []json.Trail // of the hits
	additions []json.Trail

	depth    int
	trail    json.Trail // to the value that is being visited, unless the purpose is ToRead
	steps    []json.Step
	names    []byte
	passed   []candidate
	operands []operand
	yielded  []json.Value // These are the values of the terms that are being compared, as a stack.
	work     int          // See affords.
	repeated bool         // The search has come to a value again, and passed over it.
}

// scope is the state that the path of a term has for itself.
type scope struct {
	root    json.Value
	purpose Purpose
	deepest int
	seen    map[visit]struct{} // It is nil unless the path can reach a value twice, and must not.
}

// visit is a value at a step of the path.
type visit struct {
	id   json.ID
	step int
}

type candidate struct {
	json.Value
	index, rank int
}

type operand struct {
	value json.Value
	err   error
}

// Find returns the values that a path selects. With an error that is not fatal come those that were found before it.
func (f *Finder) Find(p *Path, doc json.Value) ([]json.Value, error) {
	return f.FindFor(ToRead, p, doc)
}

// FindFor is Find for a purpose.
func (f *Finder) FindFor(purpose Purpose, p *Path, doc json.Value) ([]json.Value, error) {
	if max(cap(f.hits), cap(f.steps), cap(f.passed), cap(f.yielded)) > scratchMax || cap(f.names) > BytesMax {
		*f = Finder{HasRoom: f.HasRoom}
	}
	f.document = doc
	f.operands = f.operands[:0]
	for _, sub := range p.operands {
		o := operand{err: f.search(ToRead, sub)}
		if o.err == nil && (len(f.hits) != 1 || f.hits[0].Type().Container()) {
			o.err = ErrSyntax
		} else if o.err == nil {
			o.value = f.hits[0]
		}
		f.operands = append(f.operands, o)
	}
	if p.reading == AsRedis && purpose == ToSet && !p.IsStatic() { // Only a static path adds a member there.
		purpose = ToChange
	}
	err := f.search(purpose, p)
	if p.reading == AsRedis && purpose != ToSet && !IsFatal(err) {
		err = nil
	}
	return f.hits, err
}

// Trails returns the trail of each hit. Unlike the hits, they outlive changes of the document.
func (f *Finder) Trails() []json.Trail { return f.trails }

// Additions returns the trails of the members that a search ToSet has missed.
func (f *Finder) Additions() []json.Trail { return f.additions }

// SelectsTwice reports whether a search ToRead would have found a value several times that this one has found once.
func (f *Finder) SelectsTwice() bool {
	if !f.repeated {
		return false
	}
	all, err := (&Finder{HasRoom: f.HasRoom}).Find(f.path, f.document)
	return IsFatal(err) || len(all) > len(f.hits)
}

// Depth returns how many containers enclose the deepest value that the search has visited or would add.
func (f *Finder) Depth() int { return f.deepest }

func (f *Finder) search(purpose Purpose, p *Path) error {
	f.path = p
	f.scope = scope{root: f.document, purpose: purpose}
	f.work = 0
	f.repeated = false
	f.hits = f.hits[:0]
	f.trails = f.trails[:0]
	f.additions = f.additions[:0]
	f.steps = f.steps[:0]
	f.names = f.names[:0]
	// After a recursive descent, a filter finds an object both as an element and as itself.
	mayRepeat := p.descents > 1 || p.repeats > 1 || p.descents > 0 && len(p.tests) > 0
	mayRepeat = mayRepeat || p.reading == AsRedis && len(p.indexes) > 0 // Many indexes stand for the first element.
	if mayRepeat && (p.descents > 0 && p.reading == AsValkey || purpose != ToRead) {
		f.seen = map[visit]struct{}{}
	}
	err := f.visit(f.root, 0)
	f.seen = nil
	return err
}

// again reports whether a value has been at a step before. That also keeps several recursive descents from taking
// exponential time.
func (f *Finder) again(v json.Value, at int) bool {
	if f.seen == nil {
		return false
	}
	n := len(f.seen)
	f.seen[visit{v.ID(), at}] = struct{}{}
	f.repeated = f.repeated || len(f.seen) == n
	return len(f.seen) == n
}

// visit applies the steps from one on to a value.
func (f *Finder) visit(v json.Value, at int) error {
	if f.path.reading == AsRedis && !f.affords(1) {
		return errWork
	}
	if at == len(f.path.steps) {
		if !f.again(v, at) {
			if !f.roomIn(f.hits) {
				return errNoMemory
			}
			f.hits = append(f.hits, v)
			if f.purpose != ToRead {
				f.trails = append(f.trails, f.keepTrail())
			}
		}
		return nil
	}
	switch s := &f.path.steps[at]; s.op {
	case opMember:
		return f.member(v, f.path.names[s.from], at)
	case opMembers:
		return f.members(v, f.path.names[s.from:s.to], at)
	case opIndex:
		return f.element(v, s.from, at)
	case opIndexes:
		return f.elements(v, f.path.indexes[s.from:s.to], at)
	case opSlice:
		return f.slice(v, s, at)
	case opAll:
		return f.all(v, at)
	case opDescend:
		return f.descend(v, at)
	case opFilter:
		return f.filter(v, s.from, at)
	case opSelect:
		return f.selectFrom(v, s)
	case opYield:
		return f.yield(v)
	case opArray:
		if v.Type() != json.Array {
			return s.err
		}
	case opRoot:
		if v.ID() != f.root.ID() {
			return errDollar
		}
	case opFail:
		return s.err
	}
	return f.visit(v, at+1)
}

// enter visits a member or element.
func (f *Finder) enter(s json.Step, v json.Value, at int) error {
	f.depth++
	f.deepest = max(f.deepest, f.depth)
	if f.purpose != ToRead {
		f.trail = append(f.trail[:f.depth-1], s)
	}
	err := f.visit(v, at)
	f.depth--
	return err
}

// keepTrail copies the present trail with its names, which lie in the document.
func (f *Finder) keepTrail() json.Trail {
	start := len(f.steps)
	for _, s := range f.trail[:f.depth] {
		f.names = append(f.names, s.Name...)
		s.Name = f.names[len(f.names)-len(s.Name):]
		f.steps = append(f.steps, s)
	}
	return slices.Clip(f.steps[start:])
}

func byName(name []byte) json.Step { return json.Step{Name: name, Index: json.ByName} }

func (f *Finder) notObject() error {
	if f.purpose >= ToDelete && f.path.reading == AsValkey {
		return errNotObject
	}
	return nil
}

func (f *Finder) member(v json.Value, name []byte, at int) error {
	if v.Type() != json.Object {
		return f.notObject()
	}
	if member, ok := v.Member(name); ok {
		return f.enter(byName(name), member, at+1)
	}
	descended := slices.ContainsFunc(f.path.steps[:at], func(s step) bool { return s.op == opDescend })
	switch {
	case f.purpose != ToSet || descended:
		return nil
	case at+1 < len(f.path.steps):
		return ErrMissing
	case !f.again(v, at):
		f.trail = append(f.trail[:f.depth], byName(name))
		f.depth++
		f.additions, f.deepest = append(f.additions, f.keepTrail()), max(f.deepest, f.depth)
		f.depth--
	}
	return nil
}

func (f *Finder) members(v json.Value, names [][]byte, at int) error {
	if v.Type() != json.Object {
		return f.notObject()
	}
	for _, name := range names {
		if member, ok := v.Member(name); ok {
			if err := f.enter(byName(name), member, at+1); IsFatal(err) {
				return err
			}
		}
	}
	return nil
}

// fromEnd resolves a negative index.
func fromEnd(i int, array json.Value) int {
	if i < 0 {
		return i + array.Len()
	}
	return i
}

// position resolves the index of an element.
func (f *Finder) position(i int, array json.Value) int {
	if f.path.reading == AsRedis {
		return max(fromEnd(i, array), 0)
	}
	return fromEnd(i, array)
}

func (f *Finder) element(v json.Value, i, at int) error {
	if v.Type() != json.Array {
		return ErrNotArray
	}
	i = f.position(i, v)
	element, ok := v.Index(i)
	if !ok {
		return ErrBounds
	}
	return f.enter(json.Step{Index: i}, element, at+1)
}

// elements is the one fork that any error ends in valkey-json. It skips a missing element, unless the array is empty.
func (f *Finder) elements(v json.Value, indexes []int, at int) error {
	for _, i := range indexes {
		i = f.position(i, v)
		if element, ok := v.Index(i); ok {
			err := f.enter(json.Step{Index: i}, element, at+1)
			if IsFatal(err) || err != nil && f.path.reading == AsValkey {
				return err
			}
		} else if i >= 0 && v.Len() == 0 {
			return ErrBounds
		}
	}
	return nil
}

func (f *Finder) slice(v json.Value, s *step, at int) error {
	n := v.Len()
	from, to := min(max(fromEnd(s.from, v), 0), n), min(max(fromEnd(s.to, v), 0), n)
	if s.stride < 0 && f.path.reading == AsRedis { // RedisJSON has no such slice, so RFC 9535 decides.
		from = min(fromEnd(s.from, v), n-1)
		to = max(fromEnd(s.to, v), -1)
	}
	for i := from; s.stride > 0 && i < to || s.stride < 0 && i > to; i += s.stride {
		if element, ok := v.Index(i); ok {
			if err := f.enter(json.Step{Index: i}, element, at+1); IsFatal(err) {
				return err
			}
		}
	}
	return nil
}

func (f *Finder) all(v json.Value, at int) error {
	switch {
	case v.Type().Container():
		return f.children(v, at+1)
	case f.path.legacy && f.path.reading == AsValkey:
		return ErrSyntax
	}
	return errWildcard
}

// children applies the steps from one on to each member or element.
func (f *Finder) children(v json.Value, at int) error {
	if v.Type() == json.Object {
		for name, member := range v.Members {
			if err := f.enter(byName(name), member, at); IsFatal(err) {
				return err
			}
		}
		return nil
	}
	for i, element := range v.Elements {
		if err := f.enter(json.Step{Index: i}, element, at); IsFatal(err) {
			return err
		}
	}
	return nil
}

func (f *Finder) descend(v json.Value, at int) error {
	if !v.Type().Container() || f.again(v, at) {
		return nil
	}
	if err := f.visit(v, at+1); IsFatal(err) {
		return err
	}
	return f.children(v, at)
}

func (f *Finder) filter(v json.Value, test, at int) error {
	if err := f.applicable(test, v); err != nil {
		return err
	}
	if v.Type() != json.Array {
		if f.rank(test, v, false) == none {
			return nil
		}
		if err := f.visit(v, at+1); v.Type() == json.Object || IsFatal(err) {
			return err
		}
		return nil
	}
	start := len(f.passed)
	for i, element := range v.Elements {
		if rank := f.rank(test, element, true); rank != none {
			f.passed = append(f.passed, candidate{element, i, rank})
		}
	}
	passed := f.passed[start:]
	slices.SortFunc(passed, func(a, b candidate) int { return cmp.Or(a.rank-b.rank, a.index-b.index) })
	var fatal error
	for _, c := range passed {
		if err := f.enter(json.Step{Index: c.index}, c.Value, at+1); IsFatal(err) {
			fatal = err
			break
		}
	}
	f.passed = f.passed[:start]
	return fatal
}

// roomIn reports whether there is memory for another hit: unions can select each value a thousand times.
func (f *Finder) roomIn(hits []json.Value) bool {
	const hitBytes = 256 // with its trail, and what a command keeps for it
	n := len(hits)
	return n < cap(hits) || n < scratchMax || f.HasRoom == nil || f.HasRoom(n/4*hitBytes)
}
