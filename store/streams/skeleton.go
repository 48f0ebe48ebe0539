package streams

import (
	"encoding/binary"

	"valkey/store"
)

// InSkeleton reports whether e is a group or a consumer, which must be rebuilt with RESTORE. Other commands cannot do
// that: none creates a pending entry for a deleted message, or sets when a consumer was last seen.
func (Kind) InSkeleton(e *store.Element) bool { return e.Tag == tagGroup || e.Tag == tagConsumer }

// WriteSkeleton writes a stream that has groups and has never had an entry, so that XADD accepts any ID.
func (Kind) WriteSkeleton(w store.PartWriter, parts []store.Element) {
	var groups [][]store.Element // Each item is a group's element, followed by those of its consumers.
	for i, from := 1, 0; i <= len(parts); i++ {
		if i == len(parts) || parts[i].Tag == tagGroup {
			groups, from = append(groups, parts[from:i]), i
		}
	}
	w.Raw([]byte{form72})
	const zeros = 9 // node count, length, entries added, and two each for the last, first and highest deleted ID
	for range zeros {
		w.Number(0)
	}
	w.Count(len(groups))
	for _, g := range groups {
		writeGroupElements(w, &g[0], g[1:])
	}
}

func writeGroupElements(w store.PartWriter, g *store.Element, consumers []store.Element) {
	last := readID(g.Value)
	w.Text(g.Key)
	w.Number(last.Ms)
	w.Number(last.Seq)
	w.Number(binary.BigEndian.Uint64(g.Value[idBytes:]))
	writePendingElements(w, consumers, false)

	var firsts []int // index of each consumer's first element
	for i := range consumers {
		if consumers[i].Num == 0 {
			firsts = append(firsts, i)
		}
	}
	w.Count(len(firsts))
	for n, from := range firsts {
		end := len(consumers)
		if n+1 < len(firsts) {
			end = firsts[n+1]
		}
		seen, active, _, _ := readConsumer(consumers[from].Value)
		w.Text(consumers[from].Key)
		w.Word(uint64(seen))
		w.Word(uint64(active))
		writePendingElements(w, consumers[from:end], true)
	}
}

// writePendingElements writes the number of pending entries in the given tagConsumer elements, and then the entries.
func writePendingElements(w store.PartWriter, consumers []store.Element, idsOnly bool) {
	count := 0
	for i := range consumers {
		_, _, _, pending := readConsumer(consumers[i].Value)
		count += len(pending) / pendingBytes
	}
	w.Count(count)
	for i := range consumers {
		_, _, _, pending := readConsumer(consumers[i].Value)
		for ; len(pending) > 0; pending = pending[pendingBytes:] {
			w.Raw(pending[:idBytes])
			if !idsOnly {
				p := readPending(pending)
				w.Word(uint64(p.At))
				w.Number(uint64(p.Count))
			}
		}
	}
}
