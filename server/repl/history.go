package repl

import (
	"crypto/rand"
	"encoding/hex"
	"slices"
	"strconv"
	"sync/atomic"

	"valkey/internal/invariant"
)

// NoID is the value of the second replication id when there is none.
const NoID = "0000000000000000000000000000000000000000"

// NewID returns a new replication id: 40 random hexadecimal digits.
func NewID() string {
	var id [20]byte
	rand.Read(id[:]) // never fails
	return hex.EncodeToString(id[:])
}

// AnyDB is the database number for a command that needs no SELECT. It equals the engine's AnyDB.
const AnyDB = -1

// History is a server's replication stream: its replication id, its offset, and the backlog, which holds the most
// recent bytes. An offset is the number of bytes before a position, and so counts from 0; a "wire offset", as in PSYNC,
// counts from 1. All methods need the engine lock.
type History struct {
	id, id2 string
	// second is the offset (counted from 1, as in PSYNC) up to which id2 is valid, or -1 if there is no id2.
	second int64
	fork   fork
	// changed is an offset after which the stream has only inert commands; see IsInert.
	changed int64
	// earlier has the older replication ids that the data includes; see Earlier.
	earlier []Span
	offset  int64
	// db is the database that the stream has selected, or AnyDB for none.
	db int
	// selects forces a SELECT before the next command that needs a database.
	selects bool
	// behind says that a command has run whose bytes are not in the stream yet; see SetBehind.
	behind bool
	// ahead is how many stream bytes before the current command are not appended yet; see SetAhead.
	ahead   int64
	breaks  uint64 // see Breaks
	source  Source
	missed  Missed
	record  record
	holder  Holder
	stamped stamped
	// unled is set on a strict primary that leads no in-sync set; see SetUnled.
	unled bool

	// withheld says that nothing may be sent to replicas for now; see Withhold.
	withheld atomic.Bool

	limit int64
	// kept is the offset from which the backlog retains the stream even beyond its limit; see Keep.
	kept int64
	// retention takes over the blocks that the backlog trims, or is nil; see Retain.
	retention *Retention
	// head and tail are the oldest and the newest block of the backlog, or nil if there is no backlog.
	head, tail *block
	// bytes is the number of stream bytes in the backlog.
	bytes  int64
	memory int
	// shared publishes tail to readers, which take no lock.
	shared  atomic.Pointer[block]
	readers []*Reader
	spares  []*block
	// sparesIdle is how many of the spare blocks have not been needed since the last call of Age.
	sparesIdle int
	grown      bool
}

// New returns an empty history with the replication id id. It has no backlog until Activate is called.
func New(id string, backlogBytes int64) *History {
	return &History{id: id, id2: NoID, second: -1, db: AnyDB, limit: backlogBytes}
}

// ID returns the current replication id.
func (h *History) ID() string { return h.id }

// Second returns the previous replication id, and the offset (counted from 1, as in PSYNC) up to which a replica may
// resume with it. They are NoID and -1 if there is none.
func (h *History) Second() (id string, offset int64) { return h.id2, h.second }

// Offset returns the replication offset: the total length of the stream so far.
func (h *History) Offset() int64 { return h.offset }

// DB is the database that the stream has selected, AnyDB if none.
func (h *History) DB() int { return h.db }

// Active reports whether there is a backlog. Without one, appended bytes are not stored, and no replica can read the
// stream.
func (h *History) Active() bool { return h.tail != nil }

// First returns the offset (counted from 1, as in PSYNC) of the oldest byte in the backlog, or 0 if there is no
// backlog.
func (h *History) First() int64 {
	if h.tail == nil {
		return 0
	}
	return h.offset - h.bytes + 1
}

// Len is how many bytes the backlog holds.
func (h *History) Len() int64 { return h.bytes }

// Memory returns the bytes that the backlog occupies, including the blocks that are kept only for slow readers.
func (h *History) Memory() int { return h.memory }

