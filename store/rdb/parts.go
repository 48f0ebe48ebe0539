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

// NewPayloadParts begins the payload of an entry's value as it is now.
func NewPayloadParts(e store.Entry, compress bool) *PayloadParts {
	p := &PayloadParts{}
	s := &p.sealer
	s.w, s.o, s.encoder.compress = p, SealOptions{Checksum: true, Read: readInPlace}, compress
	s.out = make([]byte, 0, partBytes+partBytes/4)
	p.Open(e)
	s.draft(&p.draft, partBytes)
	p.draft.Reset()
	return p
}

// Element adds an element.
func (p *PayloadParts) Element(e *store.Element) {
	p.form.Part(&p.sealer, e)
	if len(p.sealer.out) >= partBytes {
		_ = p.sealer.Flush() // Write never fails
	}
}

// End adds the footer.
func (p *PayloadParts) End() {
	p.Payload.End()
	p.sealer.draft(&p.draft, partBytes)
	p.sealer.out = binary.LittleEndian.AppendUint16(p.sealer.out, uint16(V80))
	_ = p.sealer.Flush() // Write never fails
	p.parts = append(p.parts, binary.LittleEndian.AppendUint64(nil, p.sealer.sum))
	p.ended = true
}

// Write adds a part: io.Writer, for the sealer.
func (p *PayloadParts) Write(b []byte) (int, error) {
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
}

// Count writes a length.
func (w *sealingWriter) Count(n int) { w.Number(uint64(n)) }

// Number writes a number in the form of a length.
func (w *sealingWriter) Number(n uint64) { w.out = appendLength(w.out, n) }

// Text writes a string.
func (w *sealingWriter) Text(p []byte) { w.out = w.encoder.appendText(w.out, p) }

// Raw writes bytes as they are.
func (w *sealingWriter) Raw(p []byte) { w.out = append(w.out, p...) }

// Word writes eight bytes.
func (w *sealingWriter) Word(n uint64) { w.out = binary.LittleEndian.AppendUint64(w.out, n) }

// Listpack writes a run as a listpack.
func (w *sealingWriter) Listpack(run []byte, count int) {
	w.listpack = packed.AppendListpack(w.listpack[:0], run, count)
	w.Text(w.listpack)
}
