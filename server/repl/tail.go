package repl

import (
	"bytes"
	"slices"
)

var selectStart = []byte("*2\r\n$6\r\nSELECT\r\n")

// Tail returns a copy of the last n bytes of the stream, which must be in the backlog, preceded by a SELECT of the
// database in which they begin. exact is false if the backlog does not reach back far enough to know that database.
func (h *History) Tail(n int64) (commands []byte, exact bool) {
	start := h.offset - n
	tail := make([]byte, 0, n)
	h.scan(start, h.offset, func(p []byte) { tail = append(tail, p...) })
	selection := appendSelect(nil, max(h.db, 0))
	first := bytes.Index(tail, selectStart)
	if first < 0 {
		return slices.Concat(selection, tail), true
	}
	if earlier := h.selectionAt(start); earlier != nil {
		return slices.Concat(earlier, tail), true
	}
	return slices.Concat(selection, tail), first == 0
}

// selectionAt returns the last SELECT before an offset, or nil if the backlog has none.
func (h *History) selectionAt(offset int64) (selection []byte) {
	const lines = 5
	var window []byte
	h.scan(h.offset-h.bytes, offset, func(p []byte) {
		window = append(append(window[:0], window[max(len(window)-selectBytes, 0):]...), p...)
		if at := bytes.LastIndex(window, selectStart); at >= 0 {
			if words := bytes.SplitAfterN(window[at:], []byte("\r\n"), lines+1); len(words) > lines {
				selection = slices.Concat(words[:lines]...)
			}
		}
	})
	return selection
}

// scan calls take with the bytes of the backlog between the offsets from and to, in pieces.
func (h *History) scan(from, to int64, take func([]byte)) {
	r := h.Read(from)
	defer h.End(r)
	for r.Offset() < to {
		piece := r.Next(int(min(to-r.Offset(), blockMax)))
		take(piece)
		r.Sent(len(piece))
	}
}
