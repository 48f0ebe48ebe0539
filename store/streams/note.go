package streams

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"strconv"

	"valkey/store"
	"valkey/store/mem"
)

// Valkey's formats cannot hold a stream's record of messages for deduplication, so it travels in ways that Valkey
// ignores. In a snapshot it is written as store.Form.Extra. In the AOF and the replication stream it is a "note": an
// XACK for a group that does not exist.
//
//	XACK key #idmp:<length of producer>:<producer><message> <ID of the entry>
//	XACK key #idmp-window <seconds>-<messages>
const (
	messageNote = "#idmp:"
	windowNote  = "#idmp-window"
)

// MessageNote returns the command that makes a replica or an AOF replay record a producer's message for deduplication;
// see [Stream.Remember].
func MessageNote(key, producerName, messageName []byte, id ID) [][]byte {
	group := fmt.Appendf(nil, "%s%d:%s%s", messageNote, len(producerName), producerName, messageName)
	return words("XACK", key, group, id)
}

// WindowNote returns the command that makes a replica or an AOF replay set the stream's deduplication window; see
// SetWindow.
func WindowNote(key []byte, w Window) [][]byte {
	return words("XACK", key, windowNote, ID{uint64(w.Seconds), uint64(w.Messages)})
}

// ReadNote decodes the group and ID of an XACK that carries deduplication state (see MessageNote and WindowNote) into
// an element for Kind.Add. ok is false if they do not hold valid state.
func ReadNote(group []byte, id ID) (e store.Element, ok bool) {
	if string(group) == windowNote {
		return windowElement(id.Ms, id.Seq)
	}
	rest, isNote := bytes.CutPrefix(group, []byte(messageNote))
	digits, names, _ := bytes.Cut(rest, []byte{':'})
	n, err := strconv.Atoi(string(digits))
	if !isNote || err != nil || n < 1 || n >= len(names) {
		return e, false
	}
	return messageElement(names[:n], names[n:], id), true
}

func windowElement(seconds, messages uint64) (e store.Element, ok bool) {
	ok = min(seconds, messages) >= 1 && seconds <= uint64(WindowMax.Seconds) && messages <= uint64(WindowMax.Messages)
	return store.Element{Tag: tagWindow, Value: ID{seconds, messages}.appendBinary(nil)}, ok
}

func windowOf(e *store.Element) Window {
	return Window{int64(readID(e.Value).Ms), int64(readID(e.Value).Seq)}
}

func messageElement(producerName, messageName []byte, id ID) store.Element {
	return store.Element{Tag: tagMessage, Key: producerName, Value: append(id.appendBinary(nil), messageName...)}
}

// writeExtra encodes the stream's deduplication state: the window, encoded like an ID, and then for each message within
// the window its entry's ID and the length-prefixed names of producer and message. It returns nil for a default window
// without messages.
func writeExtra(v store.Value) []byte {
	s := Of(v)
	if s.root().dedup == 0 {
		return nil
	}
	d := s.dedup()
	b := ID{uint64(d.window.Seconds), uint64(d.window.Messages)}.appendBinary(nil)
	d.producers.each(s.a, func(p mem.Ref) bool {
		for m := mem.At[producer](s.a, p).oldest; m != 0; m = mem.At[message](s.a, m).next {
			if id := mem.At[message](s.a, m).id; d.window.covers(id, v.Now) {
				b = appendName(appendName(id.appendBinary(b), nameOf[producer](s.a, p)), nameOf[message](s.a, m))
			}
		}
		return true
	})
	if len(b) == idBytes && d.window == DefaultWindow {
		return nil
	}
	return b
}

func appendName(b, name []byte) []byte {
	return append(binary.AppendUvarint(b, uint64(len(name))), name...)
}

// cutName splits a length-prefixed name off the start of b. It returns nil, nil if there is no valid one.
func cutName(b []byte) (name, rest []byte) {
	n, at := binary.Uvarint(b)
	if at <= 0 || n == 0 || n > uint64(len(b)-at) {
		return nil, nil
	}
	return b[at:][:n], b[at:][n:]
}

const damagedExtra = "a record of a stream's producers that cannot be"

func readExtra(r store.PartReader, b []byte, add func(store.Element) error) error {
	if len(b) < idBytes {
		return r.Corrupt(damagedExtra)
	}
	e, ok := windowElement(readID(b).Ms, readID(b).Seq)
	for b = b[idBytes:]; ok; {
		if err := add(e); err != nil || len(b) == 0 {
			return err
		}
		producerName, rest := cutName(b[min(idBytes, len(b)):])
		messageName, rest := cutName(rest)
		if ok = messageName != nil; ok {
			e = messageElement(producerName, messageName, readID(b))
		}
		b = rest
	}
	return r.Corrupt(damagedExtra)
}
