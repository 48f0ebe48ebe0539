package json

import "slices"

// head locates the header (tag and length) of a packed container.
type head struct {
	// at and size are the header's offset and length in bytes.
	at, size int
	// content is the length in bytes of the container's content.
	content int
}

// applyPacked is apply for a packed value. It copies the value once, updating the lengths of the containers that
// enclose the change.
func (e *Editor) applyPacked(v []byte, trail Trail, c *change) []byte {
	e.heads = e.heads[:0]
	from, to := 0, len(v) // v[from:to] is the value that the trail has reached.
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
	if c.typ == String { // The string's header is replaced too.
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

// enter records the header of the container v[from:to] in e.heads, and returns the container's content.
func (e *Editor) enter(v []byte, from, to int) []byte {
	content := contentOf(v[from:to])
	e.heads = append(e.heads, head{from, to - from - len(content), len(content)})
	return content
}

// childIn returns the byte range in a container's content of the value that s selects; it is empty if there is none.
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

// within returns the byte range of a container's content that the change replaces. ok is false if its target is
// missing.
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

// repack returns a copy of v with v[from:to] replaced by a and b. It rewrites the headers in e.heads, all of whose
// containers enclose that range.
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
