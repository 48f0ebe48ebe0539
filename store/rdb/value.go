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

// value notes the value of an entry.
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

// partWriter is a Draft as the form of a kind sees it.
type partWriter Draft

// Count notes a length.
func (w *partWriter) Count(n int) { (*Draft)(w).len(n) }

// lengthMax is how long a length can be.
const lengthMax = 9

// Number notes a number that may need all of 64 bits.
func (w *partWriter) Number(n uint64) {
	var room [lengthMax]byte
	w.Raw(appendLength(room[:0], n))
}

// Text notes a string.
func (w *partWriter) Text(p []byte) { (*Draft)(w).text(p) }

// Listpack notes a run as a listpack.
func (w *partWriter) Listpack(run []byte, count int) {
	(*Draft)(w).part(partText, uint64(len(run)+packed.ListpackExtra))
	w.buf = packed.AppendListpack(w.buf, run, count)
}

// Word notes eight bytes.
func (w *partWriter) Word(n uint64) {
	w.buf = binary.LittleEndian.AppendUint64(append(w.buf, byte(tag(partRaw, 8))), n)
}

// Raw notes bytes as they are.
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

// Value is a value that was read, on its way into a database.
type Value struct {
	text []byte // of a string, unless it is a number; the parts of a library's value
	num  int64  // that number; the store.ModuleID of those parts
	int  bool

	kind     store.Kind // nil for a string
	elements []store.Element
	offset   int64     // in the stream, where they begin
	built    *store.DB // has the value already, under the key that Put is given
}

// Built returns a value that has been put into another database. Put moves it from there, and needs the same key.
func Built(k store.Kind, db *store.DB) Value { return Value{kind: k, built: db} }

// Kind returns the kind of the value, nil for a string.
func (v *Value) Kind() store.Kind { return v.kind }

// Elements returns the elements of a value that is no string.
func (v *Value) Elements() []store.Element { return v.elements }

// Empty reports whether it is a value that there cannot be, as it has no elements.
func (v *Value) Empty() bool {
	return v.kind != nil && v.built == nil && len(v.elements) == 0 && v.kind.DropsEmpty()
}

// TextLen returns the length of a string.
func (v *Value) TextLen() int { return packed.Element{Text: v.text, Num: v.num, IsNum: v.int}.Len() }

// AppendText appends a string's bytes.
func (v *Value) AppendText(b []byte) []byte {
	if v.int {
		return strconv.AppendInt(b, v.num, 10)
	}
	return append(b, v.text...)
}

// elementBytes is about what an element takes beside its text.
const elementBytes = 64

// Demand returns about how many bytes it takes to store the value.
func (v *Value) Demand() int {
	if _, ok := v.Opaque(); ok {
		return 0 // the library's memory is not the store's
	}
	n := len(v.text)
	for i := range v.elements {
		n += len(v.elements[i].Key) + len(v.elements[i].Value) + elementBytes
	}
	return n
}

// Put stores the value under a key that does not exist yet, with a deadline in milliseconds or store.NoExpire. It
// fails, and stores nothing, if the elements do not make a value, or with store.ErrNoMemory.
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

// Extend adds a further piece of the value that Put has stored the first piece of. If it fails, the key is removed.
func (v *Value) Extend(db *store.DB, e store.Entry) (store.Entry, error) {
	if err := db.Ensure(v.Demand()); err != nil {
		db.Remove(e)
		return store.Entry{}, err
	}
	return v.add(db, db.Edit(e))
}

// add adds the elements and ends the change.
func (v *Value) add(db *store.DB, ed store.Edit) (store.Entry, error) {
	if err := ed.AddAll(v.elements); err != nil {
		db.Remove(ed.End())
		return store.Entry{}, &CorruptError{Offset: v.offset, Reason: damaged + err.Error(), Kind: CorruptContent}
	}
	return ed.End(), nil
}

// value reads a value of a form, or says why not. to, if any, gets what has been read whenever that is much.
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
	in      *input
	add     func(store.Element) error // made once, so that a value allocates nothing
	value   Value
	to      *Reader // takes pieces; may be nil
	held    int64   // bytes of the piece's elements, which may be cut from a string that was read earlier
	flat    bool    // as the store.Form is
	lastEnd int64   // in a flat form, the offset behind the last element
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
	if n := len(v.elements); n > pieceElements && n == cap(v.elements) { // nobody takes pieces
		if err := g.in.room.claim(2 * n * elementBytes); err != nil {
			return err
		}
	}
	// A copy of the whole element would wait for the narrow stores that have just built it.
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

// form finds what reads the value that follows. A value that nothing reads is refused, and passed over if possible.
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

// partReader is an input as the form of a kind sees it.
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

// Corrupt is the error for what cannot be.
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
