package keep

import "encoding/binary"

// Flags describe a session at a checkpoint.
type Flags byte

// The flags.
const (
	Idle     Flags = 1 << iota // Every request that was taken is answered, and the last state is all there is to lose.
	Moved                      // The server has handed the session over, and takes nothing more.
	LoggedIn                   // The client may send large requests.
	Caches                     // The client relies on invalidations, so it must not stay without a server for long.
	Listens                    // The session would be idle but for its subscriptions.
	Covered                    // The checkpoint has an Anchor.
	Waits                      // The last request that was taken is blocked, and KindWaiting has brought it.
)

// Has reports whether any of some flags is set.
func (f Flags) Has(some Flags) bool { return f&some != 0 }

// Checkpoint follows each batch of a session.
type Checkpoint struct {
	Taken uint64 // The server has taken so many bytes since the handshake. They end with a whole request.
	Flags Flags
	Anchor
}

// Anchor is what a checkpoint adds if the session can continue from there without its server. The requests that were
// taken are answered and committed, and every later effect has a receipt.
type Anchor struct {
	Point    Point  // The data includes this point, and no effect of a later request.
	Receipts uint64 // The session has had so many receipts.
	Output   uint64 // Its output, as the server counts it, ends here.
	Ahead    uint64 // So many bytes of output precede the frame, but belong to later requests.
	Replay   uint64 // So many bytes at the end of what was taken are a transaction's, and complete the state.
	WaitMs   uint64 // The next command, or the blocked one, may wait so much longer. With 0 the command decides.
}

// Point is a committed offset in the stream of one primary's tenure.
type Point struct {
	Tenure uint64 `json:"tenure"`
	Offset uint64 `json:"offset"`
}

const (
	checkpointBytes = 8 + 1
	anchorNumbers   = 7
	anchorBytesMax  = anchorNumbers * binary.MaxVarintLen64
)

// numbers lists the anchor's fields in the order of the frame.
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

// parseCheckpoint reads the body of a frame, which has checkpointBytes at least.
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
