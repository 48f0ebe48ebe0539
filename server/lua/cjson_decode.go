package lua

import (
	"strconv"
	"strings"
)

// jsonToken is the kind of a token. Its value is the name that error messages use.
type jsonToken string

const (
	tokenObject    jsonToken = "T_OBJ_BEGIN"
	tokenObjectEnd jsonToken = "T_OBJ_END"
	tokenArray     jsonToken = "T_ARR_BEGIN"
	tokenArrayEnd  jsonToken = "T_ARR_END"
	tokenString    jsonToken = "T_STRING"
	tokenNumber    jsonToken = "T_NUMBER"
	tokenBool      jsonToken = "T_BOOLEAN"
	tokenNull      jsonToken = "T_NULL"
	tokenColon     jsonToken = "T_COLON"
	tokenComma     jsonToken = "T_COMMA"
	tokenEnd       jsonToken = "T_END"

	badToken   jsonToken = "invalid token"
	badNumber  jsonToken = "invalid number"
	badEscape  jsonToken = "invalid escape code"
	badUnicode jsonToken = "invalid unicode escape code"
	badString  jsonToken = "unexpected end of string"
)

// jsonDecoder decodes one JSON value, token by token. A zero byte ends the input, as in C.
type jsonDecoder struct {
	*jsonSettings
	state *State
	src   string
	// at is the offset in src after the current token.
	at int
	// start is the offset of the current token, or of the error within it.
	start int

	// value is the current token's value, if it is a string, a number, a boolean or null.
	value Value
	// key is set while the token being read should be an object key; see nextKey.
	key    bool
	buffer []byte
}

func (c *jsonSettings) decode(s *State) int {
	if s.Args() != 1 {
		s.ArgError(1, "expected 1 argument")
	}
	d := jsonDecoder{jsonSettings: c, state: s, src: s.ArgString(1)}
	if len(d.src) >= 2 && (d.src[0] == 0 || d.src[1] == 0) {
		s.Errorf("JSON parser does not support UTF-16 or UTF-32")
	}
	s.Push(d.read(d.next(), 0))
	if t := d.next(); t != tokenEnd {
		d.fail("the end", t)
	}
	return 1
}

func (d *jsonDecoder) fail(expected string, found jsonToken) { panic(d.unexpected(expected, found)) }

func (d *jsonDecoder) unexpected(expected string, found jsonToken) *Error {
	place := strconv.Itoa(d.start + 1)
	return d.state.failure(1, "Expected ", expected, " but found ", string(found), " at character ", place)
}

// read decodes the value that begins with token t. depth is the number of enclosing arrays and objects.
func (d *jsonDecoder) read(t jsonToken, depth int) Value {
	switch t {
	case tokenString, tokenNumber, tokenBool, tokenNull:
		return d.value
	case tokenArray:
		return d.array(depth + 1)
	case tokenObject:
		return d.object(depth + 1)
	}
	d.fail("value", t)
	return Value{}
}

// hold creates a table and pushes it on the stack, so that the memory accounting sees it while it is filled. It fails
// if the nesting exceeds decodeDepth, or would exceed PUC's limit on stack slots.
func (d *jsonDecoder) hold(depth, slots int) *Table {
	if s := d.state; depth > d.decodeDepth || s.top-s.base+slots > resultSlotsMax {
		s.Errorf("Found too many nested data structures (%d) at character %d", depth, d.at)
	}
	t := d.state.NewTable(0, 0)
	d.state.Push(t.Value())
	return t
}

func (d *jsonDecoder) array(depth int) Value {
	a := d.hold(depth, 2)
	t := d.next()
	for i := 1; t != tokenArrayEnd; i++ {
		a.SetInt(i, d.read(t, depth))
		if t = d.next(); t == tokenComma {
			if t = d.next(); t == tokenArrayEnd {
				d.fail("value", t)
			}
		} else if t != tokenArrayEnd {
			d.fail("comma or array end", t)
		}
	}
	d.state.Pop()
	return a.Value()
}

func (d *jsonDecoder) object(depth int) Value {
	o := d.hold(depth, 3)
	t := d.nextKey()
	for t != tokenObjectEnd {
		if t != tokenString {
			d.fail("object key string", t)
		}
		key := d.value
		if t = d.next(); t != tokenColon {
			d.fail("colon", t)
		}
		d.state.Push(key)
		o.Set(key, d.read(d.next(), depth))
		d.state.Pop()
		if t = d.next(); t == tokenComma {
			if t = d.nextKey(); t == tokenObjectEnd {
				d.fail("object key string", t)
			}
		} else if t != tokenObjectEnd {
			d.fail("comma or object end", t)
		}
	}
	d.state.Pop()
	return o.Value()
}

// nextKey is like next where an object key is expected. Keys repeat across objects, so short ones share their strings.
func (d *jsonDecoder) nextKey() jsonToken {
	d.key = true
	t := d.next()
	d.key = false
	return t
}

