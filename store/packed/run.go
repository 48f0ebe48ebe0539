package packed

import "fmt"

// Each visits up to n elements of a run, until emit returns false. It returns how many of n are left, and whether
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

// Fill writes texts to a run that has just their size, in their order or the last one first.
func Fill(run []byte, texts [][]byte, backward bool) {
	run = run[:0]
	for i, text := range texts {
		if backward {
			text = texts[len(texts)-1-i]
		}
		run = Append(run, text)
	}
}

// FirstText is First for an element that may be a text. With FirstInt it is quicker than an Element, which is too
// large for registers.
func FirstText(run []byte) (text []byte, ok bool) {
	switch c := run[0]; {
	case c&int13 == text6:
		return run[1 : 1+c&0x3f], true
	case sizes[c] != 0:
		return nil, false
	}
	head, size := measure(run)
	return run[head:][:size], true
}

// Advance returns where the element begins that lies n elements after the one at an offset.
func Advance(run []byte, at, n int) int {
	for ; n > 0; n-- {
		if size := shortSize(run[at]); size > 0 {
			at += size
		} else {
			at += Size(run[at:])
		}
	}
	return at
}

// Retreat returns where the element begins that is the nth from the end of a run.
func Retreat(run []byte, n int) int {
	at := len(run)
	for ; n > 0; n-- {
		if c := run[at-1]; c < 1<<7 {
			at -= int(c) + 1
		} else {
			at -= LastSize(run[:at])
		}
	}
	return at
}

// shortSize is Size for the elements whose first byte tells it, and 0 for the others. A walk over texts is
// quicker by this subtraction than by a second load.
func shortSize(c byte) int {
	if c&int13 == text6 {
		return int(c) - text6 + 2
	}
	return int(sizes[c])
}

// CheckRun reports what is wrong with a run of so many elements.
func CheckRun(run []byte, count int) error {
	n, why := CheckListpack(AppendListpack(nil, run, count))
	if why != "" || n != count {
		return fmt.Errorf("packed: %d elements, told %d: %s", n, count, why)
	}
	return nil
}
