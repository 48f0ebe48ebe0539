package store

import (
	"fmt"

	"valkey/store/mem"
	"valkey/store/siphash"
)

// Kind is what the keyspace has to be able to do with the values of a type. A type other than String is a Kind in a
// package of its own, and a row in Options.Kinds: nothing else in the store, in files, in the append-only file or in
// DEBUG knows it. Package kindtest holds a Kind to all of this.
//
// A value is a body, some bytes that the store keeps with the key and moves as it likes, and whatever memory of the
// arena the bytes refer to, which is the kind's own and stays where it is. So a small value is its bytes, and the root
// of a big one lies in the arena as well: the collector sees neither.
//
// A Kind has no state. Its methods change nothing but what they say, and keep no slice.
type Kind interface {
	// Type is which type it is.
	Type() Type
	// Len is how many elements there are. A value without any is deleted at the end of the command, if DropsEmpty.
	Len(v Value) int
	DropsEmpty() bool
	// Outside is how many bytes the body refers to, exactly, without a walk.
	Outside(v Value) int
	// Free frees some of what the body refers to, about n elements of it, and reports whether there is more. Once it has
	// been called nothing else is.
	Free(v Value, n int) (more bool)
	// Copy makes a body that was copied byte by byte a value of its own: what it refers to is copied.
	Copy(v Value)
	// Walk emits elements from a place on, about n, and returns the place that continues; 0 is the beginning and the
	// end. A value that is changed meanwhile may have its elements emitted twice or never, unless its kind promises
	// more. The slices are good until each returns.
	Walk(v Value, at uint64, n int, each func(Element)) (next uint64)
	// Add adds an element that was written by Walk: to a value that is being loaded, from the first element on. It refuses
	// one that cannot be, such as a member that is there already.
	Add(ed *Edit, e Element) error
	// Digest mixes the value into a digest, as Valkey's DEBUG DIGEST does for the type.
	Digest(v Value, d *Digest)
	// Commands gives commands that add some elements to a key, in the form that the append-only file has. The kind
	// of a module is given all elements of a value in one batch.
	Commands(key []byte, batch []Element, emit func(argv ...[]byte))
	// Compact moves what the body refers to into fuller memory where that pays (mem.Arena.Move): from a place on, about n
	// elements and what belongs to them. It returns the place that continues; 0 is the beginning and the end. Cuts may
	// be going through the value: what they know by its address has to stay.
	Compact(v Value, at uint64, n int) (next uint64)
	// Check verifies the value.
	Check(v Value) error
	// Forms are the forms in which files hold the type; Form is the one that a value is written in, in a version of the
	// format.
	Forms() []Form
	Form(v Value, version int) Form
}

// Skeletal is a Kind whose values have a part that no command can make: the skeleton. A value is rebuilt by a RESTORE
// of its skeleton, followed by the Commands of its other elements.
type Skeletal interface {
	Kind
	// InSkeleton reports whether an element belongs to the skeleton.
	InSkeleton(e *Element) bool
	// WriteSkeleton writes the code of a form, and in that form a value that has only those elements.
	WriteSkeleton(w PartWriter, parts []Element)
}

// Value is a value as its kind sees it: a body, with its Env, Encoding and Cuts.
//
// It has four words, the most that the compiler keeps in registers. A larger struct is written in words and copied in
// pairs of words, and each such copy waits until all earlier stores have reached the cache.
type Value struct {
	*traits
	Body []byte // good until the next change of the value; only an Edit changes its length
}

// traits are shared by many values, and never written to through one.
type traits struct {
	*Env
	Encoding Encoding
	Cuts     Cuts // that go through the value in pieces, or nil: see Piecewise
}

// traitsTable has the traits of each encoding.
type traitsTable [encodingEnd]traits

func newTraits(env *Env, cuts Cuts) (t traitsTable) {
	for enc := range encodingEnd {
		t[enc] = traits{env, enc, cuts}
	}
	return t
}

// NoValue stands for the value of a missing key. It has an empty body and no Env.
var NoValue = Value{traits: &traits{}}

