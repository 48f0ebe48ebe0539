package aggregate

import (
	"math"
	"strings"
)

// letters moves the ASCII letters from one case to the other.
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

// contains counts occurrences. The empty string occurs around every byte.
func contains(_ *run, a []Value) Value {
	s, part := a[0].String(), a[1].String()
	if part == "" {
		return number(float64(len(s) + 1))
	}
	return number(float64(strings.Count(s, part)))
}

// substr counts bytes. A negative offset is from the end, and a negative length leaves out so many at the end.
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

// piece copies a part of a string, which would otherwise keep all of it in memory.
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
	if !r.takeForRow(total) { // at once: each part may fit into the free memory while their sum does not
		return null()
	}
	return text(strings.Join(parts, ""))
}

// formatString replaces each %s of its first argument by the next one.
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

// split cuts a string at any of some characters, trims others from each piece, and lists those that are not empty.
func split(r *run, a []Value) Value {
	separators, trimmed := ",", " "
	if len(a) > 1 {
		separators = a[1].String()
	}
	if len(a) > 2 {
		trimmed = a[2].String()
	}
	var items []Value
	steps := (len(separators) + len(trimmed)) / 64 // for each character
	isSeparator := func(c rune) bool { return !r.step(steps) || strings.ContainsRune(separators, c) }
	for part := range strings.FieldsFuncSeq(a[0].String(), isSeparator) {
		if part = strings.Trim(part, trimmed); part != "" && r.takeForRow(valueBytes) {
			items = append(items, piece(r, part))
		}
	}
	return listOf(items)
}
