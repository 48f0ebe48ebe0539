package rdb

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math"
	"strconv"

	"valkey/store"
	"valkey/store/packed"
)

// input reads a stream in blocks. The slices that it returns point into a block, and stay valid until the caller
// releases them (Reader.Release).
type input struct {
	r       io.Reader
	version Version
	// buf is the current block; buf[pos:end] is unread.
	buf      []byte
	pos, end int
	// base is the stream offset of buf[0].
	base int64

	checksum bool
	// sum is the checksum of the stream up to buf[summed].
	sum    uint64
	summed int

	// spare is a buffer whose unused capacity provides memory for strings that are not in the stream verbatim: formatted
	// integers and decompressed strings.
	spare  []byte
	blocks blocks
	room   Room

	// reusable holds empty element slices that are free for reuse.
	reusable [][]store.Element
	gathered *gathering

	// opaque is ReadOptions.Opaque.
	opaque func(store.ModuleID) bool
	// parts is a reusable buffer in which a module library's value is collected.
	parts []byte

	// templates maps the id of each hash template to its field names; see template.go.
	templates map[uint64][][]byte

	// tape, unless nil, receives a copy of the consumed bytes, for valueWithPayload.
	tape []byte
	// taped is the index in buf up to which bytes have been copied to tape.
	taped int

	// extra is the next value's data that its RDB encoding cannot hold (see store.Form.Extra), or nil.
	extra []byte
}

// offset returns how many bytes of the stream have been consumed.
func (in *input) offset() int64 { return in.base + int64(in.pos) }

func (in *input) corrupt(format string, args ...any) error {
	return in.corruptBy(CorruptContent, format, args...)
}

func (in *input) corruptBy(k CorruptKind, format string, args ...any) error {
	return &CorruptError{Offset: in.offset(), Reason: fmt.Sprintf(format, args...), Kind: k}
}

// take returns the next n bytes.
func (in *input) take(n uint64) ([]byte, error) {
	if n > uint64(in.end-in.pos) {
		if err := in.fill(n); err != nil {
			return nil, err
		}
	}
	b := in.buf[in.pos : in.pos+int(n) : in.pos+int(n)]
	in.pos += int(n)
	return b, nil
}

func (in *input) byte() (byte, error) {
	if in.pos == in.end {
		if err := in.fill(1); err != nil {
			return 0, err
		}
	}
	b := in.buf[in.pos]
	in.pos++
	return b, nil
}

// fill reads until n unread bytes are buffered. The block grows only as they arrive, so a false length costs memory
// only in proportion to the bytes that really follow it.
func (in *input) fill(n uint64) error {
	if n > math.MaxInt64/4 {
		return in.corrupt("a length of %d bytes", n)
	}
	for empty := 0; uint64(in.end-in.pos) < n; {
		if in.r == nil {
			return in.short(io.EOF)
		}
		if in.end == len(in.buf) {
			if err := in.turn(int(n)); err != nil {
				return err
			}
		}
		k, err := in.r.Read(in.buf[in.end:])
		in.end += k
		if k > 0 {
			empty = 0
		} else {
			empty++
			if empty > emptyReadsMax && err == nil {
				err = io.ErrNoProgress
			}
		}
		if err != nil && uint64(in.end-in.pos) < n {
			return in.short(err)
		}
	}
	return nil
}

// short wraps err, from a stream that ended early or failed, with the current offset.
func (in *input) short(err error) error {
	at := in.base + int64(in.end)
	if known := envelopeError(err, at); known != nil {
		return known
	}
	if errors.Is(err, io.EOF) {
		err = io.ErrUnexpectedEOF
	}
	return fmt.Errorf("Internal error in RDB reading offset %d: %w", at, err) //nolint:staticcheck // Valkey's words
}

// turn switches to a new buffer block and copies the unread bytes into it. n is how many unread bytes the caller needs
// in the end; the block may still be smaller.
func (in *input) turn(n int) error {
	in.sumUp()
	if in.tape != nil {
		in.tape, in.taped = append(in.tape, in.buf[in.taped:in.pos]...), 0
	}
	rest := in.buf[in.pos:in.end]
	block := min(max(firstBlockBytes, 2*len(in.buf)), blockBytes)
	size := max(block, min(n, 2*len(rest)))
	if err := in.room.claim(size); err != nil {
		return err
	}
	fresh := in.blocks.take(size)
	in.blocks.leave(in.buf, in.offset())
	in.base += int64(in.pos)
	in.buf = fresh
	in.pos = 0
	in.end = copy(fresh, rest)
	in.summed = 0
	return nil
}