// Env is what the values of a store have in common.
type Env struct {
	Arena  *mem.Arena
	Hash   siphash.Key // of members and fields: equal ones of two values are in equal buckets
	Now    int64       // the time of the batch in milliseconds
	Limits Limits

	// Scratch is room for bytes that a method makes and is done with before it returns: it takes Scratch[:0] and puts
	// back what has become of it.
	Scratch []byte

	tallies [kindsMax]Tally
	opaque  opaqueTypes

	uncut traitsTable // of values that no cut goes through
}

// Loose returns a value that belongs to no key, such as one that is being built.
func (env *Env) Loose(enc Encoding, body []byte) Value { return Value{&env.uncut[enc], body} }

// Limits say up to where a value keeps its small encoding, as the directives of their names do.
type Limits struct {
	Hash, Set, ZSet PackedLimits
	Intset          int // set-max-intset-entries
	ListNode        int // list-max-listpack-size: elements, or -1 to -5
	ListDepth       int // list-compress-depth
	ListLarge       int // bytes from which an element of a list has a node of its own; 0, but in tests, is by ListNode
	StreamBytes     int // stream-node-max-bytes
	StreamEntries   int // stream-node-max-entries
}

// PackedLimits are those of a listpack: *-max-listpack-entries and *-max-listpack-value.
type PackedLimits struct{ Entries, Value int }

// PackedBytesMax bounds a listpack whatever those limits say, as in Valkey: files hold its size in 32 bits.
const PackedBytesMax = 1 << 30

// SetLimits sets the limits of small encodings. Values that there are keep theirs until they change.
func (s *Store) SetLimits(l Limits) { s.env.Limits = l }

// DefaultLimits are those of a server without a configuration.
var DefaultLimits = Limits{
	Hash: PackedLimits{512, 64}, Set: PackedLimits{128, 64}, ZSet: PackedLimits{128, 64}, Intset: 512,
	ListNode: -2, StreamBytes: 4096, StreamEntries: 100,
}

// Element is a part of a value, as files hold it and walks emit it. What its fields mean is the kind's business:
// an element, a member with its score, a field with its value and deadline, a node of a stream, a small value.
type Element struct {
	Tag        uint8
	Total      int32 // how many elements the value has, where a file or a walk tells; not to be trusted
	Key, Value []byte
	Num        int64
	Score      float64
}

// Form is a way in which files hold the values of a type: Code is the byte that it begins with.
type Form struct {
	Code byte
	// Redis says that Code has this meaning in the versions that Redis alone writes, and only there.
	Redis bool
	// Module tells the forms apart whose Code is ModuleCode.
	Module ModuleID
	// Write writes a value; nil where the form is only read.
	Write func(w PartWriter, v Value)
	// Read reads a value, element by element, whose slices are good for as long as somebody holds them.
	Read func(r PartReader, add func(Element) error) error
	// Flat says that each element that Read gives is made only of what it has read since the one before.
	Flat bool
	// Head and Part write a value that comes in pieces: what stands before the elements, and each that Cuts emit.
	// Only a Piecewise kind has them.
	Head func(w PartWriter, v Value)
	Part func(w PartWriter, e *Element)
	// Extra returns what a value has beyond the form, or nil. A snapshot keeps that where other programs pass over it, and
	// a payload loses it. ReadExtra makes elements of it, which follow those of Read. Only streams have the two.
	Extra     func(v Value) []byte
	ReadExtra func(r PartReader, extra []byte, add func(Element) error) error
}

// PartWriter takes the parts of a value.
type PartWriter interface {
	Count(n int)     // a length
	Number(n uint64) // any number, in the form of a length
	Text(p []byte)   // a string, which becomes whatever is shortest
	Raw(p []byte)    // bytes as they are
	Word(n uint64)   // eight bytes, the lowest first
	// Listpack is Text of the listpack that a run of so many elements makes.
	Listpack(run []byte, count int)
}

// PartReader gives the parts of a value back.
type PartReader interface {
	Count() (int, error)
	Number() (uint64, error)
	Text() ([]byte, error)
	Raw(n int) ([]byte, error)
	Corrupt(reason string) error // is the error for what cannot be
}

// kindsMax is how many types the header of an entry can tell apart.
const kindsMax = 16

// Kinds is a table of kinds by type and by form.
type Kinds struct {
	byType    [kindsMax]Kind
	timed     Timed // nil if there is none
	timedType Type
	byForm    [1 << 8]formOf
	byRedis   [1 << 8]formOf
	modules   []formOf
}

