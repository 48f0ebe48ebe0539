package mux

import (
	"encoding/binary"
	"net/netip"
)

// Kind is the first byte of a frame.
type Kind byte

// The kinds of frames. Only a front port sends KindOpen, KindEnd, KindConfirm, KindNote, KindPing, KindDrop,
// KindMigrate and KindShardPort, and only a server KindAbort, KindRefuse and KindPong.
const (
	KindOpen   Kind = 'O' // opens a stream; the body is its client's address
	KindData   Kind = 'D' // the next bytes of the stream
	KindCredit Kind = 'C' // lets the other end send Value more bytes
	KindEnd    Kind = 'E' // the client has stopped sending, but may await replies; Value is endValue
	KindClose  Kind = 'X' // the sender has closed and forgotten the stream
	KindAbort  Kind = 'A' // KindClose for a killed client, whose pending replies are to be discarded
	KindRefuse Kind = 'R' // rejects a KindOpen, because this connection accepts no more streams, or a migration

	KindConfirm Kind = 'K' // Value counts the session's recovery points that the front port has received
	KindNote    Kind = 'N' // the body is for the server itself; the stream ID is 0

	// These belong to no stream either, and release 0.6.0 knows none of them.

	KindPing Kind = 'P' // the body is a Ping
	KindPong Kind = 'G' // Value is for how many milliseconds the server has received nothing
	KindDrop Kind = 'Z' // the body is the name of a link that the front port has given up

	// Release 0.7.0 knows none of these.

	KindAck     Kind = 'V' // Value more bytes of data have arrived on the link; the stream ID is 0
	KindMigrate Kind = 'M' // opens a stream as the continuation of one on another link
	KindResume  Kind = 'U' // the body says from where a migrating stream is to be sent

	// Release 0.8.0 knows neither of these.

	KindChallenge Kind = 'Q' // the front port sends the server's Value back; the stream ID is 0
	KindShardPort Kind = 'S' // the body is one entry of ShardPorts; the stream ID is 0
)

// endValue is the Value of a KindEnd frame. Release 0.6.0 also sends 0, on which its servers run the requests that a
// pause holds. Later servers treat both values alike.
const endValue = 1

const (
	headerBytes = 1 + 4 + 4
	originBytes = 16 + 2 // an IPv6 or IPv4-mapped address, and a port

	// NoteBytes is the length of the body of a KindNote frame.
	NoteBytes = 16
)

// Frame is a decoded frame. A KindData frame may be delivered as several Frames, each with a part of the body.
type Frame struct {
	Kind   Kind
	Stream uint32
	Value  uint32
	// Bytes is the body. It is valid until the next call of Decoder.Next.
	Bytes []byte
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

// Decoder parses a multiplexed connection's input into frames, from pieces of any size. It allocates nothing.
type Decoder struct {
	frame Frame
	head  [headerBytes + max(originBytes, NoteBytes, pingBytes, migrateBytes, shardPortBytes)]byte
	// have is the number of bytes in head.
	have int
	// left is the number of body bytes of the current KindData frame still to come.
	left int
}

// Next returns the next frame in piece, and the rest of piece. The frame is nil if more input is needed.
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
		if d.frame.Kind.hasFixedBody() {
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

// collect copies from piece until head has n bytes. It returns the rest of piece, and whether head has them all.
func (d *Decoder) collect(piece []byte, n int) (rest []byte, whole bool) {
	if d.have >= n {
		return piece, true
	}
	copied := copy(d.head[d.have:n], piece)
	d.have += copied
	return piece[copied:], d.have == n
}

func (k Kind) hasFixedBody() bool {
	return k == KindOpen || k == KindNote || k == KindPing || k == KindDrop || k == KindMigrate || k == KindResume ||
		k == KindShardPort
}

func (f *Frame) isValid() bool {
	switch f.Kind {
	case KindOpen:
		return f.Value == originBytes
	case KindNote:
		return f.Value == NoteBytes && f.Stream == 0
	case KindPing:
		return f.Value == pingBytes && f.Stream == 0
	case KindDrop:
		return f.Value == nameBytes && f.Stream == 0
	case KindMigrate:
		return f.Value == migrateBytes
	case KindResume:
		return f.Value == resumeBytes
	case KindShardPort:
		return f.Value == shardPortBytes && f.Stream == 0
	case KindPong, KindAck, KindChallenge:
		return f.Stream == 0
	case KindConfirm:
		return true
	case KindData, KindCredit:
		return f.Value > 0 && f.Value <= creditMax
	case KindEnd:
		return f.Value <= endValue
	case KindClose, KindAbort, KindRefuse:
		return f.Value == 0
	}
	return false
}
