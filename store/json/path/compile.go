package path

import (
	"bytes"
	"cmp"
	"math"
	"slices"
	"strings"

	"valkey/store/json"
)

// compiler parses a path's text from left to right. Its methods add steps to the Path.
type compiler struct {
	*Path
	// text is the input not yet consumed.
	text []byte
}

func (c *compiler) add(s step) { c.steps = append(c.steps, s) }

// peek returns the next byte, 0 at the end.
func (c *compiler) peek() byte {
	if len(c.text) == 0 {
		return 0
	}
	return c.text[0]
}

func (c *compiler) sees(token string) bool {
	return len(c.text) >= len(token) && string(c.text[:len(token)]) == token
}

func (c *compiler) take(token string) bool {
	ok := c.sees(token)
	if ok {
		c.text = c.text[len(token):]
	}
	return ok
}

func (c *compiler) skipSpaces() {
	for c.take(" ") {
		continue
	}
}

// takeSpaced is like take, but also skips spaces before and after the token.
func (c *compiler) takeSpaced(token string) bool {
	c.skipSpaces()
	ok := c.take(token)
	c.skipSpaces()
	return ok
}

func (c *compiler) expect(token string) error {
	if !c.takeSpaced(token) {
		return ErrSyntax
	}
	return nil
}

// takeWhile consumes and returns the leading bytes that wanted accepts.
func (c *compiler) takeWhile(wanted func(byte) bool) (run []byte) {
	n := 0
	for n < len(c.text) && wanted(c.text[n]) {
		n++
	}
	run, c.text = c.text[:n], c.text[n:]
	return run
}

// takeDot consumes a single dot, but not the start of "..".
func (c *compiler) takeDot() bool { return !c.sees("..") && c.take(".") }

func (c *compiler) path() (err error) {
	if !c.take("$") {
		c.takeDot()
	}
	for len(c.text) > 0 && err == nil {
		if c.take("..") {
			err = c.descent()
		} else {
			c.take(".")
			err = c.selector()
		}
		if err != nil {
			break
		}
		// After a step that can branch, the rest is parsed as a path of its own, so it may begin with "$" or ".".
		if op := c.steps[len(c.steps)-1].op; op == opMember || op == opIndex {
			continue
		}
		if c.take("$") {
			c.add(step{op: opRoot})
		} else {
			c.takeDot()
		}
	}
	return err
}

func (c *compiler) descent() error {
	c.descents++
	if c.descents > descentsMax {
		return errDescents
	}
	if c.sees(".") {
		return errDots
	}
	c.add(step{op: opDescend})
	return nil
}

func (c *compiler) selector() error {
	switch {
	case c.take("["):
		return c.bracket()
	case !c.take("*"):
		return c.bareMember()
	}
	c.takeDot()
	if c.take("[?") { // In "*[?...]", the wildcard only checks that the value is an array.
		c.add(step{op: opArray, err: ErrSyntax})
		return c.filter()
	}
	c.add(step{op: opAll})
	return nil
}

func (c *compiler) bareMember() error {
	name, err := c.bareName()
	if err == nil {
		c.names = append(c.names, name)
		c.add(step{op: opMember, from: len(c.names) - 1})
	}
	return err
}

var endsName = func() (set [256]bool) {
	for _, c := range []byte(`.[]()<>=!'" |&`) {
		set[c] = true
	}
	return set
}()

func (c *compiler) bareName() ([]byte, error) {
	if name := c.takeWhile(func(b byte) bool { return !endsName[b] }); len(name) > 0 {
		return name, nil
	}
	return nil, errName
}

// bracket parses a bracketed selector, after its opening bracket.
func (c *compiler) bracket() error {
	c.skipSpaces()
	switch {
	case len(c.text) == 0:
		return errEmpty
	case c.sees(","):
		return ErrSyntax
	case c.take("?"):
		return c.filter()
	case c.sees(`"`), c.sees(`'`):
		return c.members()
	case !c.take("*"):
		return c.elements()
	case !c.takeSpaced("]"):
		return ErrSyntax
	case c.take("[?"):
		return c.filter()
	}
	c.add(step{op: opAll})
	return nil
}

func (c *compiler) members() error {
	s := step{op: opMembers, from: len(c.names)}
	for more := true; more; more = c.takeSpaced(",") {
		name, err := c.quotedName()
		if err != nil {
			return err
		}
		c.names = append(c.names, name)
	}
	if !c.takeSpaced("]") {
		return ErrSyntax
	}
	if s.to = len(c.names); s.to-s.from == 1 {
		s.op = opMember
	} else {
		c.repeats *= mostEqual(c.names[s.from:], bytes.Compare)
		if c.repeats > repeatsMax {
			return errRepeats
		}
	}
	c.add(s)
	return nil
}

// mostEqual returns how often the most frequent item occurs.
func mostEqual[T any](list []T, compare func(a, b T) int) (most int) {
	var room [8]T
	sorted, run := append(room[:0], list...), 0
	slices.SortFunc(sorted, compare)
	for i := range sorted {
		if i > 0 && compare(sorted[i-1], sorted[i]) != 0 {
			run = 0
		}
		run++
		most = max(most, run)
	}
	return most
}

