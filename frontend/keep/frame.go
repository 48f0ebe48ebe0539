package keep

import "encoding/binary"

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
	KindTicket     Kind = 'T' // This is the Ticket of the anchors that follow.
	KindLost       Kind = 'L' // The server gives the session up. Only its successor knows what follows the anchor.
)

const headerBytes = 1 + 8

// AppendHeader appends what precedes n bytes of a frame.
func AppendHeader(b []byte, kind Kind, n int) []byte {
	return binary.BigEndian.AppendUint64(append(b, byte(kind)), uint64(n))
}

// AppendFrame appends a whole frame.
func AppendFrame(b []byte, kind Kind, body []byte) []byte {
	return append(AppendHeader(b, kind, len(body)), body...)
}
