// Package lineedit lets a person edit a line in a terminal, with Emacs keys, history, search, completion and hints.
//
// The line is a string of bytes, and every byte that is typed stays in it, valid UTF-8 or not: a key is its bytes, so
// an editor that drops or replaces one makes a command act on another key. The common libraries edit runes and cannot
// promise that. Only cursor movement and display look at characters (screen.go).
package lineedit

import (
	"bufio"
	"errors"
	"io"
	"slices"
	"strings"
)

// ErrInterrupted is returned for Ctrl-C.
var ErrInterrupted = errors.New("interrupted")

// Editor reads lines. The caller puts the terminal into raw mode for the duration of each ReadLine.
type Editor struct {
	In  *bufio.Reader
	Out io.Writer
	// Columns returns the terminal's current width.
	Columns func() int
	// Hint returns ASCII text to show after the line, or "".
	Hint func(line string) string
	// Expand returns the completions of line, through which Tab cycles.
	Expand func(line string) []string

	// killed is the text that was last cut, which Ctrl-Y inserts.
	killed string
}

// edit is the state of one ReadLine.
type edit struct {
	*Editor
	screen screen
	prompt string
	text   []byte
	// cursor is a byte offset into text.
	cursor int
	// lines is a copy of the history, with the new line last. Edits to its entries last until ReadLine returns.
	lines []string
	// at is the index in lines of the line being edited.
	at int
}

// ReadLine shows the prompt and returns the line that is entered. history has earlier lines, the oldest first. The
// error is io.EOF for Ctrl-D on an empty line; a line that was not finished with Enter is never returned.
func (e *Editor) ReadLine(prompt string, history []string) (string, error) {
	d := &edit{Editor: e, prompt: prompt, lines: append(slices.Clone(history), ""), at: len(history)}
	d.screen.out = e.Out
	k, err := d.next()
	for err == nil && k != enter && k != newline {
		switch {
		case k == ctrlC:
			err = ErrInterrupted
		case k == ctrlD && len(d.text) == 0:
			err = io.EOF
		case k == ctrlR:
			k, err = d.search()
		case k == tab && !d.isPasted():
			k, err = d.complete()
		default:
			d.apply(k)
			k, err = d.next()
		}
	}
	d.screen.finish(d.prompt, string(d.text), d.Columns())
	if err != nil {
		return "", err
	}
	return string(d.text), nil
}

// next returns the next key. It redraws the line only when no input is buffered, so that a paste takes linear time.
func (d *edit) next() (key, error) {
	if d.In.Buffered() == 0 {
		text := string(d.text)
		d.screen.draw(d.prompt, text, d.cursor, d.Hint(text), d.Columns())
	}
	return readKey(d.In)
}

// isPasted reports whether more text arrived together with the key just read, which suggests a paste.
func (d *edit) isPasted() bool {
	waiting, _ := d.In.Peek(min(d.In.Buffered(), 1)) // Peeking at buffered bytes cannot fail.
	return len(waiting) > 0 && waiting[0] > ' '
}

// apply carries out a key that edits or moves. Unknown control keys do nothing.
func (d *edit) apply(k key) {
	switch k {
	case left, ctrlB:
		d.cursor = charBefore(string(d.text), d.cursor)
	case right, ctrlF:
		d.cursor = charAfter(string(d.text), d.cursor)
	case wordLeft:
		d.cursor = d.wordBefore()
	case wordRight:
		d.cursor = d.wordAfter()
	case home, ctrlA:
		d.cursor = 0
	case end, ctrlE:
		d.cursor = len(d.text)
	case up, ctrlP:
		d.recall(d.at - 1)
	case down, ctrlN:
		d.recall(d.at + 1)
	case backspace, ctrlH:
		d.remove(charBefore(string(d.text), d.cursor), d.cursor)
	case del, ctrlD:
		d.remove(d.cursor, charAfter(string(d.text), d.cursor))
	case ctrlW:
		d.killed = d.remove(d.wordBefore(), d.cursor)
	case killWord:
		d.killed = d.remove(d.cursor, d.wordAfter())
	case ctrlU:
		d.killed = d.remove(0, d.cursor)
	case ctrlK:
		d.killed = d.remove(d.cursor, len(d.text))
	case ctrlY:
		d.insert([]byte(d.killed)...)
	case ctrlT:
		d.transpose()
	case ctrlL:
		d.screen.clear()
	default:
		if k.isText() {
			d.insert(byte(k))
		}
	}
}

func (d *edit) insert(text ...byte) {
	d.text = slices.Insert(d.text, d.cursor, text...)
	d.cursor += len(text)
}

func (d *edit) remove(from, to int) (removed string) {
	removed = string(d.text[from:to])
	d.text, d.cursor = slices.Delete(d.text, from, to), from
	return removed
}

func (d *edit) replace(line string) { d.text, d.cursor = []byte(line), len(line) }

// transpose swaps the characters on either side of the cursor, or the last two at the end of the line.
func (d *edit) transpose() {
	text := string(d.text)
	to := charAfter(text, d.cursor)
	second := d.remove(charBefore(text, to), to)
	d.cursor = charBefore(text, d.cursor)
	d.insert([]byte(second)...)
	d.cursor = to
}

func (d *edit) wordBefore() int {
	return strings.LastIndexByte(strings.TrimRight(string(d.text[:d.cursor]), " "), ' ') + 1
}

func (d *edit) wordAfter() int {
	rest := strings.TrimLeft(string(d.text[d.cursor:]), " ")
	word, _, _ := strings.Cut(rest, " ")
	return len(d.text) - len(rest) + len(word)
}

// recall switches to another line of the history, if there is one at that index.
func (d *edit) recall(at int) {
	if at >= 0 && at < len(d.lines) {
		d.lines[d.at] = string(d.text)
		d.at = at
		d.replace(d.lines[at])
	}
}

// complete cycles through the completions and back to what was typed. It returns the first key that is not Tab.
func (d *edit) complete() (k key, err error) {
	typed := string(d.text)
	choices := append(d.Expand(typed), typed)
	for i := 0; ; i++ {
		if len(choices) > 1 {
			d.replace(choices[i%len(choices)])
		}
		if k, err = d.next(); err != nil || k != tab {
			return k, err
		}
	}
}

// search implements Ctrl-R, the reverse incremental search of the history. It returns the key that ends the search. The
// match stays in the line, unless that key is Ctrl-G.
func (d *edit) search() (key, error) {
	defer func(prompt string) { d.prompt = prompt }(d.prompt)
	began := d.at
	query := ""
	state := ""
	for {
		d.prompt = "(" + state + "reverse-i-search)`" + query + "': "
		k, err := d.next()
		from := d.at
		switch {
		case err != nil:
			return k, err
		case k == ctrlR:
			from--
		case k == backspace, k == ctrlH:
			query, from = query[:charBefore(query, len(query))], began
		case k == ctrlG:
			d.recall(began)
			return k, nil
		case k.isText() && k != tab:
			query += string([]byte{byte(k)})
		default:
			return k, nil
		}
		for from >= 0 && !strings.Contains(d.lines[from], query) {
			from--
		}
		state = ""
		if from < 0 {
			state = "failed "
		}
		d.recall(from)
	}
}
