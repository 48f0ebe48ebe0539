package envelope

import (
	"bufio"
	"bytes"
	"errors"
	"io"
)

// Reader decompresses a snapshot, or passes it through if it is not compressed. It reads its source to the end, where
// the last frame must end too. The checksums are known to be right only once it returns io.EOF.
type Reader struct {
	source source
	// buffered buffers source for the decoder.
	buffered *bufio.Reader
	// from is the decoder or, for uncompressed data, the source. It is nil before the first Read.
	from  io.Reader
	codec Codec
	// plain counts the decompressed bytes.
	plain int64
	// free is a fixed allowance in bytes: the output may reach expansionMax times the compressed size, plus free. It is
	// expansionFree, except in tests.
	free int64
	err  error
}

// source wraps the underlying reader. It counts the bytes read, and records the reader's error so that it can be told
// from a decoder's.
type source struct {
	r   io.Reader
	n   int64
	err error
}

func (s *source) Read(p []byte) (n int, err error) {
	n, s.err = s.r.Read(p)
	s.n += int64(n)
	return n, s.err
}

// NewReader makes a Reader, which reads nothing yet.
func NewReader(from io.Reader) *Reader {
	return &Reader{source: source{r: from}, buffered: new(bufio.Reader), free: expansionFree}
}

// Codec returns the snapshot's codec. It is known after the first Read.
func (r *Reader) Codec() Codec { return r.codec }

// Consumed returns how many bytes of the source have been used, excluding those that are only buffered.
func (r *Reader) Consumed() int64 { return r.source.n - int64(r.buffered.Buffered()) }

// Read implements io.Reader. After an error, every call returns that error.
func (r *Reader) Read(p []byte) (n int, err error) {
	if r.from == nil && r.err == nil {
		r.err = r.begin()
	}
	if r.err != nil {
		return 0, r.err
	}
	n, err = r.from.Read(p)
	r.plain += int64(n)
	switch {
	case r.codec == None:
		r.err = err
	case r.plain > r.free+expansionMax*r.Consumed():
		n, r.err = 0, ErrExpansion
	case err != nil:
		r.err = r.explain(err)
	}
	return n, r.err
}

func (r *Reader) begin() (err error) {
	head := make([]byte, len(Magic))
	n, err := io.ReadFull(&r.source, head)
	if err != nil && !errors.Is(r.source.err, io.EOF) {
		return err
	}
	whole := io.MultiReader(bytes.NewReader(head[:n]), &r.source)
	if !Begins(head) {
		r.from = whole
		return nil
	}
	r.buffered = bufio.NewReaderSize(whole, blockBytes)
	if r.from, r.codec, err = open(r.buffered, Snapshot); err != nil {
		return r.explain(err)
	}
	if _, err = r.buffered.Peek(1); errors.Is(err, io.EOF) { // A decoder would accept a header with no frame after it.
		return io.ErrUnexpectedEOF
	}
	return err
}

// explain returns the cause of a decoder's error.
func (r *Reader) explain(err error) error {
	switch failed := r.source.err; {
	case failed != nil && !errors.Is(failed, io.EOF):
		return failed
	case errors.Is(err, io.ErrUnexpectedEOF):
		return io.ErrUnexpectedEOF
	case errors.Is(err, io.EOF):
		return io.EOF
	}
	return damaged(err)
}

// ErrRest means that the envelope has more data after the end of the snapshot.
var ErrRest = errors.New("more data follows the end of the snapshot")

// Finish checks that the snapshot ends at the current position, and that its checksums were right.
func (r *Reader) Finish() error {
	var b [1]byte
	switch n, err := io.ReadFull(r, b[:]); {
	case n > 0:
		return ErrRest
	case errors.Is(err, io.EOF):
		return nil
	default:
		return err
	}
}
