package sorting

import (
	"bytes"

	"valkey/server/engine"
	"valkey/store"
	"valkey/store/hashes"
)

// pattern names a key, or a field of a hash, with an element in place of its first star. # is the element itself.
type pattern struct {
	before, behind []byte // the star, in the name of the key
	field          []byte // nil for a string
	varies         bool   // there is a star
	self           bool
	hid            bool // a lookup has met a field that has expired and is not yet deleted
}

func parsePattern(p []byte) pattern {
	before, behind, ok := bytes.Cut(p, []byte{'*'})
	if !ok {
		return pattern{self: string(p) == "#"}
	}
	out := pattern{before: before, behind: behind, varies: true}
	if key, field, ok := bytes.Cut(behind, []byte("->")); ok && len(field) > 0 {
		out.behind, out.field = key, field
	}
	return out
}

// lookup returns what the pattern names for an element. scratch is room for the name and for a number.
func (p *pattern) lookup(c *engine.Call, element []byte, scratch *scratch) (text []byte, ok bool) {
	if p.self {
		return element, true
	}
	if !p.varies {
		return nil, false
	}
	scratch.name = append(append(append(scratch.name[:0], p.before...), element...), p.behind...)
	en := c.Read(c.DynamicKey(scratch.name))
	switch {
	case !en.Exists():
		return nil, false
	case p.field == nil && en.Type() == store.String:
		return en.Bytes(&scratch.digits), true
	case p.field == nil || en.Type() != store.Hash:
		return nil, false
	}
	f, ok := hashes.Of(en.Value()).Find(p.field, &scratch.digits)
	if !ok || f.Past(c.Wall().Ms()) && !c.SeesExpired() {
		p.hid = p.hid || ok
		return nil, false
	}
	return f.Value, true
}

type scratch struct {
	name   []byte
	digits [20]byte
}
