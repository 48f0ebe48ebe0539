package keep

import "encoding/binary"

// Flags describe a session at a progress report.
type Flags byte

// The flags of a progress report.
const (
	// Idle means that every consumed request is answered, so the last KindState frame is enough to rebuild the session.
	Idle Flags = 1 << iota
	// Moved means that the server has handed the session over, and consumes no more requests.
	Moved
	// LoggedIn means that the client is authenticated, and so may send large requests.
	LoggedIn
	// Caches means that the client relies on invalidation messages, so it must not stay without a server for long.
	Caches
	// Listens means that every consumed request is answered, as for Idle, but the session has subscriptions.
	Listens
	// CrashProtected means that the progress report includes a [RecoveryPoint], so the session can recover from it after a
	// crash.
	CrashProtected
	// Waits means that the last consumed request is blocked, and that a KindWaiting frame has carried a copy of it.
	Waits
)

// Has reports whether any of the flags in some is set.
func (f Flags) Has(some Flags) bool { return f&some != 0 }

// Progress is the report that the server sends after each batch of a session's requests.
type Progress struct {
	// Taken is the number of request bytes that the server has consumed since the handshake. It always falls on a request
	// boundary.
	Taken uint64
	Flags Flags
	RecoveryPoint
}

// RecoveryPoint is the extra part of a progress report from which the session can recover if its server crashes. All
// consumed requests are answered and committed. For every later write, the replicas get a receipt: a record that its
// request has run.
type RecoveryPoint struct {
	// Point is a committed replication position. The writes of all requests that follow the progress report come after it.
	Point Point
	// Receipts counts the receipts (records of which requests have run) that the server has made for the session so far.
	Receipts uint64
	// Output is the offset in the session's output, as the server counts it, at which the consumed requests' replies end.
	Output uint64
	// Ahead is the number of output bytes that were sent before this frame, but belong to later requests.
	Ahead uint64
	// Replay is how many of the last consumed request bytes (Progress.Taken) belong to an open transaction. To rebuild the
	// session, they must be sent again after the requests that restore its state.
	Replay uint64
	// WaitMs is what remains of the timeout of the session's blocked command, or of one that moved here with the session
	// and has yet to block again. With 0, the command's own timeout applies.
	WaitMs uint64
}

// Point is a committed replication offset, qualified by the primary term that it belongs to. Its JSON names are
// released.
type Point struct {
	PrimaryTerm uint64 `json:"tenure"`
	Offset      uint64 `json:"offset"`
}

const (
	progressBytes         = 8 + 1
	recoveryPointNumbers  = 7
	recoveryPointBytesMax = recoveryPointNumbers * binary.MaxVarintLen64
)

// numbers returns pointers to a's fields, in the order in which a KindProgress frame encodes them.
func (a *RecoveryPoint) numbers() [recoveryPointNumbers]*uint64 {
	return [...]*uint64{&a.Point.PrimaryTerm, &a.Point.Offset, &a.Receipts, &a.Output, &a.Ahead, &a.Replay, &a.WaitMs}
}

// Append appends the progress report as a frame.
func (c Progress) Append(b []byte) []byte {
	b = AppendHeader(b, KindProgress, progressBytes)
	body := len(b)
	b = append(binary.BigEndian.AppendUint64(b, c.Taken), byte(c.Flags))
	if c.Flags.Has(CrashProtected) {
		for _, n := range c.numbers() {
			b = binary.AppendUvarint(b, *n)
		}
		binary.BigEndian.PutUint64(b[body-8:], uint64(len(b)-body))
	}
	return b
}

// parseProgress parses the body of a KindProgress frame. b must have at least progressBytes.
func parseProgress(b []byte) (c Progress, ok bool) {
	c.Taken, c.Flags = binary.BigEndian.Uint64(b), Flags(b[progressBytes-1])
	b = b[progressBytes:]
	if c.Flags.Has(CrashProtected) {
		for _, n := range c.numbers() {
			var width int
			if *n, width = binary.Uvarint(b); width <= 0 {
				return c, false
			}
			b = b[width:]
		}
	}
	return c, len(b) == 0 && c.Replay <= c.Taken
}
