package lua

import (
	"fmt"
	"strconv"
	"strings"
)

// token is the kind of a lexical token. A value below 256 is a single character that stands for itself.
type token uint16

const (
	tokAnd token = iota + 256
	tokBreak
	tokDo
	tokElse
	tokElseif
	tokEnd
	tokFalse
	tokFor
	tokFunction
	tokIf
	tokIn
	tokLocal
	tokNil
	tokNot
	tokOr
	tokRepeat
	tokReturn
	tokThen
	tokTrue
	tokUntil
	tokWhile
	tokConcat
	tokDots
	tokEqual
	tokNotEqual
	tokLessEqual
	tokGreaterEqual
	tokNumber
	tokName
	tokString
	tokEOF // the end of the source
)

var tokenNames = [...]string{
	"and", "break", "do", "else", "elseif", "end", "false", "for", "function", "if", "in", "local", "nil", "not", "or",
	"repeat", "return", "then", "true", "until", "while", "..", "...", "==", "~=", "<=", ">=",
	"<number>", "<name>", "<string>", "<eof>",
}

func (t token) String() string {
	switch {
	case t >= 256:
		return tokenNames[t-256]
	case t < ' ' || t == 127:
		return "char(" + strconv.Itoa(int(t)) + ")"
	}
	return string([]byte{byte(t)})
}

// word is one token of the source, with its value and its byte offsets.
type word struct {
	token
	number float64
	// text is the value of a name or string.
	text       *str
	start, end int
}

// lexer splits the source into tokens (words), with one token of lookahead on request.
type lexer struct {
	heap   *heap
	source string
	// chunk is the chunk name, for error messages.
	chunk string
	// at is the offset of the next byte in source.
	at int
	// line is the line of the last token read.
	line int
	// lastLine is the line of the last token that the parser has consumed.
	lastLine int
	// word is the current token.
	word     word
	ahead    word
	hasAhead bool
	// buffer collects a long string, or a string with escapes, while it is read.
	buffer []byte
}

// next advances to the next token.
func (l *lexer) next() {
	l.lastLine = l.line
	if l.hasAhead {
		l.word, l.hasAhead = l.ahead, false
		return
	}
	l.read(&l.word)
}

func (l *lexer) lookahead() token {
	l.read(&l.ahead)
	l.hasAhead = true
	return l.ahead.token
}

// fail raises a syntax error. near is the source text to quote in the message, or "" for none.
func (l *lexer) fail(text, near string) {
	m := fmt.Sprintf("%s:%d: %s", shownChunk(l.chunk, syntaxChunkBytes), l.line, text)
	if near != "" {
		near, _, _ = strings.Cut(near, "\x00") // C would stop printing at a NUL.
		m += " near '" + near + "'"
	}
	panic(&Error{Value: l.heap.text(m), Line: l.line})
}

// failHere raises a syntax error at the current token.
func (l *lexer) failHere(text string) { l.fail(text, l.shown()) }

// shown returns the current token's source text for error messages. A string's escapes are resolved.
func (l *lexer) shown() string {
	w := &l.word
	switch w.token {
	case tokName, tokNumber:
		return l.source[w.start:w.end]
	case tokString:
		fence := 1
		if l.source[w.start] == '[' {
			fence = 2 + strings.IndexByte(l.source[w.start+1:], '[')
		}
		return l.source[w.start:w.start+fence] + w.text.text() + l.source[w.end-fence:w.end]
	}
	if w.token == 0 {
		return "" // PUC Lua treats token 0 as no token, and quotes nothing.
	}
	return w.token.String()
}

// peek returns the byte n positions after the current one, or 0 past the end.
func (l *lexer) peek(n int) byte {
	if l.at+n < len(l.source) {
		return l.source[l.at+n]
	}
	return 0
}

