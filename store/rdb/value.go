package rdb

import (
	"encoding/binary"
	"errors"
	"math"
	"strconv"

	"valkey/store"
	"valkey/store/packed"
)

// formOf returns the form that an entry's value is written in.
func (d *Draft) formOf(e store.Entry) Type {
	if e.Type() == store.String {
		return TypeString
	}
	return Type(d.kindForm(e).Code)
}

func (d *Draft) kindForm(e store.Entry) store.Form {
	v := d.Version
	if v == 0 {
		v = V80
	}
	return e.Kind().Form(e.Value(), int(v))
}

// value records the value of an entry.
func (d *Draft) value(e store.Entry) {
	if e.Type() == store.String {
		d.stringValue(e)
		return
	}
	if e.Type() == store.Opaque {
		d.opaqueValue(e)
		return
	}
	f := d.kindForm(e)
	d.begin(f)
	f.Write((*partWriter)(d), e.Value())
	d.Close(f)
}

// partWriter adapts a Draft to store.PartWriter, through which each data type serializes its values.
type partWriter Draft

// Count records a length.
func (w *partWriter) Count(n int) { (*Draft)(w).len(n) }

// lengthMax is the maximum size in bytes of an encoded length.
const lengthMax = 9

// Number records a number that may need all 64 bits.
func (w *partWriter) Number(n uint64) {
	var room [lengthMax]byte
	w.Raw(appendLength(room[:0], n))
}

// Text records a string.
func (w *partWriter) Text(p []byte) { (*Draft)(w).text(p) }

// Listpack records a run of count packed elements as a listpack.
func (w *partWriter) Listpack(run []byte, count int) {
	(*Draft)(w).part(partText, uint64(len(run)+packed.ListpackExtra))
	w.buf = packed.AppendListpack(w.buf, run, count)
}

// Word records n as eight little-endian bytes.
func (w *partWriter) Word(n uint64) {
	w.buf = binary.LittleEndian.AppendUint64(append(w.buf, byte(tag(partRaw, 8))), n)
}

// Raw records bytes to be written unchanged.
func (w *partWriter) Raw(p []byte) {
	d := (*Draft)(w)
	d.part(partRaw, uint64(len(p)))
	d.buf = append(d.buf, p...)
}

func (d *Draft) stringValue(e store.Entry) {
	if e.Encoding() == store.Int {
		n, _ := e.Int()
		d.int(n)
		return
	}
	if d.pin(e) {
		return
	}
	var scratch [20]byte
	d.text(e.Bytes(&scratch))
}

// Value is a value that has been read from a file or payload, but not yet stored in a database.
type Value struct {
	// text is the bytes of a string that is not integer-encoded, or the serialized form of a loaded module's value.
	text []byte
	// num is an integer-encoded string (if int is set), or the store.ModuleID of a library's value.
	num int64
	int bool

	// kind is nil for a string.
	kind     store.Kind
	elements []store.Element
	// offset is where the elements begin in the stream, for error messages.
	offset int64
	// built, if set, is a database that already holds the value, under the key that Put will be given.
	built *store.DB
}

// Built returns a Value for one that is already stored in db. Put moves it from there, and must be given the same key.
func Built(k store.Kind, db *store.DB) Value { return Value{kind: k, built: db} }

// Kind returns the kind of the value, nil for a string.
func (v *Value) Kind() store.Kind { return v.kind }

// Elements returns the elements of a non-string value.
func (v *Value) Elements() []store.Element { return v.elements }

// Empty reports whether the value has no elements although its kind does not allow empty values.
func (v *Value) Empty() bool {
	return v.kind != nil && v.built == nil && len(v.elements) == 0 && v.kind.DropsEmpty()
}

// Text returns a string, without copying it.
func (v *Value) Text() packed.Element { return packed.Element{Text: v.text, Num: v.num, IsNum: v.int} }

// TextLen returns the length of a string.
func (v *Value) TextLen() int { return v.Text().Len() }

