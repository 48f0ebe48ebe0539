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

// EachBack is like Each, but goes backwards from the last element.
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

// Fill encodes texts into run, which must have exactly their encoded size. With backward, it reverses their order.
func Fill(run []byte, texts [][]byte, backward bool) {
	run = run[:0]
	for i, text := range texts {
		if backward {
			text = texts[len(texts)-1-i]
		}
		run = Append(run, text)
	}
}

// FirstText returns the text of a run's first element, or false if that is a number. Together with FirstInt it is
// faster than First, whose Element is too large for registers.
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

// Advance skips n elements from offset at, and returns the offset reached.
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

// Retreat returns the offset of the nth element from the end of run; n = 1 is the last.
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

// shortSize returns the size of an element whose first byte is c, or 0 if c does not determine it. For short strings it
// computes the size, which is faster than looking it up in sizes.
func shortSize(c byte) int {
	if c&int13 == text6 {
		return int(c) - text6 + 2
	}
	return int(sizes[c])
}

// CheckRun verifies that run is valid and has count elements.
func CheckRun(run []byte, count int) error {
	n, why := CheckListpack(AppendListpack(nil, run, count))
	if why != "" || n != count {
		return fmt.Errorf("packed: %d elements, told %d: %s", n, count, why)
	}
	return nil
}
