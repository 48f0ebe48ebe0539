package lua

import (
	"strings"
)

// matcher matches one pattern against one subject string by backtracking, as PUC's Lua does. The pattern ends at its
// first zero byte, and reading past the end of either string yields zero. Error messages and edge cases depend on that.
type matcher struct {
	state    *State
	src, pat string
	// steps counts the work that has not been passed to State.Spend yet.
	steps int
	// level is the number of captures in use.
	level    int
	captures [capturesMax]capture
}

// capture is a captured substring of the subject. length may also be captureOpen or capturePosition.
type capture struct{ at, length int }

const (
	captureOpen     = -1 // The capture's closing parenthesis has not been matched yet.
	capturePosition = -2 // The capture is (), which yields a position rather than a string.
)

// init prepares m for matching pat against src. It rejects a pattern with too many quantifiers and captures, since
// their number bounds the recursion depth of match.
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

// cString returns t up to its first zero byte.
func cString(t string) string {
	for i := range len(t) { // t is usually a few bytes, for which IndexByte is slower.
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

// report passes the counted steps to State.Spend. It is a separate function so that spend can be inlined.
//
//go:noinline
func (m *matcher) report() {
	m.state.Spend(m.steps)
	m.steps = 0
}

// from tries a match that starts at offset at of the subject, and returns its end, or -1.
func (m *matcher) from(at int) int {
	m.level = 0
	return m.match(at, 0)
}

// search finds the first match at or after offset at, or only at that offset if anchored. end is -1 if there is none.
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

// firstItem returns the bounds in the pattern of the character, class or set that every match begins with. end is 0 if
// there is no such item. A match has been tried before, so the item is well-formed.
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

// span skips the subject's characters from at on that match the item pat[p:end], or that do not if belong is false. It
// returns the offset where it stopped.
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

// match matches pat[p:] against src[at:], and returns the end of the match, or -1. It recurses wherever it may have to
// backtrack.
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

// special matches %b, %f or %1 to %9, where pat[p] follows the %. It returns where to continue in the subject (-1 for
// no match) and in the pattern.
func (m *matcher) special(at, p int) (next, q int) {
	switch m.pat[p] {
	case 'b':
		return m.balance(at, p+1), p + 3
	case 'f':
		return m.frontier(at, p+1)
	}
	return m.again(at, m.pat[p]), p + 1
}

// again matches a back-reference, %1 to %9. A reference to a position capture never matches.
func (m *matcher) again(at int, digit byte) int {
	c := m.captures[m.closedCapture(digit)]
	if c.length == capturePosition || !strings.HasPrefix(m.src[at:], m.src[c.at:c.at+c.length]) {
		return -1
	}
	return at + c.length
}

// balance matches %bxy: an x and everything up to its balancing y.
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

// frontier matches %f[set]: the position between a character outside the set and one inside it.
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

// classEnd returns the end of the single character, class or set that begins at pat[p].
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

// single reports whether src[at] matches the item pat[p:end].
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

// inSet reports whether c belongs to the set between the brackets at pat[p] and pat[end].
func (m *matcher) inSet(c byte, p, end int) bool {
	in := true
	m.steps += (end - p) >> 3 // Scanning a long set counts as several steps.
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

// inClass reports whether c belongs to a class such as %a or %d. An upper-case letter names the complement, and a
// character that names no class matches only itself.
func inClass(c, class byte) bool {
	if mask := classMasks[class]; mask != 0 {
		return classesOf[c]&mask != 0
	}
	return c == class
}

// classMasks maps each class letter to a bit, and classesOf maps each character to the bits of its classes.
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

// belongs reports whether c is in the class with the given lower-case letter.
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

// longest matches the item pat[p:end] greedily, for * and +, and backtracks until the rest of the pattern matches.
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

// shortest matches the item pat[p:end] as few times as possible, for the quantifier -.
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

// closedCapture returns the index of the capture that a back-reference's digit names. It raises an error unless that
// capture is closed.
func (m *matcher) closedCapture(digit byte) int {
	i := int(digit) - '1'
	if i < 0 || i >= m.level || m.captures[i].length == captureOpen {
		m.state.Errorf("invalid capture index")
	}
	return i
}

// value returns capture i of the match src[at:end]. If the pattern has no captures, capture 0 is the whole match.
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

// push pushes all captures, and returns how many. If there are none and whole is set, it pushes the whole match.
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
