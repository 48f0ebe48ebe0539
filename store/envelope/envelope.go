// Package envelope compresses a whole snapshot or replication stream as Valkey 9.2 does. An envelope is a seven-byte
// header that names the codec and the content, followed by that codec's standard frames, which the programs lz4 and
// zstd can read and write.
//
// A Writer produces an envelope. A Reader unpacks a snapshot, and a StreamReader a live stream.
package envelope

import (
	"bytes"
	"errors"
	"fmt"
	"io"

	"github.com/klauspost/compress/zstd"
	"github.com/pierrec/lz4/v4"
)

// Codec is a compression algorithm. The numbers are those in the header; a higher one compresses better.
type Codec uint8

// The codecs.
const (
	None Codec = iota
	LZ4
	Zstd
)

// String returns the codec's name in the configuration and in REPLCONF capa.
func (c Codec) String() string { return [...]string{None: "no", LZ4: "lz4", Zstd: "zstd"}[c] }

// Content is what an envelope holds, by its number in the header.
type Content uint8

// The contents.
const (
	Snapshot Content = 1
	Stream   Content = 2
)

// The header is the magic, the version, the codec, a zero and the content.
const (
	Magic       = "VCS"
	version     = 1
	headerBytes = len(Magic) + 4
)

// Begins reports whether head starts with the magic bytes of an envelope.
func Begins(head []byte) bool { return bytes.HasPrefix(head, []byte(Magic)) }

func header(c Codec, of Content) []byte { return append([]byte(Magic), version, byte(c), 0, byte(of)) }

// Errors that the readers return, in addition to those of their source and io.ErrUnexpectedEOF.
var (
	ErrUnknown   = errors.New("the header of the compressed data is not one of Valkey 9.2")
	ErrDamaged   = errors.New("the compressed data is damaged")
	ErrExpansion = fmt.Errorf("the compressed data expands to more than %d GiB plus %d times its size; if that is "+
		"intended, unpack the file with: tail -c +%d FILE | zstd -d", expansionFree>>30, expansionMax, headerBytes+1)
)

// decoder is the reader of a codec. Read waits until it has filled its buffer; WriteTo passes each block on at once.
type decoder interface {
	io.Reader
	io.WriterTo
}

// open reads an envelope's header, and returns a decoder for the data that follows. The decoder starts no goroutine,
// and needs no closing.
func open(from io.Reader, of Content) (decoder, Codec, error) {
	var h [headerBytes]byte
	if _, err := io.ReadFull(from, h[:]); err != nil {
		return nil, None, err
	}
	switch {
	case bytes.Equal(h[:], header(LZ4, of)):
		return lz4.NewReader(from), LZ4, nil
	case bytes.Equal(h[:], header(Zstd, of)):
		d, err := zstd.NewReader(from, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxWindow(windowMax))
		return d, Zstd, err
	}
	return nil, None, fmt.Errorf("%w: % x", ErrUnknown, h)
}

// damaged wraps a decoder's error as ErrDamaged, unless it is ErrUnknown. The error must not come from the source.
func damaged(err error) error {
	if errors.Is(err, ErrUnknown) {
		return err
	}
	return fmt.Errorf("%w: %v", ErrDamaged, err) //nolint:errorlint // the libraries' errors are no interface of ours
}
