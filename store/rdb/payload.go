package rdb

import (
	"encoding/binary"
	"errors"
	"iter"
	"math"

	"valkey/store"
)

// footerBytes is what follows the value in a payload: two bytes of version, eight of checksum.
const footerBytes = 2 + tailBytes

// Payload builds a value's DUMP payload: the type, the value, and a footer with the version and checksum.
type Payload struct {
	draft Draft
	// full holds the earlier, filled pieces of the payload; draft is the current one. A single long [Draft] would be
	// copied each time it grew.
	full []Draft
	form store.Form
}

// Note records an entry's value for later encoding, as Draft.Entry does. A long string is pinned in the store instead
// of being copied.
func (p *Payload) Note(e store.Entry) {
	p.draft.op(byte(p.draft.formOf(e)))
	p.draft.value(e)
}

// Open starts to record an entry's value whose elements will arrive one by one, whereas Note records a value at once.
// The Payload then serves as the store.Sink that receives the elements from a snapshot.
func (p *Payload) Open(e store.Entry) {
	p.draft.op(byte(p.draft.formOf(e)))
	p.form = p.draft.kindForm(e)
	p.draft.begin(p.form)
	p.form.Head((*partWriter)(&p.draft), e.Value())
}

// Element implements store.Sink.
func (p *Payload) Element(e *store.Element) {
	if p.draft.Len() >= partBytes {
		p.full = append(p.full, p.draft)
		p.draft = Draft{}
	}
	p.draft.Element(p.form, e)
}

// End implements store.Sink.
func (p *Payload) End() { p.draft.Close(p.form) }

// Len returns about how long the payload will be.
func (p *Payload) Len() int {
	n := p.draft.Len() + footerBytes
	for i := range p.full {
		n += p.full[i].Len()
	}
	return n
}

// Pins returns the long values that the payload refers to in the store instead of copying them. The caller must unpin
// them once the payload is built.
func (p *Payload) Pins() []*store.Pinned { return p.draft.pins }

// Append encodes the recorded value and appends the complete payload to dst.
func (p *Payload) Append(dst []byte, compress bool) []byte {
	start := len(dst)
	if n := p.Len(); n > partBytes { // Growing step by step would leave garbage of several times the payload's size.
		dst = append(make([]byte, 0, start+n+n/64), dst...)
	}
	s := Sealer{o: SealOptions{Read: readInPlace}, out: dst, encoder: encoder{compress: compress}}
	for i := range p.full {
		s.draft(&p.full[i], math.MaxInt)
	}
	s.draft(&p.draft, math.MaxInt)
	return appendFooter(s.out, start, V80)
}

// PayloadOf builds a payload from the output of write, which must be a type byte of version V11 followed by the value.
// Valkey 7.2 and Redis 7.2 accept such a payload too.
func PayloadOf(write func(store.PartWriter)) []byte {
	d, s := Draft{copies: true}, Sealer{o: SealOptions{Read: readInPlace}}
	write((*partWriter)(&d))
	s.draft(&d, math.MaxInt)
	return appendFooter(s.out, 0, V11)
}

// appendFooter appends the version and checksum to the payload that begins at out[start].
func appendFooter(out []byte, start int, v Version) []byte {
	out = binary.LittleEndian.AppendUint16(out, uint16(v))
	return binary.LittleEndian.AppendUint64(out, Checksum(0, out[start:]))
}

// valueWithPayload reads a value from a file of RDB version 80, and also returns the bytes read as a DUMP payload.
func (in *input) valueWithPayload(t Type, kinds *store.Kinds) (Value, []byte, error) {
	in.tape, in.taped = []byte{byte(t)}, in.pos
	v, err := in.value(t, kinds, nil)
	payload := append(in.tape, in.buf[in.taped:in.pos]...)
	in.tape = nil
	return v, appendFooter(payload, 0, V80), err
}

// Dumper builds payloads, reusing its memory from one to the next. The zero value is ready to use.
type Dumper struct {
	payload Payload
	sealer  Sealer
}

