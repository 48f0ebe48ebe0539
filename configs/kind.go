package configs

import (
	"fmt"
	"strings"
)

// lineKind is the type of a directive's value: it parses the value from a file's line, and formats it again. The field
// argument of its methods points to the directive's field in a Server or a Sentinel.
type lineKind interface {
	// set parses args, the words after the directive's name, into field. There is exactly one word, except for MultiArg
	// directives and sentinel directives that declare otherwise. An error has Valkey's text, and may leave the field in
	// any state.
	set(field any, args []string) error
	// lines formats the value as lines of a file. If it returns none, a rewrite removes the directive from the file.
	lines(field any) []line
}

// kind is a type of directive that supports CONFIG GET and SET, in addition to parsing its line (lineKind).
type kind interface {
	lineKind
	// reset sets the default.
	reset(field any)
	// get formats the value as CONFIG GET shows it.
	get(field any) string
}

// line is the text after the directive's name on a line of the file. Unless forced is set, as it is for a non-default
// value, a rewrite writes the line only in place of an existing one.
type line struct {
	text   string
	forced bool
}

// refusal is the error for an invalid value, in Valkey's words.
type refusal string

func (r refusal) Error() string { return string(r) }

const (
	errArgCount   = refusal("wrong number of arguments")
	errUnbalanced = refusal("Unbalanced quotes in configuration line")
	errNotDir     = refusal("Not a directory")
)

// yesno is a directive with a value of yes or no.
type yesno struct {
	def bool
	// check validates the value; nil accepts both.
	check func(bool) error
}

func (k yesno) reset(field any) { *field.(*bool) = k.def }

func (k yesno) set(field any, args []string) error {
	v := strings.EqualFold(args[0], "yes")
	if !v && !strings.EqualFold(args[0], "no") {
		return refusal("argument must be 'yes' or 'no'")
	}
	if k.check != nil {
		if err := k.check(v); err != nil {
			return err
		}
	}
	*field.(*bool) = v
	return nil
}

func (k yesno) get(field any) string {
	if *field.(*bool) {
		return "yes"
	}
	return "no"
}

func (k yesno) lines(field any) []line { return []line{{k.get(field), *field.(*bool) != k.def}} }

// text is a directive with any text as its value.
type text struct {
	def string
	// unset makes the empty string mean "not set", for which a rewrite writes no line.
	unset bool
	// check validates the value; nil accepts any.
	check func(string) error
}

func (k text) reset(field any) { *field.(*string) = k.def }

func (k text) set(field any, args []string) error {
	if k.check != nil {
		if err := k.check(args[0]); err != nil {
			return err
		}
	}
	*field.(*string) = args[0]
	return nil
}

func (k text) get(field any) string { return *field.(*string) }

func (k text) lines(field any) []line {
	v := *field.(*string)
	if k.unset && v == "" {
		return nil
	}
	return []line{{quote(v), v != k.def}}
}

// enum is a directive whose value is one of words. The value T(i) stands for words[i].
type enum[T ~int] struct {
	words []string
	def   T
}

func (k enum[T]) reset(field any) { *field.(*T) = k.def }

func (k enum[T]) set(field any, args []string) error {
	if i, ok := findWord(k.words, args[0]); ok {
		*field.(*T) = T(i)
		return nil
	}
	return errNotOneOf(k.words)
}

func (k enum[T]) get(field any) string { return enumName(k.words, *field.(*T)) }

func (k enum[T]) lines(field any) []line { return []line{{k.get(field), *field.(*T) != k.def}} }

func findWord(words []string, word string) (int, bool) {
	for i, w := range words {
		if strings.EqualFold(w, word) {
			return i, true
		}
	}
	return 0, false
}

func errNotOneOf(words []string) error {
	return refusal(fmt.Sprintf("argument(s) must be one of the following: %s", strings.Join(words, ", ")))
}
