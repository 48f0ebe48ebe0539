package lua

import (
	"slices"
	"strings"
)

func openString(s *State) {
	t := s.NewTable(0, 15)
	s.Register(t, "byte", stringByte)
	s.Register(t, "char", stringChar)
	s.Register(t, "dump", stringDump)
	s.Register(t, "find", stringFind)
	s.Register(t, "format", formatString)
	s.Register(t, "gfind", stringMatches)
	s.Register(t, "gmatch", stringMatches)
	s.Register(t, "gsub", stringReplace)
	s.Register(t, "len", stringLen)
	s.Register(t, "lower", stringLower)
	s.Register(t, "match", stringMatch)
	s.Register(t, "rep", stringRepeat)
	s.Register(t, "reverse", stringReverse)
	s.Register(t, "sub", stringSub)
	s.Register(t, "upper", stringUpper)
	s.Globals().SetText("string", t.Value())
	meta := s.NewTable(0, 1)
	meta.SetText("__index", t.Value())
	s.SetStringMetatable(meta)
}

// appendText is like Value.AppendText, but respects the state's memory limit.
func (s *State) appendText(b []byte, v Value) ([]byte, bool) {
	size, _ := textSize(v)
	return v.AppendText(s.space(b, size))
}

// slots raises a stack overflow if n more values would exceed PUC's limit on a C function's stack slots.
func (s *State) slots(n int, why string) {
	if s.top-s.base+n > resultSlotsMax {
		s.Errorf("stack overflow (%s)", why)
	}
}

// position converts a 1-based string index, which counts from the end if negative, to one that counts from the start.
func position(i, length int) int {
	if i < 0 {
		i += length + 1
	}
	return max(i, 0)
}

func stringLen(s *State) int {
	s.Push(Int(len(s.ArgString(1))))
	return 1
}

func stringSub(s *State) int {
	t := s.ArgString(1)
	from, to := position(s.ArgInteger(2), len(t)), position(s.OptInteger(3, -1), len(t))
	from, to = max(from, 1), min(to, len(t))
	if from > to {
		s.Push(s.NewString(""))
	} else {
		s.Push(s.NewString(t[from-1 : to]))
	}
	return 1
}

func stringByte(s *State) int {
	t := s.ArgString(1)
	from := position(s.OptInteger(2, 1), len(t))
	to := min(position(s.OptInteger(3, from), len(t)), len(t))
	from = max(from, 1)
	if from > to {
		return 0
	}
	s.slots(to-from+1, "string slice too long")
	for i := from; i <= to; i++ {
		s.Push(Int(int(t[i-1])))
	}
	return to - from + 1
}

func stringChar(s *State) int {
	b := s.Scratch()
	for i := 1; i <= s.Args(); i++ {
		c := s.ArgInt(i)
		if c != c&0xff {
			s.ArgError(i, "invalid value")
		}
		b = append(b, byte(c))
	}
	s.Push(s.Finish(b))
	return 1
}

// stringDump is string.dump. It returns only a bytecode header, since nothing here loads compiled chunks.
func stringDump(s *State) int {
	f := s.Arg(1).Function()
	if f == nil {
		s.argType(1, KindFunction)
	}
	if f.Native() {
		s.Errorf("unable to dump given function")
	}
	s.Push(s.NewString("\x1bLuaQ\x00\x01\x04\x08\x04\x08\x00"))
	return 1
}

func stringRepeat(s *State) int {
	t, n := s.ArgString(1), max(s.ArgInt(2), 0)
	r := s.heap.alloc(len(t) * n) // n is below 2^31, so the product cannot overflow.
	b := r.bytes()
	for done := copy(b, t); done < len(b); done *= 2 {
		copy(b[done:], b[:done])
	}
	s.Push(r.value())
	return 1
}

func stringReverse(s *State) int {
	t := s.ArgString(1)
	b := append(s.space(s.Scratch(), len(t)), t...)
	slices.Reverse(b)
	s.Push(s.Finish(b))
	return 1
}

func stringLower(s *State) int { return s.inCase('A') }

func stringUpper(s *State) int { return s.inCase('a') }

// inCase flips the case of the letters in argument 1 that have the same case as first, which is 'A' or 'a'.
func (s *State) inCase(first byte) int {
	t := s.ArgString(1)
	b := s.space(s.Scratch(), len(t))[:len(t)]
	for i := range b {
		c := t[i]
		if c-first <= 'z'-'a' {
			c ^= 'a' - 'A'
		}
		b[i] = c
	}
	s.Push(s.Finish(b))
	return 1
}

func stringFind(s *State) int { return s.search(true) }

func stringMatch(s *State) int { return s.search(false) }

