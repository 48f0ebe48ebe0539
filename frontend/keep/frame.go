package keep

import (
	"encoding/binary"
	"errors"
)

// The words of the handshake.
const (
	Command = "KEEPSESSION"
	Version = "1"
	New     = "NEW"
	Resume  = "RESUME"
	Link    = "LINK"
	OK      = "+OK\r\n"
	LinkOK  = "+OK " // The number of loops and the end of the line follow.
)

// Kind is the first byte of a frame.
type Kind byte

// The kinds of frames.
const (
	KindData       Kind = 'D' // The client gets these bytes.
	KindState      Kind = 'S' // These requests rebuild the session on another server.
	KindWaiting    Kind = 'W' // The server has taken this request, but leaves it to the next.
	KindCheckpoint Kind = 'C' // This is a Checkpoint.
	KindRaw        Kind = 'R' // The client has become a replica, and gets all that follows without frames.
)

// Flags describe a session at a checkpoint.
type Flags byte

// The flags.
const (
	Idle     Flags = 1 << iota // Every request that was taken is answered, and the last state is all there is to lose.
	Moved                      // The server has handed the session over, and takes nothing more.
	LoggedIn                   // The client may send large requests.
	Caches                     // The client relies on invalidations, so it must not stay without a server for long.
	Listens                    // The session would be idle but for its subscriptions.
)

// Has reports whether any of some flags is set.
func (f Flags) Has(some Flags) bool { return f&some != 0 }

// Checkpoint follows each batch of a session.
type Checkpoint struct {
	Taken uint64 // The server has taken so many bytes since the handshake. They end with a whole request.
	Flags Flags
}

const (
	headerBytes     = 1 + 8
	checkpointBytes = 8 + 1
)

// AppendHeader appends what precedes n bytes of a frame.
func AppendHeader(b []byte, kind Kind, n int) []byte {
	return binary.BigEndian.AppendUint64(append(b, byte(kind)), uint64(n))
}

// AppendFrame appends a whole frame.
func AppendFrame(b []byte, kind Kind, body []byte) []byte {
	return append(AppendHeader(b, kind, len(body)), body...)
}

// Append appends the checkpoint as a frame.
func (c Checkpoint) Append(b []byte) []byte {
	return append(binary.BigEndian.AppendUint64(AppendHeader(b, KindCheckpoint, checkpointBytes), c.Taken), byte(c.Flags))
}

// ErrFrame says that a server's output is not made of frames.
var ErrFrame = errors.New("the server has sent a malformed frame")

// Decoder takes a server's output apart, in pieces of any size. Its exported fields are the last frames of their kinds.
type Decoder struct {
	Checkpoint Checkpoint // It loses Idle and Listens as soon as anything follows it.
	State      []byte
	Waiting    []byte
	Raw        bool

	head [headerBytes + checkpointBytes]byte // A checkpoint's body stays behind its header.
	have int                                 // So many bytes of head are filled.
	left uint64                              // So many bytes of the body have yet to come.
}

// Decode takes the next piece, and returns the client's bytes in it. They are gathered in the piece itself.
func (d *Decoder) Decode(piece []byte) (data []byte, err error) {
	data = piece[:0]
	for len(piece) > 0 && !d.Checkpoint.Flags.Has(Moved) {
		d.Checkpoint.Flags &^= Idle | Listens
		if d.Raw {
			return append(data, piece...), nil
		}
		if d.have < headerBytes {
			n := copy(d.head[d.have:headerBytes], piece)
			d.have, piece = d.have+n, piece[n:]
			if d.have < headerBytes {
				break
			}
			if !d.begin() {
				return data, ErrFrame
			}
		}
		n := min(d.left, uint64(len(piece)))
		data, piece = d.body(data, piece[:n]), piece[n:]
	}
	return data, nil
}

// begin reports whether the header is valid.
func (d *Decoder) begin() bool {
	d.left = binary.BigEndian.Uint64(d.head[1:])
	switch Kind(d.head[0]) {
	case KindData:
		return true
	case KindState:
		d.State = nil
		return d.left <= CarriedMax
	case KindWaiting:
		d.Waiting = nil
		return d.left <= CarriedMax
	case KindCheckpoint:
		return d.left == checkpointBytes
	case KindRaw:
		return d.left == 0
	}
	return false
}

func (d *Decoder) body(data, part []byte) []byte {
	d.left -= uint64(len(part))
	switch Kind(d.head[0]) {
	case KindData:
		if len(data) == 0 { // Most pieces have one such frame, which then stays where it is.
			data = part
		} else {
			data = append(data, part...)
		}
	case KindState:
		d.State = append(d.State, part...)
	case KindWaiting:
		d.Waiting = append(d.Waiting, part...)
	case KindRaw:
		d.Raw = true
	case KindCheckpoint:
		d.have += copy(d.head[d.have:], part)
		if d.left == 0 {
			d.Checkpoint = Checkpoint{binary.BigEndian.Uint64(d.head[headerBytes:]), Flags(d.head[len(d.head)-1])}
		}
	}
	if d.left == 0 {
		d.have = 0
	}
	return data
}
