package lua

import (
	"strings"
)

// matcher matches one pattern against one subject by backtracking, as PUC's Lua does. The pattern ends before its
// first zero byte, and a byte behind the end of either text reads as zero: error texts and edge cases hang on that.
type matcher struct {
	state    *State
	src, pat string
	steps    int // taken since the host's hook has heard of any
	level    int // captures in use
	captures [capturesMax]capture
}

// capture is a part of the subject. Its length may be one of two marks.
type capture struct{ at, length int }

const (
	captureOpen     = -1 // its end is not reached yet
	capturePosition = -2 // () gives a place, not a text
)

// init readies a matcher for a pattern. What quantifiers and captures there are bounds how deep match can call itself.
func (m *matcher) init(s *State, src, pat string) {
	m.state = s
	m.src = src
	m.pat = cString(pat)
	if len(m.pat) <= patternDepthMax {
		return
	}
	depth := 0
	for i := range len(m.pat) {
		if strings.IndexByte("()?*+-", m.pat[i]) >= 0 {
			depth++
		}
	}
	if depth > patternDepthMax {
		s.Errorf("pattern too complex")
	}
}

// cString is a text up to its first zero byte.
func cString(t string) string {
	for i := range len(t) { // mostly a few bytes, for which IndexByte is slower
		if t[i] == 0 {
			return t[:i]
		}
	}
	return t
}

// isLiteral reports whether a pattern has no special character before its first zero byte.
func isLiteral(pat string) bool {
	for i := 0; i < len(pat) && pat[i] != 0; i++ {
		switch pat[i] {
		case '^', '$', '*', '+', '?', '.', '(', '[', '%', '-':
			return false
		}
	}
	return true
}

func byteAt(t string, i int) byte {
	if uint(i) < uint(len(t)) {
		return t[i]
	}
	return 0
}

// spend counts steps and lets the host interrupt a match that takes long.
func (m *matcher) spend(n int) {
	m.steps += n
	if m.steps >= 1024 {
		m.report()
	}
}

// report is kept apart so that spend is inlined.
//
//go:noinline
func (m *matcher) report() {
	m.state.Spend(m.steps)
	m.steps = 0
}

// from matches at one place of the subject and returns the end of the match, or -1.
func (m *matcher) from(at int) int {
	m.level = 0
	return m.match(at, 0)
}

// search finds the first match from a place on, or only at that place; end is -1 when there is no match.
func (m *matcher) search(at int, anchored bool) (start, end int) {
	if end = m.from(at); end >= 0 || anchored {
		return at, end
	}
	p, itemEnd := m.firstItem()
	for at++; at <= len(m.src); at++ {
		if itemEnd > 0 {
			at = m.span(at, p, itemEnd, false)
		}
		if end = m.from(at); end >= 0 {
			break
		}
	}
	return at, end
}

// firstItem finds the character, class or set that every match begins with; end is 0 when the pattern has no such item.
// A match has been tried before, so the item is well-formed.
func (m *matcher) firstItem() (p, end int) {
	for byteAt(m.pat, p) == '(' {
		p++
	}
	c, next := byteAt(m.pat, p), byteAt(m.pat, p+1)
	if c == 0 || c == ')' || c == '$' || c == '%' && isSpecial(next) {
		return 0, 0
	}
	end = m.classEnd(p)
	if q := byteAt(m.pat, end); q == '*' || q == '?' || q == '-' {
		return 0, 0
	}
	return p, end
}

// span skips the characters that belong to the item from p to end, or those that do not.
func (m *matcher) span(at, p, end int, belong bool) int {
	src, i := m.src, at
	switch x := m.pat[p]; {
	case x == '.':
		if belong {
			i = len(src)
		}
	case x == '%':
		for class := m.pat[p+1]; i < len(src) && inClass(src[i], class) == belong; {
			i++
		}
	case x == '[' && end-p == len("[^x]") && m.pat[p+1] == '^':
		for x = m.pat[p+2]; i < len(src) && (src[i] != x) == belong; {
			i++
		}
	case x == '[':
		for i < len(src) && m.inSet(src[i], p, end-1) == belong {
			i++
		}
	default:
		for i < len(src) && (src[i] == x) == belong {
			i++
		}
	}
	m.spend(i - at)
	return i
}

