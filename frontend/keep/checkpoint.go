package keep

import "encoding/binary"

// Flags describe a session at a checkpoint.
type Flags byte

// The flags of a checkpoint.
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
	// Covered means that the checkpoint includes an [Anchor], so the session can recover from it after a crash.
	Covered
	// Waits means that the last consumed request is blocked, and that a KindWaiting frame has carried a copy of it.
	Waits
)

// Has reports whether any of the flags in some is set.
func (f Flags) Has(some Flags) bool { return f&some != 0 }

// Checkpoint is the progress report that the server sends after each batch of a session's requests.
type Checkpoint struct {
	// Taken is the number of request bytes that the server has consumed since the handshake. It always falls on a request
	// boundary.
	Taken uint64
	Flags Flags
	Anchor
}

// Anchor is the extra part of a checkpoint from which the session can recover if its server crashes. All consumed
// requests are answered and committed. For every later write, the replicas get a receipt: a record that its request has
// run.
type Anchor struct {
	// Point is a committed replication position. The writes of all requests that follow the checkpoint come after it.
	Point Point
	// Receipts counts the receipts (records of which requests have run) that the server has made for the session so far.
	Receipts uint64
	// Output is the offset in the session's output, as the server counts it, at which the consumed requests' replies end.
	Output uint64
	// Ahead is the number of output bytes that were sent before this frame, but belong to later requests.
	Ahead uint64
	// Replay is how many of the last consumed request bytes (Checkpoint.Taken) belong to an open transaction. To rebuild
	// the session, they must be sent again after the requests that restore its state.
	Replay uint64
	// WaitMs is what remains of the timeout of the session's blocked command, or of one that moved here with the session
	// and has yet to block again. With 0, the command's own timeout applies.
	WaitMs uint64
}

// Point is a committed replication offset, qualified by the tenure (one primary's period in that role) it belongs to.
type Point struct {
	Tenure uint64 `json:"tenure"`
	Offset uint64 `json:"offset"`
}

const (
	checkpointBytes = 8 + 1
	anchorNumbers   = 7
	anchorBytesMax  = anchorNumbers * binary.MaxVarintLen64
)

// numbers returns pointers to a's fields, in the order in which a checkpoint frame encodes them.
func (a *Anchor) numbers() [anchorNumbers]*uint64 {
	return [...]*uint64{&a.Point.Tenure, &a.Point.Offset, &a.Receipts, &a.Output, &a.Ahead, &a.Replay, &a.WaitMs}
}

// Append appends the checkpoint as a frame.
func (c Checkpoint) Append(b []byte) []byte {
	b = AppendHeader(b, KindCheckpoint, checkpointBytes)
	body := len(b)
	b = append(binary.BigEndian.AppendUint64(b, c.Taken), byte(c.Flags))
	if c.Flags.Has(Covered) {
		for _, n := range c.numbers() {
			b = binary.AppendUvarint(b, *n)
		}
		binary.BigEndian.PutUint64(b[body-8:], uint64(len(b)-body))
	}
	return b
}

// parseCheckpoint parses the body of a checkpoint frame. b must have at least checkpointBytes.
func parseCheckpoint(b []byte) (c Checkpoint, ok bool) {
	c.Taken, c.Flags = binary.BigEndian.Uint64(b), Flags(b[checkpointBytes-1])
	b = b[checkpointBytes:]
	if c.Flags.Has(Covered) {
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
