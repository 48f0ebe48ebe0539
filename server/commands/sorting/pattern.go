package sorting

import (
	"bytes"

	"valkey/server/engine"
	"valkey/store"
	"valkey/store/hashes"
)

// pattern is a BY or GET pattern. It names a key or a hash field once an element is substituted for its first *. The
// pattern # stands for the element itself.
type pattern struct {
	// before and behind are the parts of the key name before and after the *.
	before, behind []byte
	// field is the hash field after "->", or nil if the pattern names a string key.
	field []byte
	// varies is set if the pattern has a *.
	varies bool
	self   bool
	// hid is set once a lookup has skipped a hash field that has expired but is still stored.
	hid bool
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

// lookup returns the value that the pattern names for element. scratch supplies the buffers for the key name and for
// formatting a number.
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
