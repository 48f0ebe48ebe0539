package streams

import (
	"valkey/frontend/resp"
	"valkey/store/packed"
	"valkey/store/streams"
)

// idRoom is the buffer size for an ID as text: two 20-digit numbers and a dash.
const idRoom = 2*20 + 1

func writeID(w *resp.Writer, id streams.ID) {
	var room [idRoom]byte
	w.Bulk(id.Append(room[:0]))
}

func writeElement(w *resp.Writer, e packed.Element) {
	if e.IsNum {
		w.BulkInt(e.Num)
		return
	}
	w.Bulk(e.Text)
}

// writeEntry writes the current entry of r: its ID, then its fields and values.
func writeEntry(w *resp.Writer, r *streams.Range) {
	w.Array(2)
	writeContent(w, r)
}

// writeClaimed is like writeEntry, but adds the entry's idle time and its previous delivery count.
func writeClaimed(w *resp.Writer, r *streams.Range, idleMs, count int64) {
	w.Array(4)
	writeContent(w, r)
	w.Int(idleMs)
	w.Int(count)
}

func writeContent(w *resp.Writer, r *streams.Range) {
	writeID(w, r.ID)
	w.Array(2 * r.Fields)
	for range r.Fields {
		field, value := r.Pair()
		writeElement(w, field)
		writeElement(w, value)
	}
}

// writeEntries writes up to count entries of r as an array. A count of 0 means all.
func writeEntries(w *resp.Writer, r *streams.Range, count int64) {
	mark, n := w.Later(), int64(0)
	for (count == 0 || n < count) && r.Next() {
		writeEntry(w, r)
		n++
	}
	w.EndArray(mark, int(n))
}
