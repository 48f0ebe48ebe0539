package snapshot

import (
	"slices"
	"sync"
	"sync/atomic"

	"valkey/store"
)

// kept holds the original content of the large values that a snapshot has pinned, in pieces of keptBytes: the pieces
// that writes have changed, and all pieces of a value that was unpinned while it was being encoded. A write to a large
// value thus copies only the pieces that it touches. Writers add pieces under the engine lock, the spiller moves them
// to its file on disk, and both the encoder and the spiller read them.
type kept struct {
	mu struct {
		sync.Mutex
		// values maps each pinned value to the saved copies of its pieces, by piece number.
		values map[*store.Pinned]map[int]keptPiece
		// inMemory lists the pieces that are not spilled, oldest first. It may have stale entries for dropped values.
		inMemory []pieceID
		// free holds buffers of keptBytes for reuse.
		free [][]byte
	}
	// bytes is the total size of the pieces in memory.
	bytes    atomic.Int64
	readFile func(dst []byte, at int64)
}

type pieceID struct {
	of     *store.Pinned
	number int
}

// keptPiece is one piece: bytes if it is in memory, or else at offset at in the spill file.
type keptPiece struct {
	bytes []byte
	at    int64
}

func (id pieceID) inPlace() []byte {
	text := id.of.Bytes()
	return text[id.number*keptBytes : min((id.number+1)*keptBytes, len(text))]
}

// follow registers p, which must still be pinned, so that its pieces can be copied before writes change them.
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

// keep saves a copy of a piece of a large value that a write is about to change, and returns how many bytes that has
// added.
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

// recycle keeps a piece's buffer for reuse, if it has one.
func (k *kept) recycle(piece keptPiece) {
	k.bytes.Add(-int64(len(piece.bytes)))
	if piece.bytes != nil && len(k.mu.free) < freeBytesMax/keptBytes {
		k.mu.free = append(k.mu.free, piece.bytes[:0])
	}
}

// newest appends to dst the most recently copied piece that is still in memory, and returns its id. If there is none,
// dst is unchanged.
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

// lacking appends the current content of piece id of a large value to dst, unless k already holds a copy of that piece.
// wanted is false once the value has been dropped from k.
func (k *kept) lacking(dst []byte, id pieceID) (piece []byte, wanted bool) {
	k.mu.Lock()
	defer k.mu.Unlock()
	pieces, wanted := k.mu.values[id.of]
	if _, known := pieces[id.number]; known || !wanted {
		return dst, wanted
	}
	return append(dst, id.inPlace()...), true
}

// spilled records that piece id is now at offset at in the spill file, and frees its memory.
func (k *kept) spilled(id pieceID, at int64) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if pieces := k.mu.values[id.of]; pieces != nil {
		k.recycle(pieces[id.number])
		pieces[id.number] = keptPiece{at: at}
	}
}

// read appends n bytes of p, starting at from, as they were when p was pinned.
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

// drop frees the saved copies of p's pieces, once the snapshot no longer reads p.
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
