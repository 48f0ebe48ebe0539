package mux

import (
	"encoding/binary"
	"net/netip"
)

// Kind is the first byte of a frame.
type Kind byte

// The kinds of frames. Only a front port sends KindOpen, KindEnd, KindConfirm and KindNote, and only a server KindAbort
// and KindRefuse.
const (
	KindOpen   Kind = 'O' // A stream begins. The bytes are the address of its client.
	KindData   Kind = 'D' // These are the next bytes of the stream.
	KindCredit Kind = 'C' // The other end may send so many more bytes.
	KindEnd    Kind = 'E' // The client sends no more, and may await replies. The value is an Ending.
	KindClose  Kind = 'X' // The sender has forgotten the stream.
	KindAbort  Kind = 'A' // This is KindClose by a server that has dropped the client, which gets no more of its replies.
	KindRefuse Kind = 'R' // The link takes no new stream any more, and has not taken this one.

	KindConfirm Kind = 'K' // The value says how far the front port has come with the stream, in the terms of its session.
	KindNote    Kind = 'N' // The bytes are for the server itself, and the stream is 0.
)

// Ending says how a client's input has ended.
type Ending uint32

// The endings.
const (
	Complete Ending = iota // The end has come with the last request.
	GivenUp                // It has come after a silence, so the client may be repeating its requests elsewhere.
)

const (
	headerBytes = 1 + 4 + 4
	originBytes = 16 + 2 // An IPv4 address is mapped.

	// NoteBytes is the length of a note.
	NoteBytes = 16
)

// Frame is a frame, or a part of one of KindData.
type Frame struct {
	Kind   Kind
	Stream uint32
	Value  uint32
	Bytes  []byte // They are valid until the next call of Decoder.Next.
}

// Origin returns the address in a frame of KindOpen.
func (f *Frame) Origin() netip.AddrPort {
	return netip.AddrPortFrom(netip.AddrFrom16([16]byte(f.Bytes)).Unmap(), binary.BigEndian.Uint16(f.Bytes[16:]))
}

func appendHeader(b []byte, kind Kind, stream, value uint32) []byte {
	b = binary.BigEndian.AppendUint32(append(b, byte(kind)), stream)
	return binary.BigEndian.AppendUint32(b, value)
}

func appendOpen(b []byte, stream uint32, origin netip.AddrPort) []byte {
	ip := origin.Addr().As16()
	b = append(appendHeader(b, KindOpen, stream, originBytes), ip[:]...)
	return binary.BigEndian.AppendUint16(b, origin.Port())
}

// Decoder takes a link's input apart, in pieces of any size. It allocates nothing.
type Decoder struct {
	frame Frame
	head  [headerBytes + max(originBytes, NoteBytes)]byte
	have  int // So many bytes of head are filled.
	left  int // So many bytes of a frame of KindData have yet to come.
}

// Next returns the next frame of a piece, and what follows it. The frame is nil if the piece has ended before it.
func (d *Decoder) Next(piece []byte) (f *Frame, rest []byte, err error) {
	if d.left == 0 {
		var whole bool
		if piece, whole = d.collect(piece, headerBytes); !whole {
			return nil, nil, nil
		}
		d.frame = Frame{
			Kind: Kind(d.head[0]), Stream: binary.BigEndian.Uint32(d.head[1:]), Value: binary.BigEndian.Uint32(d.head[5:]),
		}
		if !d.frame.isValid() {
			return nil, nil, ErrFrame
		}
		if d.frame.Kind == KindOpen || d.frame.Kind == KindNote {
			end := headerBytes + int(d.frame.Value)
			if piece, whole = d.collect(piece, end); !whole {
				return nil, nil, nil
			}
			d.frame.Bytes = d.head[headerBytes:end]
		}
		d.have = 0
		if d.frame.Kind != KindData {
			return &d.frame, piece, nil
		}
		d.left = int(d.frame.Value)
	}
	if len(piece) == 0 {
		return nil, nil, nil
	}
	n := min(d.left, len(piece))
	d.left -= n
	d.frame.Bytes = piece[:n:n]
	return &d.frame, piece[n:], nil
}

// collect fills the first n bytes of the head.
func (d *Decoder) collect(piece []byte, n int) (rest []byte, whole bool) {
	if d.have >= n {
		return piece, true
	}
	copied := copy(d.head[d.have:n], piece)
	d.have += copied
	return piece[copied:], d.have == n
}

func (f *Frame) isValid() bool {
	switch f.Kind {
	case KindOpen:
		return f.Value == originBytes
	case KindNote:
		return f.Value == NoteBytes && f.Stream == 0
	case KindConfirm:
		return true
	case KindData, KindCredit:
		return f.Value > 0 && f.Value <= creditMax
	case KindEnd:
		return Ending(f.Value) <= GivenUp
	case KindClose, KindAbort, KindRefuse:
		return f.Value == 0
	}
	return false
}