func (l *lexer) read(w *word) {
	l.skipBlanks()
	w.start = l.at
	if l.at == len(l.source) {
		w.token, w.end = tokEOF, l.at
		return
	}
	c := l.source[l.at]
	switch {
	case isLetter(c):
		l.name(w)
	case isDigit(c), c == '.' && isDigit(l.peek(1)):
		l.number(w)
	case c == '"' || c == '\'':
		l.quoted(w, c)
	case c == '[' && (l.peek(1) == '[' || l.peek(1) == '='):
		if level, ok := l.fence('['); ok {
			w.token, w.text = tokString, l.long(level, "string")
		} else if level > 0 {
			l.at += level + 1
			l.fail("invalid long string delimiter", l.source[w.start:l.at])
		}
	default:
		l.symbol(w, c)
	}
	w.end = l.at
}

// skipBlanks skips whitespace and comments, and counts lines.
func (l *lexer) skipBlanks() {
	for l.at < len(l.source) {
		switch c := l.source[l.at]; {
		case c == '\n' || c == '\r':
			l.newline()
		case c == ' ' || c >= '\t' && c <= '\r':
			l.at++
		case c == '-' && l.peek(1) == '-':
			l.comment()
		default:
			return
		}
	}
}

// newline skips one line ending: \n, \r, or both in either order.
func (l *lexer) newline() {
	c := l.source[l.at]
	l.at++
	if d := l.peek(0); (d == '\n' || d == '\r') && d != c {
		l.at++
	}
	l.line++
}

func (l *lexer) comment() {
	l.at += 2
	if l.peek(0) == '[' {
		if level, ok := l.fence('['); ok {
			l.long(level, "comment")
			return
		}
	}
	for l.at < len(l.source) && l.source[l.at] != '\n' && l.source[l.at] != '\r' {
		l.at++
	}
}

// fence reports whether a long bracket such as [==[ or ]==] starts here. level is its number of equals signs.
func (l *lexer) fence(bracket byte) (level int, ok bool) {
	for l.peek(1+level) == '=' {
		level++
	}
	return level, l.peek(1+level) == bracket
}

// long reads a string or comment between long brackets.
func (l *lexer) long(level int, what string) *str {
	l.at += level + 2
	if c := l.peek(0); l.at < len(l.source) && (c == '\n' || c == '\r') {
		l.newline()
	}
	l.buffer = l.buffer[:0]
	for {
		if l.at == len(l.source) {
			l.fail("unfinished long "+what, tokEOF.String())
		}
		switch c := l.source[l.at]; c {
		case ']':
			if n, ok := l.fence(']'); ok && n == level {
				l.at += level + 2
				if what == "comment" {
					return nil
				}
				return l.heap.name(string(l.buffer))
			}
		case '\n', '\r':
			l.newline()
			l.buffer = append(l.buffer, '\n')
			continue
		}
		l.buffer = append(l.buffer, l.source[l.at])
		l.at++
	}
}

func (l *lexer) name(w *word) {
	i := l.at + 1
	for i < len(l.source) && (isLetter(l.source[i]) || isDigit(l.source[i])) {
		i++
	}
	t := l.source[l.at:i]
	l.at = i
	if w.token = keyword(t); w.token == tokName {
		w.text = l.heap.name(t)
	}
}

// keyword returns the token for t if it is a reserved word, or else tokName.
func keyword(t string) token {
	switch t {
	case "and":
		return tokAnd
	case "break":
		return tokBreak
	case "do":
		return tokDo
	case "else":
		return tokElse
	case "elseif":
		return tokElseif
	case "end":
		return tokEnd
	case "false":
		return tokFalse
	case "for":
		return tokFor
	case "function":
		return tokFunction
	case "if":
		return tokIf
	case "in":
		return tokIn
	case "local":
		return tokLocal
	case "nil":
		return tokNil
	case "not":
		return tokNot
	case "or":
		return tokOr
	case "repeat":
		return tokRepeat
	case "return":
		return tokReturn
	case "then":
		return tokThen
	case "true":
		return tokTrue
	case "until":
		return tokUntil
	case "while":
		return tokWhile
	}
	return tokName
}

func (l *lexer) number(w *word) {
	start := l.at
	for isDigit(l.peek(0)) || l.peek(0) == '.' {
		l.at++
	}
	if c := l.peek(0); c == 'e' || c == 'E' {
		l.at++
		if c := l.peek(0); c == '+' || c == '-' {
			l.at++
		}
	}
	for isLetter(l.peek(0)) || isDigit(l.peek(0)) {
		l.at++
	}
	t := l.source[start:l.at]
	w.token = tokNumber
	if len(t) == 1 {
		w.number = float64(t[0] - '0')
		return
	}
	f, ok := parseNumber(t)
	if !ok {
		l.fail("malformed number", t)
	}
	w.number = f
}

