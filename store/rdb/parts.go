package rdb

import (
	"bytes"
	"encoding/binary"

	"valkey/store"
	"valkey/store/packed"
)

// PayloadParts is a store.Sink that builds the payload of a value from its elements. The payload is in parts, too, so
// that a long one is never copied as a whole.
type PayloadParts struct {
	Payload
	sealer sealingWriter
	parts  [][]byte
	ended  bool
}

func newPayloadParts(compress bool, room Room) *PayloadParts {
	p := &PayloadParts{}
	s := &p.sealer
	s.room = room
	s.w = p
	s.o = SealOptions{Checksum: true, Read: readInPlace}
	s.encoder.compress = compress
	s.out = make([]byte, 0, partBytes+partBytes/4)
	return p
}

// WholePayloadParts makes the payload of a large value at once. The value is not a library's.
func WholePayloadParts(s *store.Store, e store.Entry, compress bool, room Room) ([][]byte, error) {
	const compressorCopies = 3 // of its output, while that grows and is passed on
	size := e.MemoryUsage()
	p := newPayloadParts(compress, room)
	if e.Type() == store.String {
		p.sealer.encoder.compress = compress && room.claim(compressorCopies*min(size, compressedMax)) == nil
		p.Note(e)
	} else {
		p.sealer.out = append(p.sealer.out, byte(p.draft.formOf(e)))
		p.form = p.draft.kindForm(e)
		p.draft.begin(p.form)
		p.sealer.draft(&p.draft, partBytes)
		p.draft.Reset()
		p.form.Write(&p.sealer, e.Value())
		p.Payload.End()
	}
	p.seal()
	for _, pin := range p.Pins() {
		s.Unpin(pin)
	}
	return p.Parts(), p.Err()
}

// NewPayloadParts begins the payload of an entry's value as it is now.
func NewPayloadParts(e store.Entry, compress bool, room Room) *PayloadParts {
	p := newPayloadParts(compress, room)
	p.Open(e)
	p.sealer.draft(&p.draft, partBytes)
	p.draft.Reset()
	return p
}

// Element adds an element.
func (p *PayloadParts) Element(e *store.Element) { p.form.Part(&p.sealer, e) }

// End adds the footer.
func (p *PayloadParts) End() {
	p.Payload.End()
	p.seal()
}

// Err is store.ErrNoMemory if the payload had no room, and is incomplete.
func (p *PayloadParts) Err() error { return p.sealer.err }

func (p *PayloadParts) seal() {
	p.sealer.draft(&p.draft, partBytes)
	p.sealer.out = binary.LittleEndian.AppendUint16(p.sealer.out, uint16(V80))
	_ = p.sealer.Flush() // Err reports a failure
	p.parts = append(p.parts, binary.LittleEndian.AppendUint64(nil, p.sealer.sum))
	p.ended = true
}

// Write adds a part: io.Writer, for the sealer.
func (p *PayloadParts) Write(b []byte) (int, error) {
	if err := p.sealer.room.claim(len(b)); err != nil {
		return 0, err
	}
	p.parts = append(p.parts, bytes.Clone(b))
	return len(b), nil
}

// Parts returns the payload, nil before its End. None of its parts is empty.
func (p *PayloadParts) Parts() [][]byte {
	if !p.ended {
		return nil
	}
	return p.parts
}

// sealingWriter is a store.PartWriter that needs no draft: it seals each part at once.
type sealingWriter struct {
	Sealer
	listpack []byte
	room     Room
}

// fits passes a full part on, and reports whether n more bytes may be written.
func (w *sealingWriter) fits(n int) bool {
	if len(w.out) >= partBytes {
		_ = w.Flush() // which keeps its error
	}
	if w.err == nil && n > partBytes {
		w.err = w.room.claim(n + 2*min(n, compressedMax))
	}
	return w.err == nil
}

// Count writes a length.
func (w *sealingWriter) Count(n int) { w.Number(uint64(n)) }

// Number writes a number in the form of a length.
func (w *sealingWriter) Number(n uint64) {
	if w.fits(lengthMax) {
		w.out = appendLength(w.out, n)
	}
}

// Text writes a string.
func (w *sealingWriter) Text(p []byte) {
	if w.fits(len(p)) {
		w.out = w.encoder.appendText(w.out, p)
	}
}

// Raw writes bytes as they are.
func (w *sealingWriter) Raw(p []byte) {
	if w.fits(len(p)) {
		w.out = append(w.out, p...)
	}
}

// Word writes eight bytes.
func (w *sealingWriter) Word(n uint64) {
	if w.fits(8) {
		w.out = binary.LittleEndian.AppendUint64(w.out, n)
	}
}

// Listpack writes a run as a listpack.
func (w *sealingWriter) Listpack(run []byte, count int) {
	if !w.fits(len(run)) {
		return
	}
	w.listpack = packed.AppendListpack(w.listpack[:0], run, count)
	w.Text(w.listpack)
}
