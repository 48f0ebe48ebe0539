package lineedit

import (
	"fmt"
	"io"
	"iter"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/rivo/uniseg"
)

// char is one character as the user sees it: a grapheme cluster, or a byte that is not valid UTF-8.
type char struct {
	// from and to are the character's byte range in the text.
	from, to int
	// shown is the text to display, with unprintable bytes as \x escapes.
	shown string
	// width is in terminal columns.
	width int
}

func chars(text string) iter.Seq[char] {
	return func(yield func(char) bool) {
		for at := 0; at < len(text); {
			cluster, _, width, _ := uniseg.FirstGraphemeClusterInString(text[at:], -1)
			c := char{at, at + len(cluster), cluster, width}
			if first, size := utf8.DecodeRuneInString(cluster); !utf8.ValidString(cluster) || unicode.IsControl(first) {
				c.to, c.shown = at+size, ""
				for _, b := range []byte(cluster[:size]) {
					c.shown += fmt.Sprintf(`\x%02x`, b)
				}
				c.width = len(c.shown)
			}
			if !yield(c) {
				return
			}
			at = c.to
		}
	}
}

// charBefore returns where the character before an offset begins.
func charBefore(text string, offset int) (from int) {
	for c := range chars(text[:offset]) {
		from = c.from
	}
	return from
}

// charAfter returns where the character at an offset ends.
func charAfter(text string, offset int) int {
	for c := range chars(text[offset:]) {
		return offset + c.to
	}
	return offset
}

// screen draws a line that may wrap over several rows. It uses only relative cursor movements, so it never has to query
// the cursor position; the terminal's answer would mix with typed keys.
type screen struct {
	out io.Writer
	// row is the cursor's row, counted from the row in which the prompt starts.
	row int
}

// draw shows prompt and text, then as much of the hint as fits in the last row, and puts the cursor at its offset.
func (s *screen) draw(prompt, text string, cursor int, hint string, columns int) {
	var b strings.Builder
	move(&b, s.row, 'A')
	b.WriteString("\r\x1b[J")
	var row, column, cursorRow, cursorColumn int
	for c := range chars(prompt + text) {
		if column+c.width > columns {
			b.WriteString(strings.Repeat(" ", max(columns-column, 0))) // Pad the row, so that c starts the next one.
			row, column = row+1, 0
		}
		b.WriteString(c.shown)
		column += c.width
		if c.to <= len(prompt)+cursor {
			cursorRow, cursorColumn = row+column/columns, column%columns
		}
	}
	if column >= columns { // Force the wrap, which a terminal delays until the next character.
		b.WriteString(" \r")
		row, column = row+1, 0
	}
	if room := columns - column - 1; hint != "" && room > 1 {
		b.WriteString("\x1b[90m" + hint[:min(room, len(hint))] + "\x1b[0m")
	}
	move(&b, row-cursorRow, 'A')
	b.WriteByte('\r')
	move(&b, cursorColumn, 'C')
	s.row = cursorRow
	s.write(b.String())
}

// finish shows the line without a hint, and moves below it.
func (s *screen) finish(prompt, text string, columns int) {
	s.draw(prompt, text, len(text), "", columns)
	s.write("\r\n")
}

func (s *screen) clear() {
	s.row = 0
	s.write("\x1b[H\x1b[2J")
}

func (s *screen) write(text string) {
	_, _ = io.WriteString(s.out, text) // If the terminal is gone, the next read fails.
}

func move(b *strings.Builder, cells int, direction byte) {
	if cells > 0 {
		fmt.Fprintf(b, "\x1b[%d%c", cells, direction)
	}
}