// quoted reads a string between quotes.
func (l *lexer) quoted(w *word, quote byte) {
	w.token = tokString
	l.at++
	start := l.at
	for l.at < len(l.source) { // Most strings have no escapes, and need no buffer.
		switch l.source[l.at] {
		case quote:
			w.text = l.heap.name(l.source[start:l.at])
			l.at++
			return
		case '\\', '\n', '\r':
			l.buffer = append(l.buffer[:0], l.source[start:l.at]...)
			l.escaped(w, quote)
			return
		}
		l.at++
	}
	l.fail("unfinished string", tokEOF.String())
}

// escaped reads the rest of a quoted string, from its first escape on.
func (l *lexer) escaped(w *word, quote byte) {
	for l.at < len(l.source) {
		switch c := l.source[l.at]; c {
		case quote:
			w.text = l.heap.name(string(l.buffer))
			l.at++
			return
		case '\n', '\r':
			l.fail("unfinished string", string(quote)+string(l.buffer))
		case '\\':
			l.at++
			l.escape(quote)
		default:
			l.buffer = append(l.buffer, c)
			l.at++
		}
	}
	l.fail("unfinished string", tokEOF.String())
}

func (l *lexer) escape(quote byte) {
	if l.at == len(l.source) {
		return
	}
	c := l.source[l.at]
	switch {
	case c == '\n' || c == '\r':
		l.newline()
		l.buffer = append(l.buffer, '\n')
	case isDigit(c):
		n := 0
		for i := 0; i < 3 && isDigit(l.peek(0)); i++ {
			n = n*10 + int(l.peek(0)-'0')
			l.at++
		}
		if n > 255 {
			l.fail("escape sequence too large", string(quote)+string(l.buffer))
		}
		l.buffer = append(l.buffer, byte(n))
	default:
		if i := strings.IndexByte("abfnrtv", c); i >= 0 {
			c = "\a\b\f\n\r\t\v"[i]
		}
		l.buffer = append(l.buffer, c)
		l.at++
	}
}

func (l *lexer) symbol(w *word, c byte) {
	w.token = token(c)
	l.at++
	switch d := l.peek(0); {
	case c == '=' && d == '=':
		w.token = tokEqual
	case c == '~' && d == '=':
		w.token = tokNotEqual
	case c == '<' && d == '=':
		w.token = tokLessEqual
	case c == '>' && d == '=':
		w.token = tokGreaterEqual
	case c == '.' && d == '.':
		w.token = tokConcat
		if l.peek(1) == '.' {
			w.token = tokDots
			l.at++
		}
	default:
		return
	}
	l.at++
}

func isLetter(c byte) bool { return c|0x20 >= 'a' && c|0x20 <= 'z' || c == '_' }
func isDigit(c byte) bool  { return c >= '0' && c <= '9' }

// shownChunk formats a chunk name for messages, shortened as PUC does to fit a buffer of size bytes.
func shownChunk(name string, size int) string {
	name, _, _ = strings.Cut(name, "\x00")
	if name != "" && name[0] == '=' {
		return name[1:min(len(name), size)]
	}
	if name != "" && name[0] == '@' {
		if name = name[1:]; len(name) > size-8 {
			name = "..." + name[len(name)-(size-8):]
		}
		return name
	}
	line, _, cut := strings.Cut(name, "\n")
	if i := strings.IndexByte(line, '\r'); i >= 0 {
		line, cut = line[:i], true
	}
	if room := size - len(` [string "..."] `) - 1; len(line) > room {
		line, cut = line[:room], true
	}
	if cut {
		line += "..."
	}
	return `[string "` + line + `"]`
}

// PUC's buffer sizes for a chunk name, in syntax errors and in runtime errors.
const (
	syntaxChunkBytes = 80
	chunkBytes       = 60
)
