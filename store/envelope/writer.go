package envelope

import (
	"io"
	"slices"

	"github.com/klauspost/compress/zstd"
	"github.com/pierrec/lz4/v4"
)

// Writer compresses into one frame. Each Write flushes, so all of its input can be decoded from the output once it
// returns.
type Writer struct {
	to    countingWriter
	codec Codec
	of    Content
	// encoder is nil until the first Write, because creating it is slow.
	encoder encoder
	// plain counts the uncompressed bytes written.
	plain int64
	// free is the allowance, in bytes, by which a snapshot's uncompressed size may exceed expansionMax times its
	// compressed size. It is half of what a Reader allows.
	free int64
}

// encoder is the writer of a codec.
type encoder interface {
	io.WriteCloser
	Flush() error
}

// NewWriter makes a Writer; the codec must not be None. It starts no goroutine, so it may be dropped without Close.
func NewWriter(to io.Writer, c Codec, of Content) *Writer {
	return &Writer{to: countingWriter{w: to}, codec: c, of: of, free: expansionFree / 2}
}

// begin writes the header, unless that is done.
func (w *Writer) begin() error {
	if w.encoder != nil {
		return nil
	}
	if _, err := w.to.Write(header(w.codec, w.of)); err != nil {
		return err
	}
	e, err := newEncoder(&w.to, w.codec, w.of)
	if err == nil {
		w.encoder = e
	}
	return err
}

// newEncoder begins a frame. A snapshot's frame ends with a checksum. A stream's frame never ends, so it has none, and
// it is tuned for speed because clients wait for it.
func newEncoder(to io.Writer, c Codec, of Content) (encoder, error) {
	switch {
	case c == LZ4 && of == Stream:
		return newLinkedLZ4(to)
	case c == LZ4:
		e := lz4.NewWriter(to)
		return e, e.Apply(lz4.BlockSizeOption(lz4.Block64Kb), lz4.ChecksumOption(true))
	}
	level := zstd.SpeedDefault
	if of == Stream {
		level = zstd.SpeedFastest
	}
	return zstd.NewWriter(to, zstd.WithEncoderConcurrency(1), zstd.WithEncoderLevel(level),
		zstd.WithWindowSize(window), zstd.WithEncoderCRC(of == Snapshot))
}

// Write implements io.Writer.
func (w *Writer) Write(p []byte) (int, error) {
	if err := w.begin(); err != nil {
		return 0, err
	}
	size := max(len(p), 1)
	// Otherwise a Reader might fail with ErrExpansion.
	if w.of == Snapshot && w.plain+int64(len(p)) > w.free+expansionMax*w.to.n {
		size = tightBlockBytes
	}
	for piece := range slices.Chunk(p, size) {
		if _, err := w.encoder.Write(piece); err != nil {
			return 0, err
		}
		if err := w.encoder.Flush(); err != nil {
			return 0, err
		}
	}
	w.plain += int64(len(p))
	return len(p), nil
}

// Written returns how many compressed bytes have been written, including the header.
func (w *Writer) Written() int64 { return w.to.n }

// Close ends the frame.
func (w *Writer) Close() error {
	if err := w.begin(); err != nil {
		return err
	}
	return w.encoder.Close()
}

// countingWriter counts what it writes.
type countingWriter struct {
	w io.Writer
	n int64
}

func (c *countingWriter) Write(p []byte) (int, error) {
	n, err := c.w.Write(p)
	c.n += int64(n)
	return n, err
}