// search is string.find if find is set, and otherwise string.match. Only find returns the match's position before the
// captures.
func (s *State) search(find bool) int {
	src, pat := s.ArgString(1), s.ArgString(2)
	at := 0
	if s.args > 2 {
		at = min(max(position(s.OptInteger(3, 1), len(src)), 1)-1, len(src))
	}
	if find && (s.Arg(4).Truthy() || isLiteral(pat)) {
		i := strings.Index(src[at:], pat)
		if i < 0 {
			s.Push(Value{})
			return 1
		}
		s.Push(Int(at + i + 1))
		s.Push(Int(at + i + len(pat)))
		return 2
	}
	anchored := byteAt(pat, 0) == '^'
	if anchored {
		pat = pat[1:]
	}
	var m matcher
	m.init(s, src, pat)
	at, end := m.search(at, anchored)
	switch {
	case end < 0:
		s.Push(Value{})
		return 1
	case !find:
		return m.push(at, end, true)
	}
	s.Push(Int(at + 1))
	s.Push(Int(end))
	return 2 + m.push(at, end, false)
}

// stringMatches is string.gmatch, which returns an iterator over the matches.
func stringMatches(s *State) int {
	s.ArgString(1)
	s.ArgString(2)
	s.Push(s.newGoClosure(nextMatch, s.Arg(1), s.Arg(2)))
	return 1
}

func nextMatch(s *State) int {
	subject, pattern, at := s.captured()
	src := subject.String()
	if *at > len(src) {
		return 0
	}
	var m matcher
	m.init(s, src, pattern.String())
	from, end := m.search(*at, false)
	if end < 0 {
		*at = len(src) + 1
		return 0
	}
	*at = max(end, from+1) // Advance even after an empty match.
	return m.push(from, end, true)
}

// stringReplace is string.gsub.
func stringReplace(s *State) int {
	src, pat := s.ArgString(1), s.ArgString(2)
	limit, by := s.OptInt(4, len(src)+1), s.Arg(3)
	switch by.Kind() {
	case KindNumber, KindString, KindTable, KindFunction:
	default:
		s.ArgError(3, "string/function/table expected")
	}
	anchored := byteAt(pat, 0) == '^'
	if anchored {
		pat = pat[1:]
	}
	var m matcher
	m.init(s, src, pat)
	b := s.Scratch()
	copied := 0
	n := 0
	for at := 0; n < limit && at <= len(src); {
		start, end := m.search(at, anchored)
		if end < 0 {
			break
		}
		n++
		b = m.replace(append(s.space(b, start-copied), src[copied:start]...), by, start, end)
		copied, at = end, max(end, start+1) // Advance even after an empty match.
		if anchored {
			break
		}
	}
	s.Push(s.Finish(append(s.space(b, len(src)-copied), src[copied:]...)))
	s.Push(Int(n))
	return 2
}

// replace appends gsub's replacement for the match src[at:end], which comes from by: a string, table or function.
func (m *matcher) replace(b []byte, by Value, at, end int) []byte {
	s := m.state
	var v Value
	switch by.Kind() {
	case KindTable:
		s.hold(len(b))
		v = s.Index(by, m.value(0, at, end))
	case KindFunction:
		s.hold(len(b))
		slot := s.top
		s.Push(by)
		s.callAt(slot, m.push(at, end, true), 1)
		v, s.top = s.stack[slot], slot
	default:
		return m.expand(b, by, at, end)
	}
	if !v.Truthy() {
		return append(s.space(b, end-at), m.src[at:end]...)
	}
	b, ok := s.appendText(b, v)
	if !ok {
		s.Errorf("invalid replacement value (a %s)", v.Kind())
	}
	return b
}

// expand appends the replacement string by, with %1 to %9 replaced by the captures, and %0 by the whole match.
func (m *matcher) expand(b []byte, by Value, at, end int) []byte {
	s := m.state
	if by.IsNumber() {
		b, _ = s.appendText(b, by)
		return b
	}
	t := by.Text()
	for {
		i := strings.IndexByte(t, '%')
		if i < 0 {
			return append(s.space(b, len(t)), t...)
		}
		b = append(s.space(b, i+1), t[:i]...)
		c := byteAt(t, i+1)
		t = t[min(i+2, len(t)):]
		switch {
		case !isDigit(c):
			b = append(b, c)
		case c == '0':
			b = append(s.space(b, end-at), m.src[at:end]...)
		default:
			if i := int(c - '1'); i < m.level && m.captures[i].length >= 0 {
				text := m.src[m.captures[i].at:][:m.captures[i].length]
				b = append(s.space(b, len(text)), text...)
			} else {
				b, _ = s.appendText(b, m.value(i, at, end))
			}
		}
	}
}
