package lineedit

import (
	"bufio"
	"strings"
)

// key is a byte of input or, from 256 up, a special key that terminals send as an escape sequence.
type key int

const (
	ctrlA     key = 'A' - '@'
	ctrlB     key = 'B' - '@'
	ctrlC     key = 'C' - '@'
	ctrlD     key = 'D' - '@'
	ctrlE     key = 'E' - '@'
	ctrlF     key = 'F' - '@'
	ctrlG     key = 'G' - '@'
	ctrlH     key = 'H' - '@'
	ctrlK     key = 'K' - '@'
	ctrlL     key = 'L' - '@'
	ctrlN     key = 'N' - '@'
	ctrlP     key = 'P' - '@'
	ctrlR     key = 'R' - '@'
	ctrlT     key = 'T' - '@'
	ctrlU     key = 'U' - '@'
	ctrlW     key = 'W' - '@'
	ctrlY     key = 'Y' - '@'
	tab       key = '\t'
	newline   key = '\n'
	enter     key = '\r'
	escape    key = 0x1b
	backspace key = 0x7f
)

const (
	up key = 256 + iota
	down
	left
	right
	home
	end
	del
	wordLeft
	wordRight
	killWord
)

// isText reports whether the key is a byte that goes into the line.
func (k key) isText() bool { return k == tab || k >= ' ' && k < up && k != backspace }

// sequences maps the text after ESC [ or ESC O to its key.
var sequences = map[string]key{
	"A": up, "B": down, "C": right, "D": left, "H": home, "F": end, "1~": home, "7~": home, "4~": end, "8~": end,
	"3~": del, "1;5C": wordRight, "1;3C": wordRight, "1;5D": wordLeft, "1;3D": wordLeft,
}

// altKeys maps the byte after ESC, as sent for Alt combinations, to its key.
var altKeys = map[byte]key{'b': wordLeft, 'f': wordRight, 'd': killWord, byte(backspace): ctrlW}

// readKey reads one key. An unknown sequence is consumed and returned as escape; after a lone ESC, the next byte is a
// key by itself.
func readKey(in *bufio.Reader) (key, error) {
	c, err := in.ReadByte()
	if err != nil || key(c) != escape {
		return key(c), err
	}
	if c, err = in.ReadByte(); err != nil {
		return escape, err
	}
	if k, ok := altKeys[c]; ok {
		return k, nil
	}
	if c != '[' && c != 'O' {
		return escape, in.UnreadByte()
	}
	var sequence strings.Builder
	for {
		if c, err = in.ReadByte(); err != nil {
			return escape, err
		}
		if c < ' ' || c > '~' { // A byte that cannot be in a sequence cuts it short.
			return escape, in.UnreadByte()
		}
		sequence.WriteByte(c)
		if isFinal := c >= '@'; !isFinal {
			continue
		}
		if k, ok := sequences[sequence.String()]; ok {
			return k, nil
		}
		return escape, nil
	}
}
