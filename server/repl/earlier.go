package repl

import (
	"slices"
	"strconv"
	"strings"
)

// Span says that a server's data includes the stream with the replication id ID, up to the offset End.
type Span struct {
	ID  string
	End int64
}

// earlierMax is how many replication ids are remembered beyond the current and the second one.
const earlierMax = 16

// Current returns the spans of the second replication id, if there is one, and of the current id. The stream has
// continued from one to the other without a break.
func (h *History) Current() []Span {
	if h.id2 == NoID {
		return []Span{{h.id, h.offset}}
	}
	return []Span{{h.id2, h.second - 1}, {h.id, h.offset}}
}

// Earlier returns the older replication histories that the data includes, or that a restore has replaced on purpose,
// oldest first. No replica can resume from them, but they prove to a replica that it loses nothing by a full sync.
func (h *History) Earlier() []Span { return h.earlier }

// Includes reports whether the data includes the history id up to offset, or a restore has replaced that much of it on
// purpose.
func (h *History) Includes(id string, offset int64) bool {
	covers := func(s Span) bool { return s.ID == id && s.End >= offset }
	return slices.ContainsFunc(h.Current(), covers) || slices.ContainsFunc(h.earlier, covers)
}

// AddEarlier appends spans to the list that Earlier returns, which keeps only the last earlierMax.
func (h *History) AddEarlier(spans ...Span) {
	all := slices.Concat(h.earlier, spans)
	h.earlier = all[max(len(all)-earlierMax, 0):]
}

// Outgrow switches to a new replication id like Renew, but keeps the old ids in Earlier. It is for data that still
// includes the old history, or replaces it on purpose.
func (h *History) Outgrow() {
	if h.Active() { // Without a backlog, no other server has the id.
		h.AddEarlier(h.Current()...)
	}
	earlier := h.earlier
	h.Renew()
	h.earlier = earlier
}

// FormatSpans writes "id@end" for each, with spaces between them.
func FormatSpans(spans []Span) string {
	words := make([]string, len(spans))
	for i, s := range spans {
		words[i] = s.ID + "@" + strconv.FormatInt(s.End, 10)
	}
	return strings.Join(words, " ")
}

// ParseSpans reads what [FormatSpans] writes. It skips malformed words, which is safe: without a span, the server only
// claims to hold less history than it does.
func ParseSpans(text string) (spans []Span) {
	for word := range strings.FieldsSeq(text) {
		id, offset, _ := strings.Cut(word, "@")
		if end, err := strconv.ParseInt(offset, 10, 64); err == nil && end >= 0 && len(id) == len(NoID) {
			spans = append(spans, Span{id, end})
		}
	}
	return spans
}
