package packed

import (
	"bytes"
	"fmt"

	"valkey/internal/integer"
)

// Each hands over up to n elements of a run, until emit returns false. It returns how many of n are left, and whether
// emit wants more.
func Each(run []byte, n int, emit func(Element) bool) (left int, more bool) {
	for ; len(run) > 0 && n > 0; n-- {
		e, size := First(run)
		if !emit(e) {
			return n - 1, false
		}
		run = run[size:]
	}
	return n, true
}

// EachBack is Each from the last element on.
func EachBack(run []byte, n int, emit func(Element) bool) (left int, more bool) {
	for ; len(run) > 0 && n > 0; n-- {
		e, size := Last(run)
		if !emit(e) {
			return n - 1, false
		}
		run = run[:len(run)-size]
	}
	return n, true
}

// Want is a text that many elements are compared with.
type Want struct {
	text  []byte
	num   int64
	isNum bool
}

// Wanted makes one.
func Wanted(text []byte) Want {
	n, ok := integer.Parse(text)
	return Want{text, n, ok}
}

// Is is Element.Equal.
func (w *Want) Is(e Element) bool {
	if e.IsNum {
		return w.isNum && w.num == e.Num
	}
	return bytes.Equal(e.Text, w.text)
}

// Find returns where the next element that is wanted begins and ends: behind a place, or before it.
func (w *Want) Find(run []byte, at int, back bool) (from, to int, ok bool) {
	for back && at > 0 {
		e, size := Last(run[:at])
		if at -= size; w.Is(e) {
			return at, at + size, true
		}
	}
	for !back && at < len(run) {
		e, size := First(run[at:])
		if w.Is(e) {
			return at, at + size, true
		}
		at += size
	}
	return 0, 0, false
}

// CheckRun reports what is wrong with a run of so many elements.
func CheckRun(run []byte, count int) error {
	n := 0
	why := WalkListpack(AppendListpack(nil, run, count), func(Element) { n++ })
	if why != "" || n != count {
		return fmt.Errorf("packed: %d elements, told %d: %s", n, count, why)
	}
	return nil
}
