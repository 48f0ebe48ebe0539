// Package warning declares what a sentinel can find wrong, each once: with a stable code, a text and a remedy.
// CKQUORUM, the records of SENTINEL PRIMARY, the log, HISTORY and docs/troubleshooting.md all take their words from
// here. The package is pure.
//
// Start reading at kinds.go, which is the table; Log decides when a warning is repeated.
package warning

import (
	"slices"
	"strconv"
	"strings"
)

// listedMax is how many items a message names.
const listedMax = 5

// Kind is one declared problem.
type Kind struct {
	Code     string // released codes never change: operators search for them and alert on them
	Obstacle bool   // while it lasts, this sentinel cannot have the primary failed over
	Text     string // what is wrong; each <placeholder> takes one argument of With
	Remedy   string // what an operator can do; its placeholders follow those of Text
}

func declare(obstacle bool, code, text, remedy string) *Kind {
	return &Kind{Code: code, Obstacle: obstacle, Text: text, Remedy: remedy}
}

// Warning is one occurrence of a problem. The zero value means that all is well, so cmp.Or picks the first of several.
type Warning struct {
	Kind *Kind
	text string
}

// With fills the placeholders in order. The arguments may come from the network: the result is one printable line.
func (k *Kind) With(args ...string) Warning {
	text, rest := "", k.Text+"; "+k.Remedy
	for _, arg := range args {
		before, after, _ := strings.Cut(rest, "<")
		_, rest, _ = strings.Cut(after, ">")
		text += before + arg
	}
	return Warning{k, printable(text + rest + " [" + k.Code + "]")}
}

// Found reports whether there is a problem.
func (w Warning) Found() bool { return w.Kind != nil }

// String is "text; remedy [code]", or "" if all is well.
func (w Warning) String() string { return w.text }

// About puts a subject in front of the text.
func (w Warning) About(subject string) Warning {
	if w.Found() {
		w.text = printable(subject) + " " + w.text
	}
	return w
}

// List words the first few items, and counts the rest.
func List[T any](items []T, separator string, word func(T) string) string {
	var parts []string
	for _, item := range items[:min(len(items), listedMax)] {
		parts = append(parts, word(item))
	}
	if more := len(items) - listedMax; more > 0 {
		parts = append(parts, "and "+strconv.Itoa(more)+" more")
	}
	return strings.Join(parts, separator)
}

// Join lists the warnings that were found; "" if there are none.
func Join(list ...Warning) string {
	return List(slices.DeleteFunc(list, func(w Warning) bool { return !w.Found() }), "; ", Warning.String)
}

// printable replaces what would end a line of the protocol or of a log.
func printable(s string) string {
	return strings.Map(func(r rune) rune {
		if r < ' ' || r == 0x7f {
			return '?'
		}
		return r
	}, s)
}
