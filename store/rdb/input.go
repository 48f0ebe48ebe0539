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

// input is a stream that is read in blocks. Slices of a block are handed out, and stay as they are unless the
// caller releases them.
type input struct {
	r        io.Reader
	version  Version
	buf      []byte // the block; unread is buf[pos:end]
	pos, end int
	base     int64 // offset of the block in the stream

	checksum bool
	sum      uint64 // over everything before summed
	summed   int

	spare  []byte // for what does not lie in the stream as it is: digits, decompressed strings; free behind its length
	blocks blocks
	room   Room

	reusable [][]store.Element // empty, and nobody's
	gathered *gathering

	opaque func(store.ModuleID) bool // see ReadOptions
	parts  []byte                    // in which a library's value is gathered

	templates map[uint64][][]byte // the names of fields, by id: see template.go

	tape  []byte // while it is not nil, what is taken is copied to it
	taped int    // in buf, up to where that has happened

	// extra is the store.Form.Extra of the next value, or nil.
	extra []byte
}

// offset returns how many bytes have been taken.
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

// fill reads until n bytes are there. The block grows as they come: a length that lies costs no more than the bytes
// that follow it.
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

// short makes an error of a stream that ended or broke.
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

// turn begins a new block with what is unread.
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

// sumUp brings the checksum up to what was taken.
func (in *input) sumUp() uint64 {
	if in.checksum {
		in.sum = Checksum(in.sum, in.buf[in.summed:in.pos])
	}
	in.summed = in.pos
	return in.sum
}

// carve returns room for n bytes that nobody else has.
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

// length reads a length, or, if coded, the code of a string's form.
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

// count reads a length that must be one.
func (in *input) count() (uint64, error) {
	n, coded, err := in.length()
	if err == nil && coded {
		err = in.corrupt("a string's code in place of a length")
	}
	return n, err
}

// counts skips lengths.
func (in *input) counts(n int) (err error) {
	for ; n > 0 && err == nil; n-- {
		_, err = in.count()
	}
	return err
}

// number reads the number that a code announces.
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
	length, err := in.count()
	if err != nil {
		return nil, err
	}
	size, err := in.count()
	if err != nil {
		return nil, err
	}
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
		return nil, in.corrupt("a compressed string that does not decompress")
	}
	return dst, nil
}

// text reads a string in any form.
func (in *input) text() ([]byte, error) {
	if at := in.pos; at < in.end && in.buf[at]>>6 == form6bit { // short, and usually all there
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