// quoted consumes a string and returns it with its quotes. It ends at the first unescaped matching quote; closed is
// false if there is none.
func (c *compiler) quoted() (text []byte, closed bool) {
	n := 1
	for ; n < len(c.text) && !closed; n++ {
		closed = c.text[n] == c.text[0]
		if c.text[n] == '\\' && n+1 < len(c.text) {
			n++
		}
	}
	text, c.text = c.text[:n], c.text[n:]
	return text, closed
}

func (c *compiler) literal(text []byte) (json.Value, error) {
	c.literals.Lenient = true
	v, err := c.literals.Parse(text, 0)
	if err != nil {
		return v, ErrLiteral
	}
	return v, nil
}

func (c *compiler) quotedName() ([]byte, error) {
	quote := c.peek()
	if quote != '"' && quote != '\'' {
		return nil, ErrSyntax
	}
	text, closed := c.quoted()
	switch {
	case quote == '"':
		v, err := c.literal(text)
		if err != nil {
			return nil, err
		}
		return v.Text(new([]byte)), nil
	case !closed, c.reading == AsRedis && hasUnknownEscape(text):
		return nil, ErrSyntax
	}
	return unescapeName(text[1 : len(text)-1]), nil
}

// nameEscapes lists the characters that may follow a backslash in a single-quoted name.
const nameEscapes = `\tbfnr'`

func hasUnknownEscape(text []byte) bool {
	for i := 0; i+1 < len(text); i++ {
		if text[i] != '\\' {
			continue
		}
		i++
		if strings.IndexByte(nameEscapes, text[i]) < 0 {
			return true
		}
	}
	return false
}

// unescapeName decodes the content of a single-quoted name. A backslash that begins no known escape is kept.
func unescapeName(text []byte) []byte {
	if bytes.IndexByte(text, '\\') < 0 {
		return text
	}
	name := make([]byte, 0, len(text))
	for i := 0; i < len(text); i++ {
		b := text[i]
		if b == '\\' && i+1 < len(text) {
			if at := strings.IndexByte(nameEscapes, text[i+1]); at >= 0 {
				b, i = "\\\t\b\f\n\r'"[at], i+1
			}
		}
		name = append(name, b)
	}
	return name
}

// indexMax caps parsed indexes. It exceeds any array's length, yet is small enough that sums do not overflow.
const indexMax = math.MaxInt / 16

func (c *compiler) index() (n int, err error) {
	negative := c.take("-")
	if !negative {
		c.take("+")
	}
	digits := c.takeWhile(func(b byte) bool { return b-'0' <= 9 })
	if len(digits) == 0 {
		return 0, errIndex
	}
	for _, d := range digits {
		n = min(n*10+int(d-'0'), indexMax)
	}
	c.skipSpaces()
	if negative {
		return -n, nil
	}
	return n, nil
}

// elements reads an index, a union or a slice.
func (c *compiler) elements() (err error) {
	first := 0
	if !c.sees(":") {
		if first, err = c.index(); err != nil {
			return err
		}
	}
	switch {
	case c.takeSpaced(":"):
		c.add(step{op: opArray, err: ErrNotArray})
		return c.slice(first)
	case c.sees(","):
		c.add(step{op: opArray, err: ErrNotArray})
		return c.union(first)
	case !c.takeSpaced("]"):
		return ErrSyntax
	}
	c.add(step{op: opIndex, from: first})
	return nil
}

// slice parses a slice, after its first colon.
func (c *compiler) slice(from int) (err error) {
	s := step{op: opSlice, from: from, to: indexMax, stride: 1}
	if !c.sees("]") && !c.sees(":") {
		s.to, err = c.index()
	}
	if err == nil && c.takeSpaced(":") && !c.sees("]") {
		s.stride, err = c.index()
	}
	switch {
	case err != nil:
		return err
	case !c.takeSpaced("]"):
		return ErrSyntax
	case s.stride == 0:
		return errStride
	case s.stride < 0 && c.reading == AsRedis && (s.from == 0 || s.to == indexMax):
		// A backward slice with a default bound would find nothing.
		return ErrSyntax
	}
	c.add(s)
	return nil
}

func (c *compiler) union(first int) error {
	s := step{op: opIndexes, from: len(c.indexes)}
	c.indexes = append(c.indexes, first)
	for c.takeSpaced(",") {
		if c.sees(",") || c.sees("]") {
			return ErrSyntax
		}
		n, err := c.index()
		if err != nil {
			return err
		}
		c.indexes = append(c.indexes, n)
	}
	if !c.takeSpaced("]") {
		return ErrSyntax
	}
	s.to = len(c.indexes)
	list := c.indexes[s.from:]
	c.repeats *= mostEqual(list, cmp.Compare[int])
	if slices.Min(list) < 0 && slices.Max(list) >= 0 {
		c.repeats *= 2 // A negative and a non-negative index can select the same element.
	}
	if c.repeats > repeatsMax {
		return errRepeats
	}
	c.add(s)
	return nil
}
