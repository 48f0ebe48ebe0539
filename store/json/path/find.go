package path

import (
	"cmp"
	"slices"

	"valkey/store/json"
)

// Purpose is what a search is for.
type Purpose uint8

// The purposes. With all but ToRead, the search records the trail of each hit.
const (
	ToRead   Purpose = iota
	ToChange         // the hits will be modified, so each value is found only once
	ToDelete         // like ToChange, but looking for a member in a non-object is an error
	ToSet            // like ToDelete, but a missing member at the end of the path is recorded in Additions
)

// Finder searches documents. Its results are valid until its next search. The zero value is ready to use.
type Finder struct {
	// HasRoom, if not nil, is asked for n more bytes before a long list of hits grows. A refusal fails the search.
	HasRoom func(n int) bool

	path     *Path
	document json.Value
	scope

	hits []json.Value
	// trails[i] leads to hits[i].
	trails    []json.Trail
	additions []json.Trail

	depth int
	// trail leads to the value being visited. It is not maintained for ToRead.
	trail    json.Trail
	steps    []json.Step
	names    []byte
	passed   []candidate
	operands []operand
	// yielded is a stack of the values of the filter terms being compared.
	yielded []json.Value
	// work counts steps and comparisons, for the limit that affords enforces.
	work int
	// repeated says that the search reached some value a second time and skipped it.
	repeated bool
}

// scope is the part of a Finder's state that is replaced while the path of a filter's term is evaluated.
type scope struct {
	root    json.Value
	purpose Purpose
	deepest int
	// seen records visits, to skip duplicates. It is nil unless duplicates are possible and must be skipped.
	seen map[visit]struct{}
}

// visit identifies a value together with the step of the path at which it was reached.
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

// Find returns the values that p selects in doc. With a non-fatal error, it also returns the values found before it.
func (f *Finder) Find(p *Path, doc json.Value) ([]json.Value, error) {
	return f.FindFor(ToRead, p, doc)
}

// FindFor is like Find, but takes the purpose of the search.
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
	// In RedisJSON, only a path of single names and indexes can add a member.
	if p.reading == AsRedis && purpose == ToSet && !p.IsStatic() {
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

// Additions returns the trails of the missing members that a ToSet search would create.
func (f *Finder) Additions() []json.Trail { return f.additions }

// SelectsTwice reports whether the last search dropped duplicate hits that a ToRead search would have returned.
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
	// Negative indexes that are out of range all select the first element.
	mayRepeat = mayRepeat || p.reading == AsRedis && len(p.indexes) > 0
	if mayRepeat && (p.descents > 0 && p.reading == AsValkey || purpose != ToRead) {
		f.seen = map[visit]struct{}{}
	}
	err := f.visit(f.root, 0)
	f.seen = nil
	return err
}

// again records that the search has reached v at path step number at, and reports whether that has happened before.
// Skipping such repeats also keeps several recursive descents from taking exponential time.
func (f *Finder) again(v json.Value, at int) bool {
	if f.seen == nil {
		return false
	}
	n := len(f.seen)
	f.seen[visit{v.ID(), at}] = struct{}{}
	f.repeated = f.repeated || len(f.seen) == n
	return len(f.seen) == n
}

// visit applies the path's steps from index at onward to v.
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

// enter descends by s to the member or element v, and visits it from step at.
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

// keepTrail returns a copy of the current trail. It copies the names too, since they point into the document.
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

// position resolves a possibly negative array index. Under RedisJSON's rules, an index before the start selects the
// first element.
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

// elements visits a union of indexes, such as [0,2]. Of the steps that select several values, this is the only one that
// valkey-json aborts on any error. A missing element is skipped, unless the array is empty.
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
	if s.stride < 0 && f.path.reading == AsRedis { // RedisJSON has no negative strides, so this follows RFC 9535.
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

// children applies the steps from index at onward to each member or element of v.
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

// roomIn reports whether there is memory for another hit. The list can be huge, since unions can select each value a
// thousand times.
func (f *Finder) roomIn(hits []json.Value) bool {
	const hitBytes = 256 // memory per hit, including its trail and what a command keeps for it
	n := len(hits)
	return n < cap(hits) || n < scratchMax || f.HasRoom == nil || f.HasRoom(n/4*hitBytes)
}
