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
	Version  Version
	Compress bool           // each string by itself
	Codec    envelope.Codec // compresses the file as a whole
	Checksum bool           // otherwise the file ends with a zero, which readers take for "none"
	// Frugal compresses a long string twice, first only for its length, and so never has all of it in memory.
	Frugal bool

	// Read appends n bytes of a pinned value, from one on, as they were when it was pinned. Without it the value is read
	// where it is: nobody may write to it.
	Read func(dst []byte, p *store.Pinned, from, n int) []byte
}

func readInPlace(dst []byte, p *store.Pinned, from, n int) []byte {
	return append(dst, p.Bytes()[from:from+n]...)
}

// Sealer writes drafts in the format. It belongs to one goroutine.
type Sealer struct {
	w       io.Writer
	o       SealOptions
	out     []byte
	written int64
	sum     uint64
	err     error // of the writer; nothing is written after it
	encoder encoder

	envelope *envelope.Writer // is w, if there is a codec
}

// encoder turns strings into their shortest form.
type encoder struct {
	compress bool
	lzf      compressor
	scratch  []byte
	piece    []byte // of a long string, behind what a match may refer to
}

// NewSealer makes a Sealer that writes to w, in pieces of sealFlushBytes and more.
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

// Seal writes a draft, which stays as it is.
func (s *Sealer) Seal(d *Draft) error {
	if len(d.buf) >= sealRoomFrom && cap(s.out) < sealRoom {
		s.out = append(make([]byte, 0, sealRoom), s.out...)
	}
	s.draft(d, sealFlushBytes)
	return s.err
}

// draft seals, and writes whenever so many bytes are there.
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

// reader appends n bytes of a long string, from one on.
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

// long writes a string piece by piece, so that a huge one takes little memory beside itself.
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

// compressLong writes a long string if it can be compressed.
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
			_ = s.Flush() // which keeps its error
		}
		return true
	})
	if again != length && s.err == nil {
		s.err = errUnsteady
	}
	return true
}

var errUnsteady = errors.New("a value has changed while it was written")

// End writes the end and the checksum, and all that is still in the buffer.
func (s *Sealer) End() error {
	s.out = append(s.out, opEOF)
	if s.o.Checksum {
		s.sum = Checksum(s.sum, s.out)
	}
	// The checksum is not part of what it is computed of.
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

// pack compresses a long string, and returns the length that it then has. After each piece, take is offered the output
// that it has not taken yet; rest is what it has left.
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

// appendInt appends a string that spells a number.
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

// smallInt returns the number that a text spells, if it does so as formatting would and fits into 32 bits.
func smallInt(p []byte) (int64, bool) {
	n, ok := integer.Parse(p)
	return n, ok && n == int64(int32(n))
}

// Raw writes what another Sealer has made of drafts, without Begin and End.
func (s *Sealer) Raw(p []byte) error {
	s.out = append(s.out, p...)
	if len(s.out) < sealFlushBytes {
		return s.err
	}
	return s.Flush()
}
