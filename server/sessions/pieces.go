package sessions

import (
	"slices"
	"strconv"
)

// A long message of receipts travels in pieces. A replica's input then stays small, and the replica can ask for the
// room once, before it takes any.

// pieceBytes is above what repl.Aside would copy.
const pieceBytes = 2 << 20

// inPieces returns the parts of the messages that carry a receipts.Message.
func inPieces(message []byte) [][][]byte {
	all := [][][]byte{{asideLong, strconv.AppendInt(nil, int64(len(message)), 10)}}
	for piece := range slices.Chunk(message, pieceBytes) {
		all = append(all, [][]byte{asidePiece, piece})
	}
	return all
}

// beginLong makes room for a message. A replica without room gives its table up rather than risk its process.
func (c *Coverage) beginLong(length []byte) {
	c.long = nil
	n, err := strconv.ParseUint(string(length), 10, 31)
	if err == nil && !c.Engine.Memory.CanAllocate(int(n)) {
		err = errNoRoom
	}
	if err != nil {
		c.reset()
		c.followApply(err)
		return
	}
	c.long = make([]byte, 0, n)
}

func (c *Coverage) takePiece(piece []byte) {
	if c.long == nil {
		return
	}
	isLast := len(piece) >= cap(c.long)-len(c.long)
	c.long = append(c.long, piece...)
	if isLast {
		c.followApply(c.table.Adopt(c.long, int64(c.Engine.Now())))
		c.long = nil
	}
}