// match matches the pattern from p on against the subject from at on. It calls itself where it may have to come back.
func (m *matcher) match(at, p int) int {
	for {
		m.spend(1)
		switch byteAt(m.pat, p) {
		case 0:
			return at
		case '(':
			if byteAt(m.pat, p+1) == ')' {
				return m.open(at, p+2, capturePosition)
			}
			return m.open(at, p+1, captureOpen)
		case ')':
			return m.closeCapture(at, p+1)
		case '$':
			if p+1 == len(m.pat) {
				if at == len(m.src) {
					return at
				}
				return -1
			}
		case '%':
			if isSpecial(byteAt(m.pat, p+1)) {
				if at, p = m.special(at, p+1); at < 0 {
					return -1
				}
				continue
			}
		}
		end := p + 1
		if c := m.pat[p]; c == '%' || c == '[' {
			end = m.classEnd(p)
		}
		switch byteAt(m.pat, end) {
		case '?':
			if m.single(at, p, end) {
				if r := m.match(at+1, end+1); r >= 0 {
					return r
				}
			}
			p = end + 1
		case '*':
			return m.longest(at, p, end)
		case '+':
			if !m.single(at, p, end) {
				return -1
			}
			return m.longest(at+1, p, end)
		case '-':
			return m.shortest(at, p, end)
		default:
			if !m.single(at, p, end) {
				return -1
			}
			at, p = at+1, end
		}
	}
}

func isSpecial(letter byte) bool { return letter == 'b' || letter == 'f' || isDigit(letter) }

// special matches %b, %f and %1 to %9, whose letter stands at p. It returns where to continue in the subject (-1:
// nowhere) and in the pattern.
func (m *matcher) special(at, p int) (next, q int) {
	switch m.pat[p] {
	case 'b':
		return m.balance(at, p+1), p + 3
	case 'f':
		return m.frontier(at, p+1)
	}
	return m.again(at, m.pat[p]), p + 1
}

// again matches the text of a capture once more. That of a position is nowhere.
func (m *matcher) again(at int, digit byte) int {
	c := m.captures[m.closedCapture(digit)]
	if c.length == capturePosition || !strings.HasPrefix(m.src[at:], m.src[c.at:c.at+c.length]) {
		return -1
	}
	return at + c.length
}

// balance matches %bxy: x up to the y that belongs to it.
func (m *matcher) balance(at, p int) int {
	if p+1 >= len(m.pat) {
		m.state.Errorf("unbalanced pattern")
	}
	open, end := m.pat[p], m.pat[p+1]
	if at == len(m.src) || m.src[at] != open {
		return -1
	}
	for i, depth := at+1, 1; i < len(m.src); i++ {
		if c := m.src[i]; c == end {
			depth--
			if depth == 0 {
				m.spend(i - at)
				return i + 1
			}
		} else if c == open {
			depth++
		}
	}
	m.spend(len(m.src) - at)
	return -1
}

// frontier matches %f[set]: the place where a character outside of the set is followed by one inside.
func (m *matcher) frontier(at, p int) (next, q int) {
	if byteAt(m.pat, p) != '[' {
		m.state.Errorf("missing '[' after '%%f' in pattern")
	}
	end := m.classEnd(p)
	if m.inSet(byteAt(m.src, at-1), p, end-1) || !m.inSet(byteAt(m.src, at), p, end-1) {
		return -1, end
	}
	return at, end
}

// classEnd is the end of the single character, class or set that begins at p.
func (m *matcher) classEnd(p int) int {
	switch c := m.pat[p]; c {
	case '%':
		if p+1 == len(m.pat) {
			m.state.Errorf("malformed pattern (ends with '%%')")
		}
		return p + 2
	case '[':
		p++
		if byteAt(m.pat, p) == '^' {
			p++
		}
		for first := true; first || byteAt(m.pat, p) != ']'; first = false {
			if p >= len(m.pat) {
				m.state.Errorf("malformed pattern (missing ']')")
			}
			p++
			if m.pat[p-1] == '%' && p < len(m.pat) {
				p++
			}
		}
	}
	return p + 1
}

// single tells whether the character at a place belongs to what stands in the pattern from p to end.
func (m *matcher) single(at, p, end int) bool {
	if at >= len(m.src) {
		return false
	}
	c := m.src[at]
	switch x := m.pat[p]; x {
	case '.':
		return true
	case '%':
		return inClass(c, m.pat[p+1])
	case '[':
		return m.inSet(c, p, end-1)
	default:
		return x == c
	}
}