// AppendText appends a string's bytes.
func (v *Value) AppendText(b []byte) []byte {
	if v.int {
		return strconv.AppendInt(b, v.num, 10)
	}
	return append(b, v.text...)
}

// elementBytes is the approximate overhead of an element, in addition to its text.
const elementBytes = 64

// Demand returns about how many bytes it takes to store the value.
func (v *Value) Demand() int {
	if _, ok := v.Opaque(); ok {
		return 0 // A loaded module's value takes no memory from the store's arena.
	}
	n := len(v.text)
	for i := range v.elements {
		n += len(v.elements[i].Key) + len(v.elements[i].Value) + elementBytes
	}
	return n
}

// Put stores the value under key, which must not exist yet; at is a deadline in Unix milliseconds or store.NoExpire. It
// stores nothing and fails if the elements are invalid, or with store.ErrNoMemory.
func (v *Value) Put(db *store.DB, key []byte, hash uint64, at int64) (store.Entry, error) {
	if err := db.Ensure(len(key) + v.Demand()); err != nil {
		return store.Entry{}, err
	}
	switch {
	case v.built != nil:
		return db.SetExpire(v.built.Move(v.built.Find(key, hash), hash, db, key, hash), at), nil
	case v.kind != nil && v.kind.Type() == store.Opaque:
		loaded, err := v.LoadOpaque(db.Store(), store.KeyRef{DB: db.ID(), Key: key})
		if err != nil {
			return store.Entry{}, err
		}
		return db.InsertOpaque(key, hash, loaded, at), nil
	case v.kind != nil:
		return v.add(db, db.Make(key, hash, v.kind, at))
	case v.int:
		return db.SetInt(key, hash, v.num, at), nil
	default:
		return db.Insert(key, hash, v.text, at), nil
	}
}

// Extend adds v, a further piece of a large value, to e, whose first piece Put has stored. If that fails, the key is
// removed.
func (v *Value) Extend(db *store.DB, e store.Entry) (store.Entry, error) {
	if err := db.Ensure(v.Demand()); err != nil {
		db.Remove(e)
		return store.Entry{}, err
	}
	return v.add(db, db.Edit(e))
}

// add adds v's elements through ed and ends the edit. If they are invalid, it removes the key.
func (v *Value) add(db *store.DB, ed store.Edit) (store.Entry, error) {
	if err := ed.AddAll(v.elements); err != nil {
		db.Remove(ed.End())
		return store.Entry{}, &CorruptError{Offset: v.offset, Reason: damaged + err.Error(), Kind: CorruptContent}
	}
	return ed.End(), nil
}

// value reads a value of type t. If to is not nil, a large value is delivered in pieces through to.piece.
func (in *input) value(t Type, kinds *store.Kinds, to *Reader) (Value, error) {
	if t == TypeString {
		return in.stringValue()
	}
	kind, form, err := in.form(t, kinds)
	if err != nil {
		return Value{}, err
	}
	if form.Read == nil {
		return in.opaqueValue(kinds, form.Module)
	}
	g := in.gathering()
	g.value = Value{kind: kind, offset: in.offset()}
	g.to = to
	g.held = 0
	g.flat = form.Flat
	g.lastEnd = 0
	err = form.Read((*partReader)(in), g.add)
	if err == nil && in.extra != nil && form.ReadExtra != nil {
		err = form.ReadExtra((*partReader)(in), in.extra, g.add)
	}
	v := g.value
	g.value = Value{}
	if err == nil && t == TypeModule2 {
		err = in.moduleEnd()
	}
	if corrupt, ok := errors.AsType[*CorruptError](err); ok {
		corrupt.Reason = t.damage(in.version, corrupt.Reason)
	}
	return v, err
}

// gathering collects the elements of the value that is being read.
type gathering struct {
	in *input
	// add calls element. The closure is created once, so that reading a value does not allocate it.
	add   func(store.Element) error
	value Value
	// to is the Reader that delivers a large value in pieces; it may be nil.
	to *Reader
	// held is the total size in bytes of the elements gathered for the current piece of a large value. It cannot be
	// derived from stream offsets, since elements may be sliced from a string that was read earlier.
	held int64
	// flat says that each element refers only to bytes read since the previous element; see store.Form.Flat.
	flat bool
	// lastEnd is the stream offset after the last element. It is tracked only for a flat form.
	lastEnd int64
}

