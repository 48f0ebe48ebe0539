package streams

import (
	"strconv"

	"valkey/store"
	"valkey/store/packed"
)

// Commands emits an XADD for each entry, then an XSETID for the stream's metadata. No commands can rebuild consumer
// groups, so a RESTORE carries them instead; see InSkeleton.
func (Kind) Commands(key []byte, batch []store.Element, emit func(argv ...[]byte)) {
	for i := range batch {
		switch e := &batch[i]; e.Tag {
		case tagNode:
			eachEntry(readID(e.Key), packed.Run(e.Value), func(id ID, pairs [][]byte) {
				emit(append(words("XADD", key, id), pairs...)...)
			})
		case tagState:
			length, added, last, _, deleted := readState(e.Value)
			if length == 0 {
				emit(words("XADD", key, "MAXLEN", "0", "0-1", "x", "y")...)
			}
			if e.Num == numUnknown {
				added = length
			}
			emit(words("XSETID", key, last, "ENTRIESADDED", int64(added), "MAXDELETEDID", deleted)...)
		case tagWindow:
			emit(WindowNote(key, windowOf(e))...)
		case tagMessage:
			emit(MessageNote(key, e.Key, e.Value[idBytes:], readID(e.Value))...)
		}
	}
}

// eachEntry visits the entries of a node that are not deleted; pairs is valid only until emit returns.
func eachEntry(base ID, run []byte, emit func(id ID, pairs [][]byte)) {
	h := readHead(run)
	var pairs [][]byte
	for c := (cursor{run, h.entries}); c.at < len(run); c.skip(1) {
		flags := c.int()
		id := base.plus(c.int(), c.int())
		pairs = pairs[:0]
		names, fields := cursor{run, h.names}, h.fields
		if flags&flagSame == 0 {
			fields = int(c.int())
		}
		for range fields {
			field := &names
			if flags&flagSame == 0 {
				field = &c
			}
			pairs = append(pairs, text(field.element()), text(c.element()))
		}
		if flags&flagTombstone == 0 {
			emit(id, pairs)
		}
	}
}

func text(e packed.Element) []byte {
	if e.IsNum {
		return e.Append(nil)
	}
	return e.Text
}

// words builds a command's arguments from strings, byte slices, IDs and numbers.
func words(list ...any) [][]byte {
	argv := make([][]byte, len(list))
	for i, w := range list {
		switch w := w.(type) {
		case string:
			argv[i] = []byte(w)
		case []byte:
			argv[i] = w
		case ID:
			argv[i] = w.Append(nil)
		case int64:
			argv[i] = strconv.AppendInt(nil, w, 10)
		}
	}
	return argv
}
