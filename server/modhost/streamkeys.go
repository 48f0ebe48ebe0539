//go:build cgo

package modhost

import (
	"syscall"
	"unsafe"

	streamcommands "valkey/server/commands/streams"
	"valkey/store"
	"valkey/store/streams"
)

// StreamID has the layout of the API's struct.
type StreamID = streams.ID

// The flags of StreamAdd, of StreamIteratorStart, and of trimming.
const (
	streamAutoID = 1 << 0

	streamExclusive = 1 << 0
	streamReverse   = 1 << 1

	streamApproximate = 1 << 0
)

// trimmedNodesMax is how many nodes' worth of entries an approximate trim removes at most.
const trimmedNodesMax = 100

func apiCreateStringFromStreamID(ctx *Context, id *StreamID) *String {
	return newString(ctx, id.Append(nil))
}

func apiStringToStreamID(s *String, id *StreamID) error {
	parsed, err := streamcommands.ParseID(s.bytes())
	if err == nil {
		*id = parsed
	}
	return err
}

func apiStreamAdd(k *Key, flags int, id *StreamID, fields **String, count int64) error {
	automatic := flags&streamAutoID != 0
	if flags&^streamAutoID != 0 || count < 0 || count > 0 && fields == nil || !automatic && id == nil {
		return syscall.EINVAL
	}
	en, err := k.toFill(store.Stream)
	if err != nil {
		return err
	}
	var last StreamID
	if en.Exists() {
		last = streams.Of(en.Value()).LastID()
	}
	added, room := last.Next()
	now := uint64(host.engine.Wall().Ms())
	if !automatic {
		added = *id
	} else if now > last.Ms {
		added = StreamID{Ms: now}
	}
	pairs := appendBytes(nil, unsafe.Slice(fields, 2*count))
	switch {
	case !room:
		return syscall.EFBIG
	case added.Compare(last) <= 0:
		return syscall.EDOM
	case streams.Size(pairs) > streams.EntryMax:
		return syscall.ERANGE
	}
	w := k.write()
	streams.Open(w.Edit(streams.Kind{})).Add(added, pairs)
	w.Wake()
	w.Noted(0)
	setOptional(id, added)
	return nil
}

func apiStreamDelete(k *Key, id *StreamID) error {
	if id == nil {
		return syscall.EINVAL
	}
	en, err := k.toChange(store.Stream)
	switch {
	case err != nil:
		return err
	case k.entries != nil:
		return syscall.EBADF
	}
	return k.deleteEntry(en, *id)
}

func (k *Key) deleteEntry(en store.Entry, id StreamID) error {
	if !streams.Of(en.Value()).Has(id) {
		return syscall.ENOENT
	}
	w := k.write()
	streams.Open(w.Edit(streams.Kind{})).Delete(id)
	w.Noted(0)
	return nil
}

func apiStreamTrimByLength(k *Key, flags int, length int64) (int64, error) {
	if length < 0 {
		return -1, syscall.EINVAL
	}
	return k.trimStream(flags, streams.Trim{Max: length})
}

func apiStreamTrimByID(k *Key, flags int, least *StreamID) (int64, error) {
	if least == nil {
		return -1, syscall.EINVAL
	}
	return k.trimStream(flags, streams.Trim{ByID: true, Min: *least})
}

func (k *Key) trimStream(flags int, t streams.Trim) (gone int64, err error) {
	if flags&^streamApproximate != 0 {
		return -1, syscall.EINVAL
	}
	if _, err := k.toChange(store.Stream); err != nil {
		return -1, err
	}
	if flags == streamApproximate {
		t.Whole, t.AtMost = true, trimmedNodesMax*host.engine.Config.StreamNodeMaxEntries
	}
	w := k.write()
	gone = streams.Open(w.Edit(streams.Kind{})).Trim(t)
	w.Noted(0)
	return gone, nil
}

// entryRange is an iterator over a stream. It keeps a copy of the current entry, so the stream may change meanwhile.
type entryRange struct {
	// from and to are the inclusive bounds of the IDs that are left to visit.
	from, to StreamID
	backward bool
	// exhausted is true once the iterator has passed the highest or the lowest possible ID.
	exhausted bool

	// current is the ID of the current entry, or zero if there is none.
	current StreamID
	// unread holds the current entry's fields and values, alternating, that the module has yet to read.
	unread [][]byte
}

func apiStreamIteratorStart(k *Key, flags int, from, to *StreamID) error {
	if flags&^(streamExclusive|streamReverse) != 0 {
		return syscall.EINVAL
	}
	if _, err := k.toRead(store.Stream); err != nil {
		return err
	}
	if k.entries != nil {
		return syscall.EBADF
	}
	r := &entryRange{to: streams.MaxID, backward: flags&streamReverse != 0}
	fromOK := true
	toOK := true
	switch {
	case from != nil && flags&streamExclusive != 0:
		r.from, fromOK = from.Next()
	case from != nil:
		r.from = *from
	}
	switch {
	case to != nil && flags&streamExclusive != 0:
		r.to, toOK = to.Prev()
	case to != nil:
		r.to = *to
	}
	if !fromOK || !toOK {
		return syscall.EDOM
	}
	k.entries = r
	return nil
}

// walkedStream returns the key's stream, or an error if no iterator has been started.
func (k *Key) walkedStream() (store.Entry, error) {
	en, err := k.toRead(store.Stream)
	if err == nil && k.entries == nil {
		err = syscall.EBADF
	}
	return en, err
}

func apiStreamIteratorStop(k *Key) error {
	_, err := k.walkedStream()
	if k != nil {
		k.entries = nil
	}
	return err
}

func apiStreamIteratorNextID(k *Key, id *StreamID, fields *int64) error {
	en, err := k.walkedStream()
	if err != nil {
		return err
	}
	r := k.entries
	r.current, r.unread = StreamID{}, nil
	found := streams.Of(en.Value()).Range(r.from, r.to, r.backward)
	if r.exhausted || !found.Next() {
		return syscall.ENOENT
	}
	r.current = found.ID
	setOptional(id, found.ID)
	setOptional(fields, int64(found.Fields))
	for range found.Fields {
		field, value := found.Pair()
		r.unread = append(r.unread, field.Append(nil), value.Append(nil))
	}
	var more bool
	if r.backward {
		r.to, more = r.current.Prev()
	} else {
		r.from, more = r.current.Next()
	}
	r.exhausted = !more
	return nil
}

func apiStreamIteratorNextField(k *Key, field, value **String) error {
	if _, err := k.walkedStream(); err != nil {
		return err
	}
	r := k.entries
	if len(r.unread) == 0 {
		return syscall.ENOENT
	}
	if field != nil {
		*field = newString(k.ctx, r.unread[0])
	}
	if value != nil {
		*value = newString(k.ctx, r.unread[1])
	}
	r.unread = r.unread[2:]
	return nil
}

func apiStreamIteratorDelete(k *Key) error {
	en, err := k.walkedStream()
	if err != nil {
		return err
	}
	if !k.writable() {
		return syscall.EBADF
	}
	id := k.entries.current
	k.entries.current, k.entries.unread = StreamID{}, nil
	return k.deleteEntry(en, id)
}