// SetLimit changes how many bytes the backlog keeps beyond what readers need.
func (h *History) SetLimit(bytes int64) {
	h.limit = bytes
	if h.tail != nil && len(h.tail.data) > h.blockBytes() {
		// Start a new block: the newest block is never trimmed, and its capacity may be many times the new limit.
		h.spares, h.sparesIdle = nil, 0
		h.extend()
	}
	h.trim()
}

// KeepNothing is the argument of Keep that cancels an earlier Keep.
const KeepNothing = 0

// Keep makes the backlog retain the stream from offset on, even beyond its limit, for a replica that may reconnect and
// need it.
func (h *History) Keep(offset int64) { h.kept = offset }

// Kept returns the last argument of Keep.
func (h *History) Kept() int64 { return h.kept }

// Activate creates an empty backlog at the current offset, unless there is a backlog already.
func (h *History) Activate() {
	if h.tail != nil {
		return
	}
	h.head = h.newBlock()
	h.setTail(h.head)
	h.bytes, h.memory = 0, h.head.memory()
}

// Stop drops the backlog. No reader may be left.
func (h *History) Stop() {
	invariant.Check(len(h.readers) == 0, "repl: the backlog is dropped under %d readers", len(h.readers))
	h.head = nil
	h.spares = nil
	h.sparesIdle = 0
	h.setTail(nil)
	h.bytes, h.memory = 0, 0
	h.db = AnyDB
	h.kept = KeepNothing
	h.endRetention()
}

// Renew switches to a new replication id and forgets all earlier ids, because the data no longer matches what they
// stood for.
func (h *History) Renew() {
	h.breaks++
	h.id = newIDOf(h.Generation())
	h.id2 = NoID
	h.second = -1
	h.earlier = nil
	h.fork, h.changed = fork{}, h.offset
	h.source, h.missed = Source{}, Missed{}
}

// Shift switches a promoted replica to a new replication id. The old id becomes the second, so that other replicas can
// resume with it up to the current offset.
func (h *History) Shift() {
	h.Follow(successorID(h.id))
	h.ForceSelect()
	if h.Halted() {
		h.id2, h.second = NoID, -1
	}
	h.missed, h.record.void = Missed{}, false
}

// Follow switches, at the current offset, to a new replication id that the primary has announced. The old id becomes
// the second.
func (h *History) Follow(id string) {
	if h.id2 != NoID {
		h.AddEarlier(Span{h.id2, h.second - 1})
	}
	h.id2, h.second = h.id, h.offset+1
	h.fork = fork{db: h.db, record: h.record}
	h.id, h.source = id, Source{Idle: h.StrictIdle()}
}

// Adopt replaces the history with the given replication id, offset and selected database. It is called after a full
// sync, or after a restart has loaded the server's data. The backlog starts empty; no reader may be left.
func (h *History) Adopt(id string, offset int64, db int) {
	h.Stop()
	h.breaks++
	h.id = id
	h.id2 = NoID
	h.second = -1
	h.earlier = nil
	h.offset = offset
	h.fork, h.changed = fork{}, offset
	h.db = db
	h.source = Source{}
	h.missed = Missed{}
	h.record = record{}
	h.stamped = stamped{}
	h.Activate()
}

// Restore continues from the replication id and offset that were saved with the loaded data. A replica adopts them, and
// asks its primary for what follows. A primary must not keep the id: replicas may have stream bytes that its disk lost,
// and different bytes would follow at the same offsets. So it takes a new id, with the old one as the second id, and
// moves whatever has been appended since startup to after offset. No reader may be left.
func (h *History) Restore(id string, offset int64, db int, replica bool) {
	if replica {
		h.Adopt(id, offset, db)
		return
	}
	invariant.Check(len(h.readers) == 0, "repl: the stream moves under %d readers", len(h.readers))
	h.endRetention()
	h.offset += offset
	for b := h.head; b != nil; b = b.next.Load() {
		b.start += offset
	}
	h.id = successorID(id)
	h.id2, h.second = id, offset+1
	h.fork, h.changed = fork{db: db}, h.offset
	h.Activate()
}