// Payload returns the payload of an entry's value, valid until the next call.
func (d *Dumper) Payload(e store.Entry, compress bool) []byte {
	draft, s := &d.payload.draft, &d.sealer
	draft.copies, s.encoder.compress = true, compress
	d.payload.Note(e)
	s.draft(draft, math.MaxInt)
	out := appendFooter(s.out, 0, V80)
	draft.Reset()
	if cap(draft.buf) > sealBufferKept {
		draft.buf, s.out = nil, nil
	} else {
		s.out = out[:0]
	}
	return out
}

// DumpPayload returns the payload of an entry's value.
func DumpPayload(e store.Entry, compress bool) []byte { return new(Dumper).Payload(e, compress) }

// Extra returns the data of a stream that its DUMP payload cannot hold, or nil; see store.Form.Extra.
func Extra(e store.Entry) []byte {
	if f := e.Kind().Form(e.Value(), int(V80)); f.Extra != nil {
		return f.Extra(e.Value())
	}
	return nil
}

// SerializedLen returns the length of an entry's value in a file without compression.
func SerializedLen(e store.Entry) int { return len(DumpPayload(e, false)) - 1 - footerBytes }

// ErrPayloadSum means that a payload does not match its checksum.
var ErrPayloadSum = errors.New("the checksum of a payload is wrong")

// PayloadPieces reads a payload in small steps. It first verifies the checksum, unless ignoreChecksum is set, and
// yields an empty Value after each chunk so that the caller can pause. Then it yields the value's elements in pieces,
// each valid until the next. An error ends the sequence.
func PayloadPieces(p []byte, kinds *store.Kinds, ignoreChecksum bool, room Room) iter.Seq2[Value, error] {
	return func(yield func(Value, error) bool) {
		if !ignoreChecksum && !unsummed(p) {
			sum, end := uint64(0), max(0, len(p)-tailBytes)
			for at := 0; at < end; at += partBytes {
				sum = Checksum(sum, p[at:min(at+partBytes, end)])
				if !yield(Value{}, nil) {
					return
				}
			}
			if len(p) < footerBytes || sum != binary.LittleEndian.Uint64(p[end:]) {
				yield(Value{}, ErrPayloadSum)
				return
			}
		}
		r := Reader{in: payloadInput(p)}
		r.in.room = room
		r.o.Pieces = func(it Item) error {
			if !yield(it.Value, nil) {
				return errStopped
			}
			r.Reuse(&it.Value)
			r.Release(it.End)
			return nil
		}
		if v, err := r.in.payloadValue(kinds, &r); !errors.Is(err, errStopped) {
			yield(v, err)
		}
	}
}

var errStopped = errors.New("the caller has stopped reading")

func payloadInput(p []byte) input {
	body := p[:max(0, len(p)-footerBytes)]
	in := input{buf: body, end: len(body), version: PayloadVersion(p), opaque: anyOpaque}
	if in.version.Native() { // Valkey accepts all of its types in a payload of any of these versions.
		in.version = V80
	}
	return in
}

// payloadValue reads the type and the value of a payload. Trailing bytes are ignored, as in Valkey.
func (in *input) payloadValue(kinds *store.Kinds, to *Reader) (Value, error) {
	t, err := in.byte()
	if err == nil && t == opKeyMeta && in.version.Foreign() {
		var required string
		if _, required, err = in.keyMeta(); required != "" {
			return Value{}, &UnsupportedError{Feature: requiredMeta(required)}
		}
		if err == nil {
			t, err = in.byte()
		}
	}
	if err != nil {
		return Value{}, err
	}
	return in.value(Type(t), kinds, to)
}

// PayloadVersion returns the version in a payload's footer, or 0 if p is too short to have one.
func PayloadVersion(p []byte) Version {
	if len(p) < footerBytes {
		return 0
	}
	return Version(binary.LittleEndian.Uint16(p[len(p)-footerBytes:]))
}