func (in *input) gathering() *gathering {
	if in.gathered == nil {
		g := &gathering{in: in}
		g.add = func(e store.Element) error { return g.element(&e) }
		in.gathered = g
	}
	return in.gathered
}

func (g *gathering) element(e *store.Element) error {
	v, at := &g.value, g.in.offset()
	if n := len(v.elements); n >= pieceElements || n > 0 && max(g.held, at-v.offset) >= pieceRead {
		if err := g.to.piece(v, g.lastEnd); err != nil {
			return err
		}
		g.held = 0
	}
	if v.elements == nil {
		v.elements = g.in.elements(1)
	}
	// The slice gets this long only if pieces are not being delivered.
	if n := len(v.elements); n > pieceElements && n == cap(v.elements) {
		if err := g.in.room.claim(2 * n * elementBytes); err != nil {
			return err
		}
	}
	// Copy field by field: a copy of the whole struct would stall on the narrow stores that have just built it.
	v.elements = append(v.elements, store.Element{})
	last := &v.elements[len(v.elements)-1]
	last.Tag, last.Total = e.Tag, e.Total
	last.Key, last.Value = e.Key, e.Value
	last.Num, last.Score = e.Num, e.Score
	g.held += int64(len(e.Key) + len(e.Value))
	if g.flat {
		g.lastEnd = at
	}
	return nil
}

// form returns the store.Kind and the store.Form (serialization) with which to read a value of RDB type t. If there is
// none, it returns an error, after skipping the value if possible.
func (in *input) form(t Type, kinds *store.Kinds) (store.Kind, store.Form, error) {
	m, ok := in.version.meaningOf(t)
	switch {
	case !ok:
		return nil, store.Form{}, in.unknown(t)
	case t == TypeModule2:
		return in.moduleForm(kinds)
	case kinds != nil && in.version.hasTemplate(t):
		if kind, plain, ok := kinds.ByForm(byte(TypeHash), false); ok {
			return kind, in.templateForm(t, plain), nil
		}
	case kinds != nil && m.feature == "":
		if kind, form, ok := kinds.ByForm(byte(t), t >= sharedTypeEnd && in.version.Foreign()); ok {
			return kind, form, nil
		}
	}
	return nil, store.Form{}, in.unsupported(t, m)
}

// partReader adapts an input to store.PartReader, through which each data type parses its values.
type partReader input

// Count reads a length.
func (r *partReader) Count() (int, error) {
	in := (*input)(r)
	n, err := in.count()
	if err == nil && n > math.MaxInt64/4 {
		err = in.corrupt("%d elements", n)
	}
	return int(n), err
}

// Number reads a number in the form of a length.
func (r *partReader) Number() (uint64, error) { return (*input)(r).count() }

// Text reads a string.
func (r *partReader) Text() ([]byte, error) { return (*input)(r).text() }

// Raw reads bytes as they are.
func (r *partReader) Raw(n int) ([]byte, error) { return (*input)(r).take(uint64(n)) }

// Corrupt returns a *CorruptError with the current offset.
func (r *partReader) Corrupt(reason string) error { return (*input)(r).corrupt("%s", reason) }

func (in *input) stringValue() (Value, error) {
	n, coded, err := in.length()
	if err != nil {
		return Value{}, err
	}
	return in.stringBehind(n, coded)
}

// stringBehind reads the rest of a string whose length or code has been read.
func (in *input) stringBehind(n uint64, coded bool) (v Value, err error) {
	switch {
	case !coded:
		v.text, err = in.take(n)
	case n == codeLZF:
		v.text, err = in.lzf()
	default:
		v.int = true
		v.num, err = in.number(n)
	}
	return v, err
}