// ForceSelect makes the stream emit a SELECT before its next command, for a new reader that has seen none.
func (h *History) ForceSelect() { h.selects = true }

// SetBehind marks the stream as lagging behind the data: a command has run whose bytes will be appended later. Until
// then, no offset describes the data exactly.
func (h *History) SetBehind(on bool) { h.behind = on }

// Behind reports whether the stream lags behind the data; see SetBehind.
func (h *History) Behind() bool { return h.behind }

// Breaks counts the calls of Renew, Adopt and Rewind. After each, the data no longer follows from the earlier
// replication stream, so state derived from that stream is invalid.
func (h *History) Breaks() uint64 { return h.breaks }

// SetAhead records how many bytes of the primary's stream precede the command that a replica is about to run, but have
// not been appended to the history yet.
func (h *History) SetAhead(bytes int) { h.ahead = int64(bytes) }

// Replaying returns the offset of the primary's command that the replica is running; see SetAhead.
func (h *History) Replaying() int64 { return h.offset + h.ahead }

// Append adds an encoded command, and implements effects.Sink. Without a backlog it only advances the offset by one,
// since clients that wait for the append-only file need an offset that grows.
func (h *History) Append(db int, wire []byte) {
	if h.unled {
		h.leaveSet()
	}
	written := h.Written()
	h.add(db, wire)
	h.source.Idle = 0
	name := commandName(wire)
	if !IsInert(name) {
		h.changed = h.offset
		return
	}
	// A former primary that is ahead of its successor only by idle bytes has no write to preserve.
	if h.Active() && ChangesNothing(name) {
		h.source.Idle = h.offset - written
	}
}

func (h *History) add(db int, wire []byte) {
	if h.tail == nil {
		h.offset++
		return
	}
	if db != AnyDB && (db != h.db || h.selects) {
		h.db, h.selects = db, false
		h.write(appendSelect(make([]byte, 0, selectBytes), db))
	}
	h.write(wire)
}

// Continue appends a further piece of the command that Append has begun. It implements effects.PieceSink.
func (h *History) Continue(piece []byte) {
	if h.tail == nil {
		return
	}
	if h.changed == h.offset {
		h.changed += int64(len(piece))
	}
	if h.source.Idle > 0 {
		h.source.Idle += int64(len(piece))
	}
	h.write(piece)
}

// AppendRaw adds bytes exactly as they came from the primary, so that sub-replicas get the identical stream. db is the
// database that is selected after them, or AnyDB if that is unknown.
func (h *History) AppendRaw(p []byte, db int) {
	h.db = db
	if h.tail == nil {
		h.offset += int64(len(p))
		return
	}
	h.write(p)
}

const selectBytes = 40

func appendSelect(b []byte, db int) []byte {
	var digits [20]byte
	d := strconv.AppendInt(digits[:0], int64(db), 10)
	b = append(b, "*2\r\n$6\r\nSELECT\r\n$"...)
	b = strconv.AppendInt(b, int64(len(d)), 10)
	b = append(append(b, "\r\n"...), d...)
	return append(b, "\r\n"...)
}

func (h *History) write(p []byte) {
	h.offset += int64(len(p))
	h.bytes += int64(len(p))
	h.grown = true
	for {
		n := h.tail.fill(p)
		if p = p[n:]; len(p) == 0 {
			return
		}
		h.extend()
		h.trim()
	}
}

// extend closes the tail, and makes an empty block its successor.
func (h *History) extend() {
	b := h.newBlock()
	b.start = h.tail.end()
	h.tail.next.Store(b)
	h.setTail(b)
	h.memory += b.memory()
}

func (h *History) setTail(b *block) {
	h.tail = b
	h.shared.Store(b)
}

// TakeGrown reports whether anything was appended since the last call.
func (h *History) TakeGrown() bool {
	g := h.grown
	h.grown = false
	return g
}

