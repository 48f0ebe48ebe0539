package aggregate

import (
	"math"
	"strings"
)

// letters returns the function lower or upper, which converts ASCII letters only. from and to are 'A' and 'a', in
// either order.
func letters(from, to byte) function {
	return function{argsMin: 1, argsMax: 1, call: func(r *run, a []Value) Value {
		if a[0].Kind != String || !r.takeForRow(len(a[0].text)) {
			return null()
		}
		b := []byte(a[0].text)
		for i, c := range b {
			if c-from < 26 {
				b[i] = c - from + to
			}
		}
		return text(string(b))
	}}
}

func strlen(_ *run, a []Value) Value { return number(float64(len(a[0].String()))) }

func startsWith(_ *run, a []Value) Value {
	return boolean(strings.HasPrefix(a[0].String(), a[1].String()))
}

// contains returns the number of occurrences of a[1] in a[0]. The empty string occurs at every byte boundary.
func contains(_ *run, a []Value) Value {
	s, part := a[0].String(), a[1].String()
	if part == "" {
		return number(float64(len(s) + 1))
	}
	return number(float64(strings.Count(s, part)))
}

// substr returns a substring by byte offset and length. A negative offset counts from the end, and a length of -n
// leaves out the last n bytes.
func substr(r *run, a []Value) Value {
	s := a[0].String()
	offset, offsetOK := a[1].toNumber()
	length, lengthOK := a[2].toNumber()
	if !offsetOK || !lengthOK || math.IsNaN(offset) || math.IsNaN(length) {
		return null()
	}
	if offset = math.Trunc(offset); offset < 0 {
		offset += float64(len(s))
	}
	if offset < 0 || offset > float64(len(s)) {
		return text("")
	}
	s = s[int(offset):]
	if length = math.Trunc(length); length < 0 {
		length += float64(len(s))
	}
	return piece(r, s[:int(min(max(length, 0), float64(len(s))))])
}

// piece returns a copy of the substring s, so that the value does not keep the whole source string in memory.
func piece(r *run, s string) Value {
	if !r.takeForRow(len(s)) {
		return null()
	}
	return text(strings.Clone(s))
}

func concat(r *run, a []Value) Value {
	parts := make([]string, len(a))
	for i, v := range a {
		parts[i] = v.String()
	}
	return join(r, parts)
}

func join(r *run, parts []string) Value {
	total := 0
	for _, part := range parts {
		total += len(part)
	}
	if !r.takeForRow(total) { // Count the total at once: each part may fit into the free memory while their sum does not.
		return null()
	}
	return text(strings.Join(parts, ""))
}

// formatString replaces each %s in its first argument with the next of the remaining arguments.
func formatString(r *run, a []Value) Value {
	if !a[0].isScalar() {
		return null()
	}
	var parts []string
	for rest, args := a[0].String(), a[1:]; ; rest = rest[1:] {
		var before string
		var found bool
		before, rest, found = strings.Cut(rest, "%")
		switch {
		case !found:
			return join(r, append(parts, before))
		case !r.takeForRow(2 * valueBytes):
			return null()
		case strings.HasPrefix(rest, "%"):
			parts = append(parts, before, "%")
		case !strings.HasPrefix(rest, "s") || len(args) == 0:
			r.err = errFormat
			return null()
		case args[0].isNil():
			parts, args = append(parts, before, "(null)"), args[1:]
		default:
			parts, args = append(parts, before, args[0].String()), args[1:]
		}
	}
}

// split splits a[0] at any of the characters in a[1], trims the characters in a[2] from each piece, and returns the
// list of non-empty pieces.
func split(r *run, a []Value) Value {
	separators, trimmed := ",", " "
	if len(a) > 1 {
		separators = a[1].String()
	}
	if len(a) > 2 {
		trimmed = a[2].String()
	}
	var items []Value
	steps := (len(separators) + len(trimmed)) / 64 // steps is the work charged for each character of the string.
	isSeparator := func(c rune) bool { return !r.step(steps) || strings.ContainsRune(separators, c) }
	for part := range strings.FieldsFuncSeq(a[0].String(), isSeparator) {
		if part = strings.Trim(part, trimmed); part != "" && r.takeForRow(valueBytes) {
			items = append(items, piece(r, part))
		}
	}
	return listOf(items)
}
