package json

import "slices"

// head is the tag and length of a packed container.
type head struct {
	at, size int // where it lies
	content  int // the length that it gives
}

// applyPacked is apply for a packed value, which is copied once, with new lengths around the change.
func (e *Editor) applyPacked(v []byte, trail Trail, c *change) []byte {
	e.heads = e.heads[:0]
	from, to := 0, len(v) // the value that the trail has led to
	for _, s := range trail {
		typ := typeOf(v[from:])
		if !typ.Container() {
			return nil
		}
		content := e.enter(v, from, to)
		a, b := childIn(typ, content, s)
		if a == b {
			return nil
		}
		from, to = to-len(content)+a, to-len(content)+b
	}
	target := v[from:to]
	if typeOf(target) != c.typ {
		return nil
	}
	start := len(e.buf)
	if c.typ == String { // its head is replaced too
		old := contentOf(target)
		e.buf = appendStringHead(e.buf, len(old)+len(c.data), isEscaped(target) || needsEscapes(c.data))
		e.buf = append(e.buf, old...)
		return e.repack(v, from, to, e.buf[start:], c.data)
	}
	content := e.enter(v, from, to)
	a, b, ok := c.within(content)
	if !ok {
		return nil
	}
	if c.typ == Object && a == b {
		e.buf = appendString(e.buf, c.name)
	}
	return e.repack(v, to-len(content)+a, to-len(content)+b, e.buf[start:], c.data)
}

// enter notes the head of the container v[from:to], and returns its content.
func (e *Editor) enter(v []byte, from, to int) []byte {
	content := contentOf(v[from:to])
	e.heads = append(e.heads, head{from, to - from - len(content), len(content)})
	return content
}

// childIn returns where a step leads to within the content of a container; from equals to if it leads nowhere.
func childIn(typ Type, content []byte, s Step) (from, to int) {
	switch {
	case s.Index == last:
		for to < len(content) {
			from, to = to, to+sizeOf(content[to:])
		}
	case typ == Object && s.Index == ByName:
		_, from, to = memberIn(content, s.Name)
	case typ == Array && s.Index >= 0:
		from, to = elementIn(content, s.Index)
	}
	return from, to
}

// within returns the bytes that a change replaces in the content of a container.
func (c *change) within(content []byte) (from, to int, ok bool) {
	if c.typ == Object {
		start, from, to := memberIn(content, c.name)
		if c.data == nil {
			return start, to, start < to
		}
		return from, to, true
	}
	if c.to == end {
		return len(content), len(content), true
	}
	for i := range c.to {
		if to == len(content) {
			return 0, 0, false
		}
		to += sizeOf(content[to:])
		if i < c.from {
			from = to
		}
	}
	return from, to, true
}

// repack returns v with a and b in place of v[from:to], which lies within all of e.heads.
func (e *Editor) repack(v []byte, from, to int, a, b []byte) []byte {
	growth := len(a) + len(b) - (to - from)
	for i := range slices.Backward(e.heads) {
		h := &e.heads[i]
		h.content += growth
		growth += headSize(h.content) - h.size
	}
	out, copied := e.buf, 0
	for _, h := range e.heads {
		out = appendHead(append(out, v[copied:h.at]...), v[h.at]&^wide, h.content)
		copied = h.at + h.size
	}
	start := len(e.buf)
	e.buf = append(append(append(append(out, v[copied:from]...), a...), b...), v[to:]...)
	return e.buf[start:]
}