func (h *History) blockBytes() int { return int(min(max(h.limit/16, blockMin), blockMax)) }

// newBlock returns an empty block that starts at the current offset, reusing a spare block if it can.
func (h *History) newBlock() *block {
	if last := len(h.spares) - 1; last >= 0 {
		b := h.spares[last]
		h.spares[last] = nil
		h.spares, h.sparesIdle = h.spares[:last], min(h.sparesIdle, last)
		if len(b.data) == h.blockBytes() {
			b.start = h.offset
			b.next.Store(nil)
			b.used.Store(0)
			return b
		}
	}
	return &block{start: h.offset, data: make([]byte, h.blockBytes())}
}

// Trim drops a bounded number of blocks that are no longer needed. Repeated calls free a backlog that a slow reader had
// held.
func (h *History) Trim() { h.trim() }

// Age frees the spare blocks that have not been needed since the last call. The caller calls it periodically.
func (h *History) Age() {
	h.spares = slices.Delete(h.spares, 0, h.sparesIdle)
	h.sparesIdle = len(h.spares)
}

// trim drops the oldest blocks that neither the limit, nor a reader, nor Keep needs.
func (h *History) trim() {
	if h.tail == nil {
		return
	}
	needed := h.oldest()
	if h.kept != KeepNothing {
		needed = min(needed, h.kept)
	}
	for range trimMax {
		b := h.head
		size := b.used.Load()
		// A reader at the very end of a block still needs that block, to find the next one.
		if b == h.tail || h.bytes-size <= h.limit || needed <= b.start+size {
			return
		}
		h.head = b.next.Load()
		h.bytes -= size
		h.memory -= b.memory()
		isRetained := h.retention != nil && h.retention.take(piece{b.start, b.data[:size], b.isShared})
		if !isRetained && !b.isShared && len(b.data) == h.blockBytes() && len(h.spares)*len(b.data) < spareBytesMax {
			h.spares = append(h.spares, b)
		}
	}
}

// oldest returns the offset of the slowest reader, or one past the end of the stream if there is no reader.
func (h *History) oldest() int64 {
	at := h.offset + 1 // The +1 lets trim drop a block that ends exactly at the end of the stream.
	for _, r := range h.readers {
		at = min(at, r.at.Load())
	}
	return at
}

// Read returns a reader that starts at offset, which must be in the backlog or at the end of the stream, unless Can has
// found it in the Retention.
func (h *History) Read(offset int64) *Reader {
	isRetained := h.retention != nil && offset < h.head.start
	invariant.Check(isRetained || h.holds(offset), "repl: a reader begins at %d of %d, %d are kept",
		offset, h.offset, h.bytes)
	b := h.head
	for b.next.Load() != nil && b.end() <= offset {
		b = b.next.Load()
	}
	r := &Reader{block: b, tail: &h.shared}
	if isRetained {
		r.catchUp = &catchUp{from: h.retention, backlogAt: b.start, goal: h.offset, copied: make([]byte, 0, catchUpBytes)}
	}
	r.at.Store(offset)
	h.readers = append(h.readers, r)
	return r
}

// End releases the part of the backlog that r holds. It may be called more than once, and while r's goroutine is still
// sending what Next returned.
func (h *History) End(r *Reader) {
	if r.ended.Swap(true) {
		return
	}
	at := r.at.Load() // From now on the reader gets no bytes but those that begin here.
	for b := h.head; b != nil && b.start <= at; b = b.next.Load() {
		b.isShared = b.isShared || at <= b.end()
	}
	h.readers = slices.DeleteFunc(h.readers, func(o *Reader) bool { return o == r })
	h.trim()
}

// Readers returns the number of open readers.
func (h *History) Readers() int { return len(h.readers) }

// holds reports whether the backlog has the whole stream from offset on.
func (h *History) holds(offset int64) bool {
	return h.tail != nil && offset >= h.offset-h.bytes && offset <= h.offset
}
