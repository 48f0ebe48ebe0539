package text

import (
	"cmp"
	"slices"
	"strings"
	"unicode"
)

// Rendering holds the HIGHLIGHT and SUMMARIZE options for one field. The caller must bound the length of its strings.
type Rendering struct {
	// NoStem is a copy of Field.NoStem. If it is set, words that match only by their stems do not count as matches.
	NoStem bool

	Highlight bool
	// Open and Close are written before and after each match if Highlight is set.
	Open, Close string

	Summarize bool
	// Fragments is the most fragments that a summary has.
	Fragments int
	// Words is the amount of context around the matches of a fragment, half on each side.
	// A word counts as wordBytes bytes.
	Words int
	// Separator is written after each fragment, including the last.
	Separator string
}

const (
	// wordBytes is the assumed length of a word, for converting a summary's word count into bytes as Redis does.
	wordBytes = 6
	// fragmentGapBytes is the most text between two matches of one fragment.
	fragmentGapBytes = 8 * wordBytes
)

// Render returns a field's value with its matches highlighted, or its summary. A summary consists of the fragments with
// the most distinct query words, in text order. If nothing matches, the summary is the beginning of the value.
func (m *Marker) Render(value string, field int, r Rendering) string {
	if !r.Highlight {
		r.Open, r.Close = "", ""
	}
	marks := m.find(value, field, r.NoStem)
	var b strings.Builder
	if !r.Summarize {
		r.write(&b, value, Extent{0, len(value)}, marks)
		return b.String()
	}
	words := min(r.Words, len(value))
	if len(marks) == 0 {
		head := m.wholeWords(value, Extent{}, Extent{0, min(r.Fragments, len(value)) * words * wordBytes})
		r.write(&b, value, head, nil)
		return b.String()
	}
	fragments, written := bestFragments(marks, r.Fragments, words*wordBytes), 0
	for i, f := range fragments {
		core, context := Extent{f[0].Start, f[len(f)-1].End}, words/2*wordBytes
		room := Extent{max(core.Start-context, written), core.End + context}
		if i+1 < len(fragments) {
			room.End = min(room.End, fragments[i+1][0].Start)
		}
		shown := m.wholeWords(value, core, room)
		first, _ := slices.BinarySearchFunc(marks, shown.Start, func(k mark, at int) int { return k.Start - at })
		r.write(&b, value, shown, marks[first:])
		b.WriteString(r.Separator)
		written = shown.End
	}
	return b.String()
}

// bestFragments groups the matches (marks) into fragments, in which every match starts within the given bytes of the
// first. It returns the n fragments that match the most distinct patterns, in text order.
func bestFragments(marks []mark, n, bytes int) (best [][]mark) {
	type fragment struct{ from, to, patterns int }
	var all []fragment
	seenIn := map[int]int{} // seenIn maps a pattern to the last fragment that contains it, numbered from 1.
	for i, k := range marks {
		if i == 0 || k.Start-marks[i-1].End > fragmentGapBytes || k.Start-marks[all[len(all)-1].from].Start > bytes {
			all = append(all, fragment{from: i})
		}
		f := &all[len(all)-1]
		f.to = i + 1
		if seenIn[k.pattern] != len(all) {
			seenIn[k.pattern] = len(all)
			f.patterns++
		}
	}
	slices.SortFunc(all, func(a, b fragment) int { return cmp.Or(b.patterns-a.patterns, a.from-b.from) })
	all = all[:min(n, len(all))]
	slices.SortFunc(all, func(a, b fragment) int { return a.from - b.from })
	for _, f := range all {
		best = append(best, marks[f.from:f.to])
	}
	return best
}

// wholeWords extends the range part to include every word of value that lies entirely within the range room.
func (m *Marker) wholeWords(value string, part, room Extent) Extent {
	// Scanning one extra UTF-8 character on each side shows whether a word continues beyond room.
	const margin = 4
	offset := max(room.Start-margin, 0)
	text := []byte(value[offset:min(room.End+margin, len(value))])
	var word []byte
	for i := 0; i < len(text); {
		var w Extent
		word, w, i = m.lexer.nextWord(word[:0], text, i)
		if len(word) > 0 && offset+w.Start >= room.Start && offset+w.End <= room.End {
			part = Extent{min(part.Start, offset+w.Start), max(part.End, offset+w.End)}
		}
	}
	return part
}

// write writes the range part of value to b, with r.Open and r.Close around each match (mark) in it. marks must not
// begin before part.
func (r *Rendering) write(b *strings.Builder, value string, part Extent, marks []mark) {
	at := part.Start
	for _, k := range marks {
		if k.End > part.End {
			break
		}
		r.writeText(b, value[at:k.Start])
		b.WriteString(r.Open + value[k.Start:k.End] + r.Close)
		at = k.End
	}
	r.writeText(b, value[at:part.End])
}

// writeText writes the text between two matches. In a summary, it collapses each run of white space to one space.
func (r *Rendering) writeText(b *strings.Builder, text string) {
	for r.Summarize {
		i := strings.IndexFunc(text, unicode.IsSpace)
		if i < 0 {
			break
		}
		b.WriteString(text[:i] + " ")
		text = strings.TrimLeftFunc(text[i:], unicode.IsSpace)
	}
	b.WriteString(text)
}
