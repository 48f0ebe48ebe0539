package rdb

import (
	"bytes"
	"encoding/binary"

	"valkey/store"
	"valkey/store/packed"
)

// PayloadParts is a store.Sink that builds the DUMP payload of a value from its elements. The payload is kept as a list
// of chunks, so that a long one is never copied as a whole.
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

// WholePayloadParts builds the chunked DUMP payload of a large value in one step. The value must not belong to a C
// module.
func WholePayloadParts(s *store.Store, e store.Entry, compress bool, room Room) ([][]byte, error) {
	const compressorCopies = 3 // copies of the compressor's output that exist while it grows and is passed on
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

// NewPayloadParts begins the payload of e's current value; Element and End complete it.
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

// Err returns store.ErrNoMemory if the [Room] callback refused an allocation, in which case the payload is incomplete.
func (p *PayloadParts) Err() error { return p.sealer.err }

func (p *PayloadParts) seal() {
	p.sealer.draft(&p.draft, partBytes)
	p.sealer.out = binary.LittleEndian.AppendUint16(p.sealer.out, uint16(V80))
	_ = p.sealer.Flush() // Err reports a failure
	p.parts = append(p.parts, binary.LittleEndian.AppendUint64(nil, p.sealer.sum))
	p.ended = true
}

// Write adds a copy of b as the next chunk. It implements io.Writer for the sealer.
func (p *PayloadParts) Write(b []byte) (int, error) {
	if err := p.sealer.room.claim(len(b)); err != nil {
		return 0, err
	}
	p.parts = append(p.parts, bytes.Clone(b))
	return len(b), nil
}

// Parts returns the payload's chunks, none of them empty, or nil before End.
func (p *PayloadParts) Parts() [][]byte {
	if !p.ended {
		return nil
	}
	return p.parts
}

// sealingWriter is a store.PartWriter that encodes each part of a value as RDB at once, without recording it in a Draft
// first.
type sealingWriter struct {
	Sealer
	listpack []byte
	room     Room
}

// fits flushes the output if it fills a chunk, and reports whether n more bytes may be written.
func (w *sealingWriter) fits(n int) bool {
	if len(w.out) >= partBytes {
		_ = w.Flush() // Flush stores its error in w.err.
	}
	if w.err == nil && n > partBytes {
		w.err = w.room.claim(n + 2*min(n, compressedMax))
	}
	return w.err == nil
}

// Count writes a length.
func (w *sealingWriter) Count(n int) { w.Number(uint64(n)) }

// Number writes n in RDB's length encoding.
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

// Listpack writes run, a sequence of count packed elements, as a listpack.
func (w *sealingWriter) Listpack(run []byte, count int) {
	if !w.fits(len(run)) {
		return
	}
	w.listpack = packed.AppendListpack(w.listpack[:0], run, count)
	w.Text(w.listpack)
}
