package text

import (
	"encoding/binary"
	"iter"
	"unsafe"

	"valkey/store/mem"
)

// record is the header of a document's entry in the forward index. It is followed by a [use] for each distinct word in
// each field, sorted by posting list, and then by the word positions of each use as delta-encoded varints.
type record struct {
	// fields has a bit set for each field in which the document has a value.
	fields        uint64
	uses          uint32
	positionBytes uint32
	occurrences   uint32
	// length is the number of words in the document, each multiplied by the weight of its field.
	length uint32
}

// use is an entry in a document's forward index record. It stands for one word in one field, by naming the posting list
// that contains the document.
type use struct {
	posting ref
	// end is the offset, in the document's encoded word positions, at which this word's positions end. They begin at the
	// end of the previous use. An index without positions counts one byte per occurrence, so that end still gives the
	// frequency.
	end uint32
}

// token is one occurrence of a word: its posting in the high 32 bits, and its position in the field in the low 32 bits.
type token uint64

func newToken(posting ref, position uint32) token { return token(posting)<<32 | token(position) }

const (
	recordBytes = int(unsafe.Sizeof(record{}))
	useBytes    = int(unsafe.Sizeof(use{}))
)

// recordWriter encodes records, and reuses its buffers from one record to the next.
type recordWriter struct {
	uses      []use
	positions []byte
}

// write allocates and fills the record for the sorted tokens of a document. The caller has set head.fields and
// head.length.
func (w *recordWriter) write(a *mem.Arena, head record, tokens []token, withPositions bool) ref {
	w.uses, w.positions = w.uses[:0], w.positions[:0]
	var previous token
	for i, t := range tokens {
		if posting := ref(t >> 32); posting != ref(previous>>32) {
			w.uses = append(w.uses, use{posting: posting})
			previous = newToken(posting, 0)
		}
		end := i + 1
		if withPositions {
			w.positions = binary.AppendUvarint(w.positions, uint64(t-previous))
			end = len(w.positions)
		}
		w.uses[len(w.uses)-1].end, previous = uint32(end), t
	}
	head.uses = uint32(len(w.uses))
	head.positionBytes = uint32(len(w.positions))
	head.occurrences = uint32(len(tokens))
	r := ref(a.Alloc(head.bytes()))
	*at[record](a, r) = head
	uses, positions := body(a, r)
	copy(uses, w.uses)
	copy(positions, w.positions)
	return r
}

func (r *record) bytes() int { return recordBytes + int(r.uses)*useBytes + int(r.positionBytes) }

// body returns the uses and the position bytes that follow the header of record r.
func body(a *mem.Arena, r ref) (uses []use, positions []byte) {
	head := at[record](a, r)
	all := a.Bytes(mem.Ref(r), head.bytes())
	return unsafe.Slice(at[use](a, r+ref(recordBytes/8)), head.uses), all[len(all)-int(head.positionBytes):]
}

// findUse returns the index in uses of the entry for the given posting list, or -1.
func findUse(uses []use, posting ref) int {
	low, high := 0, len(uses)
	for low < high {
		if middle := (low + high) / 2; uses[middle].posting < posting {
			low = middle + 1
		} else {
			high = middle
		}
	}
	if low == len(uses) || uses[low].posting != posting {
		return -1
	}
	return low
}

// boundsOf returns the range of the record's position bytes that belongs to uses[i].
func boundsOf(uses []use, i int) (start, end uint32) {
	if i > 0 {
		start = uses[i-1].end
	}
	return start, uses[i].end
}

// positionsOf yields, in order, the positions in the document's field of the word that uses[i] stands for.
func positionsOf(uses []use, positions []byte, i int) iter.Seq[uint64] {
	return func(yield func(uint64) bool) {
		start, end := boundsOf(uses, i)
		for p, varints := uint64(0), positions[start:end]; len(varints) > 0; {
			step, size := binary.Uvarint(varints)
			p, varints = p+step, varints[size:]
			if !yield(p) {
				return
			}
		}
	}
}

// frequencyOf returns how often the word that uses[i] stands for occurs in that field of the document.
func frequencyOf(uses []use, positions []byte, i int) int {
	start, end := boundsOf(uses, i)
	n := int(end - start)
	if n > 1 && len(positions) > 0 {
		for _, c := range positions[start:end] {
			n -= int(c >> 7) // A continuation byte does not end a varint.
		}
	}
	return n
}
