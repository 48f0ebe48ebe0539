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
	LinkOK  = "+OK " // see LinkAnswer
)

// Kind is the first byte of a frame.
type Kind byte

// The kinds of frames.
const (
	KindData          Kind = 'D' // bytes to forward to the client
	KindState         Kind = 'S' // the requests that rebuild the session on another server, or a Delta
	KindWaiting       Kind = 'W' // a blocked request that was consumed, and that the next server must run
	KindProgress      Kind = 'C' // a progress report; see Progress
	KindRaw           Kind = 'R' // The client has become a replica; all further output is unframed.
	KindRecoveryToken Kind = 'T' // the session's secret RecoveryToken, needed to recover it after a crash
	KindObstacle      Kind = 'O' // why the next progress reports have no recovery point, as text for the log
	KindLost          Kind = 'L' // The server abandons the session; only the next primary can tell which requests ran.
)

const headerBytes = 1 + 8

// AppendHeader appends the header of a frame whose body has n bytes.
func AppendHeader(b []byte, kind Kind, n int) []byte {
	return binary.BigEndian.AppendUint64(append(b, byte(kind)), uint64(n))
}

// AppendFrame appends a whole frame.
func AppendFrame(b []byte, kind Kind, body []byte) []byte {
	return append(AppendHeader(b, kind, len(body)), body...)
}
