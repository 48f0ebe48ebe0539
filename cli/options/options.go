// Package options parses the command lines of valkey-cli and valkey-benchmark. Their rules differ from those of package
// flag and similar libraries. An option may be a letter or a word, with one dash or two. It takes its value only from
// the next word. The first non-option word begins the command for the server, in which dashes are not special.
//
// A program declares its options in one Table, which also supplies them to its manual.Page. A Table's first entry must
// be a heading.
package options

import (
	"fmt"
	"slices"
	"strings"

	"valkey/cli/manual"
)

// Option is one option of a program whose settings are a T.
type Option[T any] struct {
	// Names lists the option's spellings, separated by spaces.
	Names string
	// Value is the manual's placeholder for the option's value, or "" if the option takes none.
	Value string
	// Text is the description in the manual. An option without one is hidden.
	Text string
	// Many makes the option take all following words as values, up to the next one that begins with a dash.
	Many bool
	// Set is called with each value, or with "" if the option takes none.
	Set func(*T, string) error
}

// Table lists a program's options in the order of its manual. An entry without Names is a heading.
type Table[T any] []Option[T]

// Error reports an unknown option, or one whose value is missing.
type Error struct{ Word string }

func (e *Error) Error() string {
	return fmt.Sprintf("Unrecognized option or bad number of args for: '%s'", e.Word)
}

// Parse reads options from the front of argv and returns what follows them. The error is an *Error, or what an option's
// Set returned.
func (t Table[T]) Parse(settings *T, argv []string) (rest []string, err error) {
	for len(argv) > 0 {
		word := argv[0]
		if word == "--" {
			return argv[1:], nil
		}
		if !strings.HasPrefix(word, "-") {
			return argv, nil
		}
		i := slices.IndexFunc(t, func(o Option[T]) bool { return slices.Contains(strings.Fields(o.Names), word) })
		if i < 0 {
			return nil, &Error{word}
		}
		value := ""
		argv = argv[1:]
		if t[i].Value != "" {
			if len(argv) == 0 {
				return nil, &Error{word}
			}
			value, argv = argv[0], argv[1:]
		}
		if err := t[i].Set(settings, value); err != nil {
			return nil, err
		}
		for t[i].Many && len(argv) > 0 && !strings.HasPrefix(argv[0], "-") {
			if err := t[i].Set(settings, argv[0]); err != nil {
				return nil, err
			}
			argv = argv[1:]
		}
	}
	return nil, nil
}

// Sections returns the options grouped under their headings, for a manual.Page.
func (t Table[T]) Sections() (all []manual.Section) {
	for _, o := range t {
		if o.Names == "" {
			all = append(all, manual.Section{Title: o.Text})
		} else if o.Text != "" {
			s := &all[len(all)-1]
			s.Terms = append(s.Terms, manual.Term{Names: strings.Fields(o.Names), Value: o.Value, Text: o.Text})
		}
	}
	return all
}

// Switch returns the Set function for an option without a value.
func Switch[T any](set func(*T)) func(*T, string) error {
	return func(settings *T, _ string) error {
		set(settings)
		return nil
	}
}

// Text returns the Set function for an option that takes a string.
func Text[T any](field func(*T) *string) func(*T, string) error {
	return func(settings *T, value string) error {
		*field(settings) = value
		return nil
	}
}

// Int returns the Set function for an option that takes an integer. Like Valkey's tools, it parses the leading digits,
// and uses 0 if there are none.
func Int[T any](field func(*T) *int) func(*T, string) error {
	return func(settings *T, value string) error {
		*field(settings) = Atoi(value)
		return nil
	}
}

// Atoi works like C's atoi: it returns the number at the start of s, or 0 if there is none. It clamps the result to 32
// bits.
func Atoi(s string) int {
	const most = 1<<31 - 1
	s = strings.TrimLeft(s, " \t")
	digits := strings.TrimLeft(s, "+-")
	if len(s)-len(digits) > 1 {
		return 0
	}
	n := 0
	for _, c := range []byte(digits) {
		if c < '0' || c > '9' {
			break
		}
		n = min(n*10+int(c-'0'), most)
	}
	if strings.HasPrefix(s, "-") {
		return -n
	}
	return n
}

// Message is an error worded as in Valkey's tools, whose messages people and scripts know. Unlike a usual Go error, it
// begins with a capital and may end with a full stop.
type Message string

func (m Message) Error() string { return string(m) }

// Sayf returns a formatted Message.
func Sayf(format string, args ...any) error { return Message(fmt.Sprintf(format, args...)) }
