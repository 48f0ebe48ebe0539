package rdb

import (
	"bytes"
	"errors"
	"io"

	"valkey/store/envelope"
)

// IsSnapshot reports whether a file that begins with these bytes, six or more, is a snapshot or starts with one.
func IsSnapshot(head []byte) bool {
	return bytes.HasPrefix(head, []byte(magicRedis)) || bytes.HasPrefix(head, []byte(magicValkey)) || envelope.Begins(head)
}

// header reads the header of the snapshot. From then on offsets count the bytes as they were before any compression.
func (r *Reader) header() ([]byte, error) {
	h, err := r.in.take(headerBytes)
	if err != nil || !envelope.Begins(h) {
		return h, err
	}
	r.envelope = envelope.NewReader(io.MultiReader(bytes.NewReader(r.in.buf[:r.in.end]), r.in.r))
	r.in.r = r.envelope
	r.in.buf = nil
	r.in.pos = 0
	r.in.end = 0
	return r.in.take(headerBytes)
}

// Codec returns what the file is compressed with as a whole, after Begin or the first Next.
func (r *Reader) Codec() envelope.Codec {
	if r.envelope == nil {
		return envelope.None
	}
	return r.envelope.Codec()
}

// Consumed returns how many bytes of the file are used. It is Offset unless the file is compressed as a whole.
func (r *Reader) Consumed() int64 {
	if r.envelope == nil {
		return r.Offset()
	}
	return r.envelope.Consumed()
}

// endEnvelope reads a compressed file to its end. Valkey leaves the snapshot's own checksum out of such a file, so only
// that of the frame tells whether it is sound.
func (r *Reader) endEnvelope() error {
	if r.envelope == nil {
		return nil
	}
	err := envelope.ErrRest
	if r.in.pos == r.in.end {
		err = r.envelope.Finish()
	}
	if err != nil {
		return r.in.short(err)
	}
	return nil
}

// envelopeError is the error of this package for one of a compressed file, or nil for any other.
func envelopeError(err error, at int64) error {
	switch {
	case errors.Is(err, envelope.ErrUnknown):
		return &ForeignError{Reason: err.Error(), Header: true}
	case errors.Is(err, envelope.ErrDamaged), errors.Is(err, envelope.ErrExpansion), errors.Is(err, envelope.ErrRest):
		return &CorruptError{Offset: at, Reason: err.Error()}
	}
	return nil
}
