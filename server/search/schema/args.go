package schema

import (
	"errors"
	"math"
	"strconv"
	"strings"
)

// Args reads the arguments of a search command from left to right.
type Args struct {
	Words []string
	// At is the index in Words of the next word to read.
	At int
}

// ArgsOf copies a command's arguments.
func ArgsOf(argv [][]byte) *Args {
	a := &Args{Words: make([]string, len(argv))}
	for i, arg := range argv {
		a.Words[i] = string(arg)
	}
	return a
}

// More reports whether a word is left.
func (a *Args) More() bool { return a.At < len(a.Words) }

// Left returns how many words are left.
func (a *Args) Left() int { return len(a.Words) - a.At }

// Take skips the next word if it equals word, ignoring case, and reports whether it did.
func (a *Args) Take(word string) bool {
	if a.More() && strings.EqualFold(a.Words[a.At], word) {
		a.At++
		return true
	}
	return false
}

// Next returns the next word.
func (a *Args) Next() (string, error) {
	if !a.More() {
		return "", ErrMissingArgument
	}
	a.At++
	return a.Words[a.At-1], nil
}

// Int returns the next word as a number that is not negative.
func (a *Args) Int() (int, error) {
	word, err := a.Next()
	if err != nil {
		return 0, err
	}
	return Count(word)
}

// Float parses the next word as a number from 0 to most.
func (a *Args) Float(most float64) (float64, error) {
	word, err := a.Next()
	if err != nil {
		return 0, err
	}
	return Amount(word, most)
}

// OneOf consumes the next word and returns the entry of words that it equals, ignoring case. Any other word is an
// error.
func (a *Args) OneOf(words ...string) (string, error) {
	for _, w := range words {
		if a.Take(w) {
			return w, nil
		}
	}
	word, err := a.Next()
	if err != nil {
		return "", err
	}
	return "", errUnknown(word)
}

// List reads a count and returns that number of following words. whole is false if fewer words follow.
func (a *Args) List() (words []string, whole bool, err error) {
	n, err := a.Int()
	if err != nil || n > a.Left() {
		return nil, false, err
	}
	a.At += n
	return a.Words[a.At-n : a.At], true, nil
}

// Amount parses a floating-point number from 0 to most.
func Amount(word string, most float64) (float64, error) {
	switch v, err := strconv.ParseFloat(word, 64); {
	case err != nil, math.IsNaN(v):
		return 0, errNumber(word)
	case v < 0, v > most:
		return 0, errBounds(word)
	default:
		return v, nil
	}
}

// Count parses a non-negative integer. It caps the result so that adding two counts cannot overflow.
func Count(word string) (int, error) {
	n, err := strconv.ParseInt(word, 10, 64)
	switch {
	case errors.Is(err, strconv.ErrRange), err == nil && n < 0:
		return 0, errBounds(word)
	case err != nil:
		return 0, errNumber(word)
	}
	return int(min(n, math.MaxInt/2)), nil
}