// next reads a token.
func (d *jsonDecoder) next() jsonToken {
	for d.at < len(d.src) && (d.src[d.at] == ' ' || d.src[d.at]-'\t' <= 1 || d.src[d.at] == '\r') {
		d.at++
	}
	d.start = d.at
	c := byteAt(d.src, d.at)
	if t := jsonSigns[c]; t != "" {
		d.at++
		return t
	}
	switch {
	case c == 0:
		return tokenEnd
	case c == '"':
		return d.text()
	case c == '-' || isDigit(c):
		if !d.decodeInvalid && invalidNumber(d.src[d.at:]) {
			return badNumber
		}
		return d.number()
	case d.word("true"):
		d.value = Bool(true)
		return tokenBool
	case d.word("false"):
		d.value = Bool(false)
		return tokenBool
	case d.word("null"):
		d.value = Light(0)
		return tokenNull
	case strings.IndexByte("iInN+", c) >= 0 && d.decodeInvalid && invalidNumber(d.src[d.at:]):
		return d.number()
	}
	return badToken
}

var jsonSigns = [256]jsonToken{
	'{': tokenObject, '}': tokenObjectEnd, '[': tokenArray, ']': tokenArrayEnd, ':': tokenColon, ',': tokenComma,
}

func (d *jsonDecoder) word(w string) bool {
	if !strings.HasPrefix(d.src[d.at:], w) {
		return false
	}
	d.at += len(w)
	return true
}

// invalidNumber reports whether t begins with a number that C's strtod accepts but JSON forbids.
func invalidNumber(t string) bool {
	if t[0] == '+' {
		return true
	}
	t = strings.TrimPrefix(t, "-")
	if byteAt(t, 0) == '0' {
		c := byteAt(t, 1)
		return c|0x20 == 'x' || isDigit(c)
	}
	return len(t) >= 3 && (strings.EqualFold(t[:3], "inf") || strings.EqualFold(t[:3], "nan"))
}

func (d *jsonDecoder) number() jsonToken {
	f, n := scanNumber(d.src[d.at:])
	if n == 0 {
		return badNumber
	}
	d.at += n
	d.value = Number(f)
	return tokenNumber
}

// text reads a string token. A string without escapes is copied only once, bypassing buffer.
func (d *jsonDecoder) text() jsonToken {
	d.at++
	from := d.at
	buffer := d.buffer[:0]
	for ; ; d.at++ {
		d.at = skipPlain(d.src, d.at)
		switch byteAt(d.src, d.at) {
		case '"':
			if len(buffer) == 0 && d.key {
				d.value = d.state.heap.name(d.src[from:d.at]).value()
			} else if len(buffer) == 0 {
				d.value = d.state.NewString(d.src[from:d.at])
			} else {
				buffer = append(buffer, d.src[from:d.at]...)
				d.value, d.buffer = d.state.NewBytes(buffer), buffer
			}
			d.at++
			return tokenString
		case 0:
			d.start = d.at
			return badString
		case '\\':
			buffer = append(buffer, d.src[from:d.at]...)
			r, n, bad := unescape(d.src[d.at+1:])
			if bad != "" {
				d.start = d.at
				return bad
			}
			buffer = append(buffer, string(r)...)
			d.at += n
			from = d.at + 1
		}
	}
}

// skipPlain returns the offset of the first quote, backslash or zero byte in t from at on, or len(t).
func skipPlain(t string, at int) int {
	for at < len(t) && t[at] != '"' && t[at] != '\\' && t[at] != 0 {
		at++
	}
	return at
}

// unescape decodes the escape sequence in t, which starts after the backslash. It returns the character and the number
// of bytes consumed, or an error token.
func unescape(t string) (r rune, n int, bad jsonToken) {
	switch c := byteAt(t, 0); c {
	case '"', '\\', '/':
		return rune(c), 1, ""
	case 'b':
		return '\b', 1, ""
	case 't':
		return '\t', 1, ""
	case 'n':
		return '\n', 1, ""
	case 'f':
		return '\f', 1, ""
	case 'r':
		return '\r', 1, ""
	case 'u':
		return unescapeUnicode(t[1:])
	}
	return 0, 0, badEscape
}

// unescapeUnicode decodes the four hex digits after \u, or a surrogate pair for a character beyond 0xffff.
func unescapeUnicode(t string) (r rune, n int, bad jsonToken) {
	high := hexadecimal(t)
	if high&0xf800 != 0xd800 || high < 0 {
		if high < 0 {
			return 0, 0, badUnicode
		}
		return high, 5, ""
	}
	if high >= 0xdc00 || !strings.HasPrefix(t[4:], `\u`) {
		return 0, 0, badUnicode
	}
	low := hexadecimal(t[6:])
	if low&^0x3ff != 0xdc00 {
		return 0, 0, badUnicode
	}
	return 0x10000 + (high&0x3ff)<<10 + low&0x3ff, 11, ""
}

// hexadecimal parses the first four bytes of t as hex digits, or returns -1.
func hexadecimal(t string) (r rune) {
	for i := range 4 {
		c := byteAt(t, i)
		if !isHex(c) {
			return -1
		}
		if !isDigit(c) {
			c += 9
		}
		r = r<<4 + rune(c&15)
	}
	return r
}
