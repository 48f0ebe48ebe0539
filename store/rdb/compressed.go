package rdb

import (
	"bytes"
	"errors"
	"io"

	"valkey/store/envelope"
)

// IsSnapshot reports whether head, the first six or more bytes of a file, begins an RDB snapshot, compressed or not.
func IsSnapshot(head []byte) bool {
	return bytes.HasPrefix(head, []byte(magicRedis)) || bytes.HasPrefix(head, []byte(magicValkey)) || envelope.Begins(head)
}

// header reads the snapshot's header. If the file is compressed as a whole, it switches the input to the decompressed
// stream, to which all later offsets refer.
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

// Codec returns the codec that the whole file is compressed with. It is valid after Begin or the first Next.
func (r *Reader) Codec() envelope.Codec {
	if r.envelope == nil {
		return envelope.None
	}
	return r.envelope.Codec()
}

// Consumed returns how many bytes of the file have been consumed. It equals Offset unless the whole file is compressed.
func (r *Reader) Consumed() int64 {
	if r.envelope == nil {
		return r.Offset()
	}
	return r.envelope.Consumed()
}

// endEnvelope reads a compressed file to its end, to verify the frame's checksum. That is the only integrity check,
// since Valkey omits the snapshot's own checksum from such a file.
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

// envelopeError converts an error of package envelope to this package's error types. It returns nil for any other
// error.
func envelopeError(err error, at int64) error {
	switch {
	case errors.Is(err, envelope.ErrUnknown):
		return &ForeignError{Reason: err.Error(), Header: true}
	case errors.Is(err, envelope.ErrDamaged), errors.Is(err, envelope.ErrExpansion), errors.Is(err, envelope.ErrRest):
		return &CorruptError{Offset: at, Reason: err.Error()}
	}
	return nil
}
