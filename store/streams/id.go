package streams

import (
	"cmp"
	"encoding/binary"
	"math"
	"strconv"
)

// ID is the ID of an entry: a time in milliseconds and a sequence number.
type ID struct{ Ms, Seq uint64 }

// MaxID is above all others. The zero ID is below all, and no entry has it.
var MaxID = ID{math.MaxUint64, math.MaxUint64}

const idBytes = 16

// Compare returns -1, 0 or 1 if i is less than, equal to or greater than o.
func (i ID) Compare(o ID) int {
	if i.Ms != o.Ms {
		return cmp.Compare(i.Ms, o.Ms)
	}
	return cmp.Compare(i.Seq, o.Seq)
}

// Next returns the ID that follows; false if there is none.
func (i ID) Next() (ID, bool) {
	switch {
	case i.Seq < math.MaxUint64:
		i.Seq++
	case i.Ms < math.MaxUint64:
		i = ID{i.Ms + 1, 0}
	default:
		return ID{}, false
	}
	return i, true
}

// Prev returns the ID before; false if there is none.
func (i ID) Prev() (ID, bool) {
	switch {
	case i.Seq > 0:
		i.Seq--
	case i.Ms > 0:
		i = ID{i.Ms - 1, math.MaxUint64}
	default:
		return MaxID, false
	}
	return i, true
}

// Append appends the ID as clients write it.
func (i ID) Append(b []byte) []byte {
	b = strconv.AppendUint(b, i.Ms, 10)
	return strconv.AppendUint(append(b, '-'), i.Seq, 10)
}

// minus returns the difference i - base for each part, which is how nodes store IDs.
func (i ID) minus(base ID) (ms, seq int64) { return int64(i.Ms - base.Ms), int64(i.Seq - base.Seq) }

// plus is the reverse of minus.
func (i ID) plus(ms, seq int64) ID { return ID{i.Ms + uint64(ms), i.Seq + uint64(seq)} }

func (i ID) words() [2]uint64 { return [2]uint64{i.Ms, i.Seq} }

// appendBinary appends the ID as files store it: big-endian, so that the bytes sort like the IDs.
func (i ID) appendBinary(b []byte) []byte {
	return binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(b, i.Ms), i.Seq)
}

func readID(b []byte) ID { return ID{binary.BigEndian.Uint64(b), binary.BigEndian.Uint64(b[8:])} }