// sumUp extends the checksum over all consumed bytes, and returns it.
func (in *input) sumUp() uint64 {
	if in.checksum {
		in.sum = Checksum(in.sum, in.buf[in.summed:in.pos])
	}
	in.summed = in.pos
	return in.sum
}

// carve returns n bytes for the caller's exclusive use, cut from in.spare unless n is large.
func (in *input) carve(n int) []byte {
	if n > cap(in.spare)-len(in.spare) {
		if n > blockBytes/8 {
			return make([]byte, n)
		}
		in.blocks.leave(in.spare, in.offset())
		in.spare = in.blocks.take(max(n, min(2*cap(in.spare)+spareMin, blockBytes)))[:0]
	}
	from := len(in.spare)
	in.spare = in.spare[:from+n]
	return in.spare[from : from+n : from+n]
}

// elements returns an empty slice for about n elements.
func (in *input) elements(n int) []store.Element {
	last := len(in.reusable) - 1
	if last < 0 {
		return make([]store.Element, 0, n)
	}
	list := in.reusable[last]
	in.reusable = in.reusable[:last]
	return list
}

// length reads a length. If coded is true, n is instead the code of a special string encoding (integer or LZF).
func (in *input) length() (n uint64, coded bool, err error) {
	first, err := in.byte()
	if err != nil {
		return 0, false, err
	}
	switch first >> 6 {
	case form6bit:
		return uint64(first), false, nil
	case form14bit:
		second, err := in.byte()
		return uint64(first&0x3f)<<8 | uint64(second), false, err
	case formCoded:
		return uint64(first & 0x3f), true, nil
	}
	switch first {
	case form32bit:
		b, err := in.take(4)
		if err != nil {
			return 0, false, err
		}
		return uint64(binary.BigEndian.Uint32(b)), false, nil
	case form64bit:
		b, err := in.take(8)
		if err != nil {
			return 0, false, err
		}
		return binary.BigEndian.Uint64(b), false, nil
	}
	return 0, false, in.corrupt("no length begins with 0x%02x", first)
}

// count reads a plain length, and rejects the code of a special string encoding.
func (in *input) count() (uint64, error) {
	n, coded, err := in.length()
	if err == nil && coded {
		err = in.corrupt("a string's code in place of a length")
	}
	return n, err
}

// counts skips n lengths.
func (in *input) counts(n int) (err error) {
	for ; n > 0 && err == nil; n-- {
		_, err = in.count()
	}
	return err
}

// number reads an integer-encoded string, whose width is given by code.
func (in *input) number(code uint64) (int64, error) {
	switch code {
	case codeInt8:
		b, err := in.byte()
		return int64(int8(b)), err
	case codeInt16:
		b, err := in.take(2)
		if err != nil {
			return 0, err
		}
		return int64(int16(binary.LittleEndian.Uint16(b))), nil
	case codeInt32:
		b, err := in.take(4)
		if err != nil {
			return 0, err
		}
		return int64(int32(binary.LittleEndian.Uint32(b))), nil
	}
	return 0, in.corrupt("a string's code of %d", code)
}

// lzf reads a compressed string.
func (in *input) lzf() ([]byte, error) {
	length, size, err := in.lzfHead()
	if err != nil {
		return nil, err
	}
	return in.lzfBody(length, size)
}

// lzfHead reads a compressed string's length, and the size that it expands to.
func (in *input) lzfHead() (length, size uint64, err error) {
	if length, err = in.count(); err == nil {
		size, err = in.count()
	}
	return length, size, err
}

const lzfDamaged = "a compressed string that does not decompress"

func (in *input) lzfBody(length, size uint64) ([]byte, error) {
	src, err := in.take(length)
	if err != nil {
		return nil, err
	}
	if size > lzfRatioMax*length {
		return nil, in.corrupt("%d compressed bytes cannot become %d", length, size)
	}
	if err := in.room.claim(int(size)); err != nil {
		return nil, err
	}
	dst := in.carve(int(size))
	if !decompress(dst, src) {
		return nil, in.corrupt(lzfDamaged)
	}
	return dst, nil
}

// text reads a string in any form.
func (in *input) text() ([]byte, error) {
	if at := in.pos; at < in.end && in.buf[at]>>6 == form6bit { // Fast path for a short string that is fully buffered.
		if end := at + 1 + int(in.buf[at]); end <= in.end {
			in.pos = end
			return in.buf[at+1 : end : end], nil
		}
	}
	n, coded, err := in.length()
	switch {
	case err != nil:
		return nil, err
	case !coded:
		return in.take(n)
	case n == codeLZF:
		return in.lzf()
	}
	num, err := in.number(n)
	if err != nil {
		return nil, err
	}
	return strconv.AppendInt(in.carve(packed.Digits(num))[:0], num, 10), nil
}
