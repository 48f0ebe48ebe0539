package repl

import (
	"slices"
	"strconv"
	"strings"
)

// Span says that data includes a history up to an offset.
type Span struct {
	ID  string
	End int64
}

// earlierMax is how many histories before the second one are remembered.
const earlierMax = 16

// Current returns the history itself and, if it has one, the second. The stream has continued both without a break.
func (h *History) Current() []Span {
	if h.id2 == NoID {
		return []Span{{h.id, h.offset}}
	}
	return []Span{{h.id2, h.second - 1}, {h.id, h.offset}}
}

// Earlier returns the older histories that the data includes, or that a restore has replaced on purpose, the oldest
// first. No replica can resume them. They show a replica that it loses nothing by a full sync.
func (h *History) Earlier() []Span { return h.earlier }

// Includes reports whether the data includes a history up to an offset, or has replaced that much on purpose.
func (h *History) Includes(id string, offset int64) bool {
	covers := func(s Span) bool { return s.ID == id && s.End >= offset }
	return slices.ContainsFunc(h.Current(), covers) || slices.ContainsFunc(h.earlier, covers)
}

// AddEarlier adds to those.
func (h *History) AddEarlier(spans ...Span) {
	all := slices.Concat(h.earlier, spans)
	h.earlier = all[max(len(all)-earlierMax, 0):]
}

// Outgrow is Renew for data that still includes what the history had, or replaces it on purpose.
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

// ParseSpans reads what [FormatSpans] writes. It skips a word that it does not understand, which then proves nothing.
func ParseSpans(text string) (spans []Span) {
	for word := range strings.FieldsSeq(text) {
		id, offset, _ := strings.Cut(word, "@")
		if end, err := strconv.ParseInt(offset, 10, 64); err == nil && end >= 0 && len(id) == len(NoID) {
			spans = append(spans, Span{id, end})
		}
	}
	return spans
}