// formOf is a form with its kind.
type formOf struct {
	kind Kind
	form Form
}

// NewKinds makes a table.
func NewKinds(list []Kind) (k Kinds, err error) {
	k.byType[Opaque] = opaqueKind{}
	for _, kind := range list {
		t := kind.Type()
		if t == String || int(t) >= kindsMax || k.byType[t] != nil {
			return k, fmt.Errorf("store: a second kind of type %d", t)
		}
		k.byType[t] = kind
		if timed, ok := kind.(Timed); ok {
			k.timed, k.timedType = timed, t
		}
		for _, f := range kind.Forms() {
			if f.Code == ModuleCode {
				k.modules = append(k.modules, formOf{kind, f})
				continue
			}
			slot := k.slot(f.Code, f.Redis)
			if slot.kind != nil {
				return k, fmt.Errorf("store: two kinds read values that begin with %d", f.Code)
			}
			*slot = formOf{kind, f}
		}
	}
	return k, nil
}

func (k *Kinds) slot(code byte, redis bool) *formOf {
	if redis {
		return &k.byRedis[code]
	}
	return &k.byForm[code]
}

// ByForm finds the kind, and its form, whose files begin a value with a byte; redis is Form.Redis.
func (k *Kinds) ByForm(code byte, redis bool) (Kind, Form, bool) {
	f := k.slot(code, redis)
	return f.kind, f.form, f.kind != nil
}

// ByModule finds the kind, and its form, of a module's value.
func (k *Kinds) ByModule(id ModuleID) (Kind, Form, bool) {
	for _, f := range k.modules {
		if f.form.Module == id {
			return f.kind, f.form, true
		}
	}
	return nil, Form{}, false
}

// ModuleKind returns the kind that has a form with the name of an id, whatever the version, or nil.
func (k *Kinds) ModuleKind(id ModuleID) Kind {
	for _, f := range k.modules {
		if f.form.Module.SameType(id) {
			return f.kind
		}
	}
	return nil
}

// Of returns the kind of a type.
func (k *Kinds) Of(t Type) Kind { return k.byType[t] }

// Kinds returns the kinds of values that the store can hold, beside strings.
func (s *Store) Kinds() *Kinds { return &s.kinds }

// Kind returns the kind of a value that is no string.
func (e Entry) Kind() Kind { return e.s.kinds.byType[e.Type()] }

// Value returns the value of an entry whose type has a kind.
func (e Entry) Value() Value {
	h := e.header()
	v := Value{traits: &e.s.env.uncut[h.encoding()]}
	if h.has(flagOuter) {
		o := e.outer(h)
		v.Body = e.s.arena.Bytes(o.ref, o.len)
	} else {
		v.Body = e.body(h)
	}
	if len(e.s.opened) != 0 {
		if o := e.s.opened[e.ref]; o != nil {
			v.traits = &o.traits[h.encoding()]
		}
	}
	return v
}

// noded is a Kind whose Add also takes nodes of many elements, which WalkNodes emits as Walk does elements.
type noded interface {
	WalkNodes(v Value, at uint64, n int, each func(Element)) (next uint64)
}

// WalkToCopy is Kind.Walk for a caller that only passes the elements to Add. It emits whole nodes where it can.
func (e Entry) WalkToCopy(at uint64, n int, each func(Element)) (next uint64) {
	if k, ok := e.Kind().(noded); ok {
		return k.WalkNodes(e.Value(), at, n, each)
	}
	return e.Kind().Walk(e.Value(), at, n, each)
}

// Elements returns how many elements a value has; a string is one.
func (e Entry) Elements() int {
	h := e.header()
	if h.typ() == String {
		return 1
	}
	return e.s.kinds.byType[h.typ()].Len(e.Value())
}

// Digest mixes the type and the value of an entry into a digest.
func (e Entry) Digest(d *Digest) {
	d.MixNumber(uint32(e.Type().Class()))
	switch e.Type() {
	case String:
		var scratch [20]byte
		d.Mix(e.Bytes(&scratch))
	case Opaque:
		v := e.Opaque()
		v.Type.Digest(e.KeyRef(), v.Pointer, d)
	default:
		e.Kind().Digest(e.Value(), d)
	}
}