// PayloadFooter returns the version of a payload, and whether the checksum is right.
func PayloadFooter(p []byte) (v Version, sound bool) {
	if len(p) < footerBytes {
		return 0, false
	}
	end := len(p) - tailBytes
	return PayloadVersion(p), unsummed(p) || Checksum(0, p[:end]) == binary.LittleEndian.Uint64(p[end:])
}

// unsummedSince is the first RDB version whose payloads may have a zero checksum. It is the version of Redis 8.10,
// which replicates HIMPORT as a RESTORE with such a payload.
const unsummedSince Version = 15

func unsummed(p []byte) bool {
	v := PayloadVersion(p)
	return v.Foreign() && v >= unsummedSince && binary.LittleEndian.Uint64(p[len(p)-tailBytes:]) == 0
}

// PayloadType returns the type byte of a payload's value.
func PayloadType(p []byte) Type { return Type(p[0]) }

// PayloadHeadBytes is how much of a payload LibraryType needs: the type, and a module's id of 64 bits.
const PayloadHeadBytes = 1 + 1 + 8

// LibraryType returns the name of a module's type if a payload begins with a value that none of kinds can hold.
func LibraryType(head []byte, kinds *store.Kinds) (name string, ok bool) {
	if len(head) == 0 || PayloadType(head) != TypeModule2 {
		return "", false
	}
	in := input{buf: head[1:], end: len(head) - 1}
	n, err := in.count()
	if id := store.ModuleID(n); err == nil && kinds.ModuleKind(id) == nil {
		return id.Name(), true
	}
	return "", false
}

// ReadPayload reads the value in a payload whose footer has been verified: a string, or a value of one of kinds. It
// also accepts a value of any module's type, whether or not that module is loaded; see Value.Loadable.
func ReadPayload(p []byte, kinds *store.Kinds) (Value, error) {
	in := payloadInput(p)
	return in.payloadValue(kinds, nil)
}

// PayloadReader is like ReadPayload, but reuses its memory for short payloads. The zero value is ready to use.
type PayloadReader struct {
	in       input
	spare    []byte
	reusable [1][]store.Element
}

// Read returns the value of a payload, valid until the next call.
func (r *PayloadReader) Read(p []byte, kinds *store.Kinds, room Room) (Value, error) {
	if len(p) > blockBytes {
		in := payloadInput(p)
		in.room = room
		return in.payloadValue(kinds, nil)
	}
	if r.spare == nil {
		r.spare = make([]byte, 0, blockBytes)
	}
	clear(r.reusable[0])
	r.reusable[0] = r.reusable[0][:0]
	gathered := r.in.gathering()
	r.in = payloadInput(p)
	r.in.room = room
	r.in.spare = r.spare
	r.in.reusable = r.reusable[:]
	r.in.gathered = gathered
	v, err := r.in.payloadValue(kinds, nil)
	if v.elements != nil && cap(v.elements) <= keptElementsMax {
		r.reusable[0] = v.elements
	}
	r.in = input{gathered: gathered}
	return v, err
}

// DumpFunctions returns the FUNCTION DUMP payload for the given source code of function libraries.
func DumpFunctions(libraries [][]byte) []byte {
	p := Payload{draft: Draft{copies: true}}
	for _, code := range libraries {
		p.draft.Function(code)
	}
	return p.Append(nil, false)
}

// ReadFunctions returns the libraries' source code from a FUNCTION DUMP payload whose footer has been verified.
func ReadFunctions(p []byte) (libraries [][]byte, err error) {
	in := payloadInput(p)
	for in.pos < in.end {
		op, err := in.byte()
		switch {
		case err != nil:
			return nil, err
		case op == opFunctionPreGA:
			return nil, ErrOldFunctions
		case op != opFunction:
			return nil, ErrNoFunction
		}
		code, err := in.text()
		if err != nil {
			return nil, err
		}
		libraries = append(libraries, code)
	}
	return libraries, nil
}

// Errors of ReadFunctions.
var (
	ErrOldFunctions = errors.New("functions in the form of a release candidate of Redis 7")
	ErrNoFunction   = errors.New("something else than functions")
)
