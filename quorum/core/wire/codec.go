// Package wire defines what a member stores ([State], [Batch]) and what members send each other ([Message]).
//
// All of these formats have been released. A change needs a new [BatchVersion] or [Version], and the golden tests fail
// without one. Each format is defined by one function over a [Codec], which serves for both encoding and decoding.
package wire

import (
	"encoding/binary"
	"errors"
	"fmt"

	"google.golang.org/protobuf/proto"
)

// Limits that a reader enforces.
const (
	// NameMax is the longest myid or address.
	NameMax = 300
	// MembersMax is the most members that a group may have.
	MembersMax = 64
	// HistoryMax bounds the lists of earlier groups and of removed members.
	HistoryMax = 64
	// EntryMax is the largest entry that is accepted.
	EntryMax = 1 << 20
	// AppendMax is how many bytes of entries go into one message to a follower, which carries at least one entry.
	AppendMax = 256 << 10
	// MessageMax is the largest message that is not a snapshot.
	MessageMax = AppendMax + EntryMax + 64<<10
	// ClaimsMax is the longest [Announcement.Claims].
	ClaimsMax = 256 << 10
)

// ErrMalformed says that bytes from a disk or a peer are truncated or invalid.
var ErrMalformed = errors.New("record is cut short or malformed")

// GroupID names a group. Its founder draws it at random; 0 is no group.
type GroupID uint64

// String returns the form that operators see and hellos carry: 16 hexadecimal digits, or "" for no group.
func (g GroupID) String() string {
	if g == 0 {
		return ""
	}
	return fmt.Sprintf("%016x", uint64(g))
}

// Identity turns a random number into an identity, a Raft node id. Identities lie in the middle of the uint64 range,
// because raft reserves its ends.
func Identity(random uint64) uint64 { return random>>1 | 1<<62 }

// IsIdentity reports whether a number can be the result of [Identity].
func IsIdentity(id uint64) bool { return id>>62 == 1 }

// Codec encodes or decodes a record, field by field. Each method takes a pointer to a field: a writer appends the field
// to Buf and never changes it, and a reader (Reading is set) fills it from Buf. After its first error a reader reads
// nothing more, so the caller checks Err once.
type Codec struct {
	// Buf holds a writer's output so far, or a reader's remaining input.
	Buf     []byte
	Reading bool
	Err     error
}

// Reader returns a Codec that reads b.
func Reader(b []byte) *Codec { return &Codec{Buf: b, Reading: true} }

// Require makes a reader fail with ErrMalformed unless valid is true. It does nothing on a writer.
func (c *Codec) Require(valid bool) {
	if c.Reading && !valid {
		c.Buf, c.Err = nil, ErrMalformed
	}
}

// take consumes n bytes.
func (c *Codec) take(n uint64) (b []byte, ok bool) {
	c.Require(n <= uint64(len(c.Buf)))
	if c.Err != nil {
		return nil, false
	}
	b, c.Buf = c.Buf[:n:n], c.Buf[n:]
	return b, true
}

// Byte writes or reads one byte.
func (c *Codec) Byte(v *byte) {
	if !c.Reading {
		c.Buf = append(c.Buf, *v)
	} else if b, ok := c.take(1); ok {
		*v = b[0]
	}
}

// Bool writes or reads a bool as one byte.
func (c *Codec) Bool(v *bool) {
	var b byte
	if *v {
		b = 1
	}
	c.Byte(&b)
	if c.Reading {
		*v = b != 0
	}
}

// Uint writes or reads a number as a varint.
func (c *Codec) Uint(v *uint64) {
	if !c.Reading {
		c.Buf = binary.AppendUvarint(c.Buf, *v)
		return
	}
	value, size := binary.Uvarint(c.Buf)
	c.Require(size > 0)
	if c.Err == nil {
		*v, c.Buf = value, c.Buf[size:]
	}
}

// Fixed writes or reads a number as eight little-endian bytes.
func (c *Codec) Fixed(v *uint64) {
	if !c.Reading {
		c.Buf = binary.LittleEndian.AppendUint64(c.Buf, *v)
	} else if b, ok := c.take(8); ok {
		*v = binary.LittleEndian.Uint64(b)
	}
}

// Group writes or reads a group's id.
func (c *Codec) Group(v *GroupID) { c.Fixed((*uint64)(v)) }

// Rest writes or reads the bytes up to the end of the record. A reader sets *v to a slice of its input, not a copy.
func (c *Codec) Rest(v *[]byte) {
	if c.Reading {
		*v, c.Buf = c.Buf, nil
	} else {
		c.Buf = append(c.Buf, *v...)
	}
}

// bytes writes b with a length prefix. A reader ignores b, and returns the length-prefixed bytes that it reads.
func (c *Codec) bytes(b []byte) []byte {
	size := uint64(len(b))
	c.Uint(&size)
	if c.Reading {
		b, _ = c.take(size)
	} else {
		c.Rest(&b)
	}
	return b
}

// text writes or reads a length-prefixed string of at most limit bytes.
func (c *Codec) text(v *string, limit int) {
	b := c.bytes([]byte(*v))
	if c.Reading {
		*v = string(b)
		c.Require(len(b) <= limit)
	}
}

// Name writes or reads a myid or an address.
func (c *Codec) Name(v *string) { c.text(v, NameMax) }

// proto writes or reads a length-prefixed protobuf message.
func (c *Codec) proto(m proto.Message) {
	if c.Reading {
		c.Require(proto.Unmarshal(c.bytes(nil), m) == nil)
		return
	}
	b, err := proto.Marshal(m)
	c.bytes(b)
	c.Err = errors.Join(c.Err, err)
}

// List writes or reads a count and that many elements. A reader refuses more than limit, and allocates only for
// elements that are really there.
func List[T any](c *Codec, list *[]T, limit uint64, element func(*T)) {
	count := uint64(len(*list))
	c.Uint(&count)
	c.Require(count <= limit)
	for i := uint64(0); i < count && c.Err == nil; i++ {
		if c.Reading {
			*list = append(*list, *new(T))
		}
		element(&(*list)[i])
	}
}

// Ensure returns *p, and first allocates it if it is nil, as it is for a reader.
func Ensure[T any](p **T) *T {
	if *p == nil {
		*p = new(T)
	}
	return *p
}
