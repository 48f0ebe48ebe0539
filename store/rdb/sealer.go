package rdb

import (
	"encoding/binary"
	"errors"
	"io"
	"strconv"

	"valkey/internal/integer"
	"valkey/internal/invariant"
	"valkey/store"
	"valkey/store/envelope"
)

// SealOptions say how a file is written.
type SealOptions struct {
	Version Version
	// Compress compresses individual strings with LZF.
	Compress bool
	// Codec compresses the file as a whole.
	Codec envelope.Codec
	// Checksum ends the file with its checksum. Otherwise it ends with zero, which readers take to mean "no checksum".
	Checksum bool
	// Frugal saves memory by compressing a long string twice, first only to learn its compressed length, so that the
	// result is never held whole.
	Frugal bool

	// Read appends n bytes of the pinned value p, starting at offset from, as they were when it was pinned. If Read is
	// nil, the value is read in place and must not be written to meanwhile.
	Read func(dst []byte, p *store.Pinned, from, n int) []byte
}

func readInPlace(dst []byte, p *store.Pinned, from, n int) []byte {
	return append(dst, p.Bytes()[from:from+n]...)
}

// Sealer encodes drafts (data recorded in a cheap intermediate form; see [Draft]) in the RDB format and writes them
// out. It belongs to one goroutine.
type Sealer struct {
	w       io.Writer
	o       SealOptions
	out     []byte
	written int64
	sum     uint64
	// err is the first error in writing; nothing is written after it.
	err     error
	encoder encoder

	// envelope is the compressor for the whole file, and the same as w. It is nil without a codec.
	envelope *envelope.Writer
}

// encoder turns strings into their shortest form.
type encoder struct {
	compress bool
	lzf      compressor
	scratch  []byte
	// piece holds the current piece of a long string, preceded by the history that matches may refer to.
	piece []byte
}

// NewSealer returns a Sealer that writes to w, in chunks of at least sealFlushBytes.
func NewSealer(w io.Writer, o SealOptions) *Sealer {
	if o.Read == nil {
		o.Read = readInPlace
	}
	s := &Sealer{w: w, o: o, encoder: encoder{compress: o.Compress}}
	if o.Codec != envelope.None {
		s.envelope = envelope.NewWriter(w, o.Codec, envelope.Snapshot)
		s.w = s.envelope
	}
	return s
}

// Begin writes the header.
func (s *Sealer) Begin() error {
	s.out = append(s.out, s.o.Version.header()...)
	return nil
}

// Seal encodes and writes a draft, without modifying it.
func (s *Sealer) Seal(d *Draft) error {
	if len(d.buf) >= sealRoomFrom && cap(s.out) < sealRoom {
		s.out = append(make([]byte, 0, sealRoom), s.out...)
	}
	s.draft(d, sealFlushBytes)
	return s.err
}

// draft encodes d into s.out, flushing whenever that holds at least flush bytes.
func (s *Sealer) draft(d *Draft, flush int) {
	buf, pins := d.buf, d.pins
	for len(buf) > 0 {
		tag, n := binary.Uvarint(buf)
		invariant.Check(n > 0, "rdb: a draft that is no sequence of parts")
		buf = buf[n:]
		size := int(tag >> 2)
		switch tag & (partKinds - 1) {
		case partRaw:
			s.out = append(s.out, buf[:size]...)
			buf = buf[size:]
		case partText:
			if s.text(buf[:size], flush) != nil {
				return
			}
			buf = buf[size:]
		case partLen:
			s.out = appendLength(s.out, tag>>2)
		case partMore:
			if size == moreInt {
				s.out = appendInt(s.out, int64(binary.LittleEndian.Uint64(buf)))
				buf = buf[8:]
				break
			}
			if s.pinned(pins[0], flush) != nil {
				return
			}
			pins = pins[1:]
		}
		if len(s.out) >= flush && s.Flush() != nil {
			return
		}
	}
}

// reader appends n bytes of a long string, starting at offset from, to dst.
type reader func(dst []byte, from, n int) []byte

func (s *Sealer) text(p []byte, flush int) error {
	if !s.o.Frugal || len(p) <= pieceBytes {
		s.out = s.encoder.appendText(s.out, p)
		return nil
	}
	return s.long(len(p), func(dst []byte, from, n int) []byte { return append(dst, p[from:from+n]...) }, flush)
}

func (s *Sealer) pinned(p *store.Pinned, flush int) error {
	return s.long(len(p.Bytes()), func(dst []byte, from, n int) []byte { return s.o.Read(dst, p, from, n) }, flush)
}

// long writes a string piece by piece, so that a huge one needs little extra memory.
func (s *Sealer) long(size int, read reader, flush int) error {
	if s.compressLong(size, read, flush) {
		return s.err
	}
	s.out = appendLength(s.out, uint64(size))
	for at := 0; at < size; at += pieceBytes {
		s.out = read(s.out, at, min(pieceBytes, size-at))
		if len(s.out) >= flush && s.Flush() != nil {
			return s.err
		}
	}
	return nil
}

// compressLong writes a long string compressed. If compression is off or gains too little, it writes nothing and
// returns false.
func (s *Sealer) compressLong(size int, read reader, flush int) bool {
	whole := true
	packed, length, ok := s.encoder.pack(size, read, func(packed []byte) (taken bool) {
		whole = whole && (!s.o.Frugal || len(packed) <= sealBufferKept/2)
		return !whole
	})
	if !ok {
		return false
	}
	s.out = appendPackedHead(s.out, length, size)
	if whole {
		s.out = append(s.out, packed...)
		return true
	}
	_, again, _ := s.encoder.pack(size, read, func(packed []byte) (taken bool) {
		if s.err == nil {
			s.out = append(s.out, packed...)
		}
		if len(s.out) >= flush {
			_ = s.Flush() // Flush stores its error in s.err.
		}
		return true
	})
	if again != length && s.err == nil {
		s.err = errUnsteady
	}
	return true
}

