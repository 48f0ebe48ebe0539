package text

import (
	"encoding/binary"
	"unsafe"

	"valkey/store/mem"
)

// record is the head of what a document has put into the index. Its uses follow, sorted by posting, and then the
// positions of each use as varints of their differences.
type record struct {
	fields        uint64 // a bit for each field that has a value
	uses          uint32
	positionBytes uint32
	occurrences   uint32
}

// use is a posting that has the document.
type use struct {
	posting ref
	end     uint32 // of its positions; they begin at the end of the use before
}

// token is an occurrence of a word: its posting, then its position in the field.
type token uint64

func newToken(posting ref, position uint32) token { return token(posting)<<32 | token(position) }

const (
	recordBytes = int(unsafe.Sizeof(record{}))
	useBytes    = int(unsafe.Sizeof(use{}))
)

// recordWriter makes records, and keeps its buffers between them.
type recordWriter struct {
	uses      []use
	positions []byte
}

// write stores the record of sorted tokens.
func (w *recordWriter) write(a *mem.Arena, fields uint64, tokens []token, withPositions bool) ref {
	w.uses, w.positions = w.uses[:0], w.positions[:0]
	var previous token
	for _, t := range tokens {
		if posting := ref(t >> 32); posting != ref(previous>>32) {
			w.uses = append(w.uses, use{posting: posting})
			previous = newToken(posting, 0)
		}
		if withPositions {
			w.positions = binary.AppendUvarint(w.positions, uint64(t-previous))
		}
		w.uses[len(w.uses)-1].end, previous = uint32(len(w.positions)), t
	}
	head := record{fields, uint32(len(w.uses)), uint32(len(w.positions)), uint32(len(tokens))}
	r := ref(a.Alloc(head.bytes()))
	*at[record](a, r) = head
	uses, positions := body(a, r)
	copy(uses, w.uses)
	copy(positions, w.positions)
	return r
}

func (r *record) bytes() int { return recordBytes + int(r.uses)*useBytes + int(r.positionBytes) }

// body returns what follows the head of a record.
func body(a *mem.Arena, r ref) (uses []use, positions []byte) {
	head := at[record](a, r)
	all := a.Bytes(mem.Ref(r), head.bytes())
	return unsafe.Slice(at[use](a, r+ref(recordBytes/8)), head.uses), all[len(all)-int(head.positionBytes):]
}
