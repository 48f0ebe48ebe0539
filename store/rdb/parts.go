package rdb

import (
	"bytes"
	"encoding/binary"

	"valkey/store"
)

// PayloadParts is a store.Sink that builds the payload of a value from its elements. The payload is in parts, too, so
// that a long one is never copied as a whole.
type PayloadParts struct {
	Payload
	sealer Sealer
	parts  [][]byte
	ended  bool
}

// NewPayloadParts begins the payload of an entry's value as it is now.
func NewPayloadParts(e store.Entry, compress bool) *PayloadParts {
	p := &PayloadParts{}
	p.sealer = Sealer{w: p, o: SealOptions{Checksum: true, Read: readInPlace}, encoder: encoder{compress: compress}}
	p.Open(e)
	return p
}

// Element adds an element.
func (p *PayloadParts) Element(e *store.Element) {
	if p.draft.Element(p.form, e); p.draft.Len() >= partDraftBytes {
		p.sealer.draft(&p.draft, partBytes)
		p.draft.Reset()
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