var errUnsteady = errors.New("a value has changed while it was written")

// End writes the EOF opcode and the checksum, and flushes the buffer.
func (s *Sealer) End() error {
	s.out = append(s.out, opEOF)
	if s.o.Checksum {
		s.sum = Checksum(s.sum, s.out)
	}
	// The checksum does not cover its own bytes.
	sum := s.sum
	s.o.Checksum = false
	s.out = binary.LittleEndian.AppendUint64(s.out, sum)
	if err := s.Flush(); err != nil || s.envelope == nil {
		return err
	}
	return s.envelope.Close()
}

// Written returns how many bytes have been given to the writer.
func (s *Sealer) Written() int64 {
	if s.envelope != nil {
		return s.envelope.Written()
	}
	return s.written
}

// Flush writes what is in the buffer. The other methods do it as the buffer fills.
func (s *Sealer) Flush() error {
	if s.err != nil || len(s.out) == 0 {
		return s.err
	}
	if s.o.Checksum {
		s.sum = Checksum(s.sum, s.out)
	}
	n, err := s.w.Write(s.out)
	s.written += int64(n)
	s.err = err
	if s.out = s.out[:0]; cap(s.out) > sealBufferKept {
		s.out = nil
	}
	return err
}

// appendText appends a string: as a number, compressed, or as it is.
func (z *encoder) appendText(dst, p []byte) []byte {
	if n, ok := smallInt(p); ok {
		return appendInt(dst, n)
	}
	if z.compress && len(p) >= compressMin {
		packed, ok := z.lzf.compress(z.scratch[:0], p, min(len(p)-compressGain, compressedMax))
		z.scratch = packed[:0]
		if cap(packed) > sealBufferKept {
			z.scratch = nil
		}
		if ok {
			return appendPacked(dst, packed, len(p))
		}
	}
	return appendPlain(dst, p)
}

// pack compresses a long string piece by piece, and returns the total compressed length. After each piece, take is
// offered the output so far, which is discarded if take returns true; rest is the output that was not taken.
func (z *encoder) pack(size int, read reader, take func(packed []byte) bool) (rest []byte, length int, ok bool) {
	if !z.compress || !z.lzf.begin(size) {
		return nil, 0, false
	}
	limit := min(size-compressGain, compressedMax)
	packed := z.scratch[:0]
	piece := z.piece[:0]
	ok = true
	for at := 0; at < size && ok; at += pieceBytes {
		seen := min(len(piece), lzfDistanceMax)
		z.lzf.base += uint32(len(piece) - seen)
		piece = append(piece[:0], piece[len(piece)-seen:]...)
		piece = read(piece, at, min(pieceBytes, size-at))
		if packed, ok = z.lzf.more(packed, piece, seen, limit-length); ok && take(packed) {
			packed, length = packed[:0], length+len(packed)
		}
	}
	z.lzf.base += uint32(len(piece))
	z.piece = piece[:0]
	z.scratch = packed[:0]
	if cap(packed) > sealBufferKept {
		z.scratch = nil
	}
	return packed, length + len(packed), ok
}

func appendPacked(dst, packed []byte, size int) []byte {
	return append(appendPackedHead(dst, len(packed), size), packed...)
}

func appendPackedHead(dst []byte, packed, size int) []byte {
	dst = append(dst, formCoded<<6|codeLZF)
	dst = appendLength(dst, uint64(packed))
	return appendLength(dst, uint64(size))
}

func appendPlain(dst, p []byte) []byte {
	return append(appendLength(dst, uint64(len(p))), p...)
}

// appendLength appends a length in its shortest form.
func appendLength(dst []byte, n uint64) []byte {
	switch {
	case n < 1<<6:
		return append(dst, byte(n))
	case n < 1<<14:
		return append(dst, form14bit<<6|byte(n>>8), byte(n))
	case n < 1<<32:
		return binary.BigEndian.AppendUint32(append(dst, form32bit), uint32(n))
	default:
		return binary.BigEndian.AppendUint64(append(dst, form64bit), n)
	}
}

// appendInt appends n as an RDB string: integer-encoded if it fits 32 bits, and otherwise as decimal text.
func appendInt(dst []byte, n int64) []byte {
	switch {
	case n == int64(int8(n)):
		return append(dst, formCoded<<6|codeInt8, byte(n))
	case n == int64(int16(n)):
		return binary.LittleEndian.AppendUint16(append(dst, formCoded<<6|codeInt16), uint16(n))
	case n == int64(int32(n)):
		return binary.LittleEndian.AppendUint32(append(dst, formCoded<<6|codeInt32), uint32(n))
	default:
		var text [20]byte
		return appendPlain(dst, strconv.AppendInt(text[:0], n, 10))
	}
}

// smallInt parses p if it is the canonical decimal form of an integer that fits 32 bits.
func smallInt(p []byte) (int64, bool) {
	n, ok := integer.Parse(p)
	return n, ok && n == int64(int32(n))
}

// Raw writes drafts that another Sealer has already encoded; p must not include that Sealer's Begin or End.
func (s *Sealer) Raw(p []byte) error {
	s.out = append(s.out, p...)
	if len(s.out) < sealFlushBytes {
		return s.err
	}
	return s.Flush()
}
