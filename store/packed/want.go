package packed

import (
	"bytes"

	"valkey/internal/integer"
)

// Want is a search value, parsed once so that it can be compared with many elements.
type Want struct {
	text  []byte
	num   int64
	isNum bool
}

// Wanted returns the Want that searches for text.
func Wanted(text []byte) Want {
	n, ok := integer.Parse(text)
	return Want{text, n, ok}
}

// Is reports whether e equals the wanted value, as Element.Equal does.
func (w *Want) Is(e Element) bool {
	if e.IsNum {
		return w.isNum && w.num == e.Num
	}
	return bytes.Equal(e.Text, w.text)
}

// rulesOut is a quick test of a byte or two, and reports true if the short element run[from:to] cannot be the wanted
// one. Texts mostly differ in their last byte, and numbers in their lowest.
func (w *Want) rulesOut(run []byte, from, to int) bool {
	c := run[from]
	if c&int13 == text6 {
		n := len(w.text)
		return to-from-2 != n || n > 0 && run[to-2] != w.text[n-1]
	}
	if c >= text6 {
		c = run[from+1]
	}
	return !w.isNum || c != byte(w.num)
}

// compare reports whether the first element of a run is the wanted one, and the bytes that it takes.
func (w *Want) compare(run []byte) (is bool, size int) {
	var text []byte
	switch c := run[0]; {
	case c&int13 == text6:
		size = int(c) - text6 + 2
		text = run[1 : size-1]
	case c&text32 == text12:
		end := int(c&0x0f)<<8 + int(run[1]) + 2
		text, size = run[2:end], end+backLen(uint64(end))
	default:
		e, size := First(run)
		return w.Is(e), size
	}
	return string(text) == string(w.text), size
}

// Match is an element that a search has found.
type Match struct {
	// From and To delimit the element's bytes in the searched [Run].
	From, To int
	// Passed is how many elements the search skipped before this one.
	Passed int
}

// Nearest finds the first matching element of a run or, with back, the last.
func (w *Want) Nearest(run []byte, back bool) (m Match, ok bool) {
	if back {
		return w.findBack(run, len(run), len(run))
	}
	return w.Find(run, 0, len(run), false)
}

// Find searches up to limit elements for a match, forwards from offset at or, with back, backwards from it.
func (w *Want) Find(run []byte, at, limit int, back bool) (m Match, ok bool) {
	if back {
		return w.findBack(run, at, limit)
	}
	for n := 0; n < limit && at < len(run); n++ {
		size := shortSize(run[at])
		if size == 0 || !w.rulesOut(run, at, at+size) {
			if ok, size = w.compare(run[at:]); ok {
				return Match{at, at + size, n}, true
			}
		}
		at += size
	}
	return Match{}, false
}

func (w *Want) findBack(run []byte, at, limit int) (m Match, ok bool) {
	for n := 0; n < limit && at > 0; n++ {
		size := int(run[at-1]) + 1
		if size > 1<<7 { // The back length has more than one byte.
			size = LastSize(run[:at])
		}
		if sizes[run[at-size]] == 0 || !w.rulesOut(run, at-size, at) {
			if ok, _ = w.compare(run[at-size:]); ok {
				return Match{at - size, at, n}, true
			}
		}
		at -= size
	}
	return Match{}, false
}

// Squeeze prepares the removal of up to n matching elements, starting with first, the result of Nearest. It moves the
// elements between the matches together, and returns the single gap from..to that results and the number of matches.
// The caller then has to move the rest of the run only once.
func (w *Want) Squeeze(run []byte, first Match, n int, back bool) (from, to, count int) {
	from, to = first.From, first.To
	for count = 1; count < n; count++ {
		at := to
		if back {
			at = from
		}
		m, ok := w.Find(run, at, len(run), back)
		switch {
		case !ok:
			return from, to, count
		case back:
			to -= copy(run[to-(from-m.To):], run[m.To:from])
			from = m.From
		default:
			from += copy(run[from:], run[to:m.From])
			to = m.To
		}
	}
	return from, to, count
}

// FindKey searches the keys of a run of key-value pairs. It returns the offset and the index of the matching pair.
func (w *Want) FindKey(run []byte) (at, pair int, ok bool) {
	for ; at < len(run); pair++ {
		size := shortSize(run[at])
		if size == 0 || !w.rulesOut(run, at, at+size) {
			if ok, size = w.compare(run[at:]); ok {
				return at, pair, true
			}
		}
		at += size
		if size = shortSize(run[at]); size == 0 {
			size = Size(run[at:])
		}
		at += size
	}
	return at, pair, false
}

// Search calls found with the index of each matching element, and returns false as soon as found does. It examines up
// to limit elements from the head of run or, with back, from its tail; indexes count from that end.
func (w *Want) Search(run []byte, limit int, back bool, found func(i int) bool) (more bool) {
	at := 0
	if back {
		at = len(run)
	}
	for i := 0; ; i++ {
		m, ok := w.Find(run, at, limit-i, back)
		if !ok {
			return true
		}
		i += m.Passed
		if !found(i) {
			return false
		}
		at = m.To
		if back {
			at = m.From
		}
	}
}
