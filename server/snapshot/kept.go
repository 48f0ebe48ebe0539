package snapshot

import (
	"slices"
	"sync"
	"sync/atomic"

	"valkey/store"
)

// kept has pieces of pinned values as they were, each of keptBytes: those that writes have changed, and all of a value
// that was unpinned while it was being encoded. A write to a large value thus costs the pieces that it touches, not the
// value. The walk's side keeps, the spiller moves pieces to its file, and both goroutines of the job read.
type kept struct {
	mu struct {
		sync.Mutex
		values   map[*store.Pinned]map[int]keptPiece // pieces by their numbers
		inMemory []pieceID                           // may name pieces of values that were dropped since
		free     [][]byte                            // of keptBytes each
	}
	bytes    atomic.Int64 // of the pieces in memory
	readFile func(dst []byte, at int64)
}

type pieceID struct {
	of     *store.Pinned
	number int
}

// keptPiece is in memory, or else at a place of the spill file.
type keptPiece struct {
	bytes []byte
	at    int64
}

func (id pieceID) inPlace() []byte {
	text := id.of.Bytes()
	return text[id.number*keptBytes : min((id.number+1)*keptBytes, len(text))]
}

// follow begins to keep pieces of a value, which has to be pinned still.
func (k *kept) follow(p *store.Pinned) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.mu.values == nil {
		k.mu.values = make(map[*store.Pinned]map[int]keptPiece)
	}
	if k.mu.values[p] == nil {
		k.mu.values[p] = make(map[int]keptPiece)
	}
}

// keep copies a piece that a write is about to change, and returns how many bytes that has added.
func (k *kept) keep(id pieceID) (added int) {
	k.mu.Lock()
	defer k.mu.Unlock()
	pieces := k.mu.values[id.of]
	if _, known := pieces[id.number]; known {
		return 0
	}
	var old []byte
	if last := len(k.mu.free) - 1; last >= 0 {
		old, k.mu.free = k.mu.free[last], k.mu.free[:last]
	} else {
		old = make([]byte, 0, keptBytes)
	}
	old = append(old, id.inPlace()...)
	pieces[id.number] = keptPiece{bytes: old}
	k.mu.inMemory = append(k.mu.inMemory, id)
	k.bytes.Add(int64(len(old)))
	return len(old)
}

// recycle takes back the memory of a piece, if it has any.
func (k *kept) recycle(piece keptPiece) {
	k.bytes.Add(-int64(len(piece.bytes)))
	if piece.bytes != nil && len(k.mu.free) < freeBytesMax/keptBytes {
		k.mu.free = append(k.mu.free, piece.bytes[:0])
	}
}

// newest appends the last piece that is in memory, if there is one.
func (k *kept) newest(dst []byte) (pieceID, []byte) {
	k.mu.Lock()
	defer k.mu.Unlock()
	for last, id := range slices.Backward(k.mu.inMemory) {
		if b := k.mu.values[id.of][id.number].bytes; b != nil {
			return id, append(dst, b...)
		}
		k.mu.inMemory = k.mu.inMemory[:last]
	}
	return pieceID{}, dst
}

// lacking appends a piece unless it is kept already. wanted is false once the value has been dropped.
func (k *kept) lacking(dst []byte, id pieceID) (piece []byte, wanted bool) {
	k.mu.Lock()
	defer k.mu.Unlock()
	pieces, wanted := k.mu.values[id.of]
	if _, known := pieces[id.number]; known || !wanted {
		return dst, wanted
	}
	return append(dst, id.inPlace()...), true
}

// spilled notes where a piece lies in the file.
func (k *kept) spilled(id pieceID, at int64) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if pieces := k.mu.values[id.of]; pieces != nil {
		k.recycle(pieces[id.number])
		pieces[id.number] = keptPiece{at: at}
	}
}

// read appends n bytes of a pinned value, as they were when it was pinned.
func (k *kept) read(dst []byte, p *store.Pinned, from, n int) []byte {
	dst = slices.Grow(dst, n)
	for end := from + n; from < end; {
		number, within := from/keptBytes, from%keptBytes
		to := dst[len(dst) : len(dst)+min(keptBytes-within, end-from)]
		k.mu.Lock()
		piece, known := k.mu.values[p][number]
		if !known {
			copy(to, p.Bytes()[from:])
		} else if piece.bytes != nil {
			copy(to, piece.bytes[within:])
		}
		k.mu.Unlock()
		if known && piece.bytes == nil {
			k.readFile(to, piece.at+int64(within))
		}
		dst, from = dst[:len(dst)+len(to)], from+len(to)
	}
	return dst
}

// drop forgets a value that nobody reads any more.
func (k *kept) drop(p *store.Pinned) {
	k.mu.Lock()
	defer k.mu.Unlock()
	for _, piece := range k.mu.values[p] {
		k.recycle(piece)
	}
	delete(k.mu.values, p)
	if k.bytes.Load() == 0 {
		k.mu.inMemory = nil
	}
}