// inSet tells whether a character belongs to the set from the bracket at p to the one at end.
func (m *matcher) inSet(c byte, p, end int) bool {
	in := true
	m.steps += (end - p) >> 3 // a long set costs as much as many characters
	p++
	if m.pat[p] == '^' {
		in = false
		p++
	}
	for ; p < end; p++ {
		if x := m.pat[p]; x == '%' {
			p++
			if inClass(c, m.pat[p]) {
				return in
			}
		} else if p+2 < end && m.pat[p+1] == '-' {
			p += 2
			if x <= c && c <= m.pat[p] {
				return in
			}
		} else if x == c {
			return in
		}
	}
	return !in
}

// inClass tells whether a character belongs to %a, %d and so on. A capital letter means all others, and what is no
// class means itself.
func inClass(c, class byte) bool {
	if mask := classMasks[class]; mask != 0 {
		return classesOf[c]&mask != 0
	}
	return c == class
}

// classMasks has a bit for each letter that names a class, and classesOf those bits for each character.
var classMasks, classesOf = func() (masks, of [256]uint32) {
	for i, class := range []byte("acdlpsuwxzACDLPSUWXZ") {
		masks[class] = 1 << i
		for c := range of {
			if belongs(byte(c), class|0x20) == isLower(class) {
				of[c] |= 1 << i
			}
		}
	}
	return masks, of
}()

// belongs defines the classes.
func belongs(c, class byte) (in bool) {
	switch class {
	case 'a':
		in = isAlpha(c)
	case 'c':
		in = c < ' ' || c == 0x7f
	case 'd':
		in = isDigit(c)
	case 'l':
		in = isLower(c)
	case 'p':
		in = isGraph(c) && !isAlpha(c) && !isDigit(c)
	case 's':
		in = isSpace(c)
	case 'u':
		in = isUpper(c)
	case 'w':
		in = isAlpha(c) || isDigit(c)
	case 'x':
		in = isHex(c)
	case 'z':
		in = c == 0
	}
	return in
}

// longest matches as many characters as it can, and fewer while the rest of the pattern does not match.
func (m *matcher) longest(at, p, end int) int {
	i := m.span(at, p, end, true)
	if end+1 == len(m.pat) {
		return i
	}
	for ; i >= at; i-- {
		if r := m.match(i, end+1); r >= 0 {
			return r
		}
	}
	return -1
}

// shortest matches as few characters as it can.
func (m *matcher) shortest(at, p, end int) int {
	for {
		if r := m.match(at, end+1); r >= 0 {
			return r
		}
		if !m.single(at, p, end) {
			return -1
		}
		at++
	}
}

func (m *matcher) open(at, p, kind int) int {
	if m.level == capturesMax {
		m.state.Errorf("too many captures")
	}
	m.captures[m.level] = capture{at, kind}
	m.level++
	end := m.match(at, p)
	if end < 0 {
		m.level--
	}
	return end
}

func (m *matcher) closeCapture(at, p int) int {
	i := m.level - 1
	for i >= 0 && m.captures[i].length != captureOpen {
		i--
	}
	if i < 0 {
		m.state.Errorf("invalid pattern capture")
	}
	m.captures[i].length = at - m.captures[i].at
	end := m.match(at, p)
	if end < 0 {
		m.captures[i].length = captureOpen
	}
	return end
}

// closedCapture is the index of the capture that a digit of the pattern names.
func (m *matcher) closedCapture(digit byte) int {
	i := int(digit) - '1'
	if i < 0 || i >= m.level || m.captures[i].length == captureOpen {
		m.state.Errorf("invalid capture index")
	}
	return i
}

// value is capture i of the match from at to end. A pattern without captures has one, the whole match.
func (m *matcher) value(i, at, end int) Value {
	if i >= m.level {
		if i != 0 {
			m.state.Errorf("invalid capture index")
		}
		return m.state.NewString(m.src[at:end])
	}
	switch c := m.captures[i]; c.length {
	case captureOpen:
		m.state.Errorf("unfinished capture")
		return Value{}
	case capturePosition:
		return Int(c.at + 1)
	default:
		return m.state.NewString(m.src[c.at : c.at+c.length])
	}
}

// push pushes all captures, and returns how many. Whole says whether a pattern without any has the whole match as one.
func (m *matcher) push(at, end int, whole bool) int {
	n := m.level
	if n == 0 && whole {
		n = 1
	}
	for i := range n {
		m.state.Push(m.value(i, at, end))
	}
	return n
}
