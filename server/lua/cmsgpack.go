package lua

import (
	"encoding/binary"
	"math"
)

func openCmsgpack(s *State) {
	t := s.NewTable(0, 0)
	s.Register(t, "pack", packMessage)
	s.Register(t, "unpack", func(s *State) int { return unpackMessage(s, 0, 0) })
	s.Register(t, "unpack_one", func(s *State) int { return unpackMessage(s, 1, s.OptInteger(2, 0)) })
	s.Register(t, "unpack_limit", func(s *State) int {
		limit := s.ArgInteger(2)
		return unpackMessage(s, limit, s.OptInteger(3, 0))
	})
	t.SetText("_NAME", s.NewString("cmsgpack"))
	t.SetText("_VERSION", s.NewString("lua-cmsgpack 0.4.0"))
	t.SetText("_COPYRIGHT", s.NewString("Copyright (C) 2012, Redis Ltd."))
	t.SetText("_DESCRIPTION", s.NewString("MessagePack C implementation for Lua"))
	s.Globals().SetText("cmsgpack", t.Value())
}

// packer encodes values as MessagePack, each number in the shortest form that holds it.
type packer struct {
	state *State
	b     []byte
}

func packMessage(s *State) int {
	if s.Args() == 0 {
		s.ArgError(0, "MessagePack pack needs input.")
	}
	p := packer{s, s.Scratch()}
	for i := 1; i <= s.Args(); i++ {
		p.value(s.Arg(i), 0)
	}
	s.Push(s.Finish(p.b))
	return 1
}

func (p *packer) value(v Value, depth int) {
	p.b = p.state.space(p.b, 9)
	switch v.Kind() {
	case KindString:
		t := v.Text()
		p.size(len(t), 0xa0, 32, 0xd9, 0xda)
		if len(t) > 0 {
			p.b = append(p.state.space(p.b, len(t)), t...)
		}
	case KindBool:
		if v.Truthy() {
			p.b = append(p.b, 0xc3)
		} else {
			p.b = append(p.b, 0xc2)
		}
	case KindNumber:
		p.number(v.Float())
	case KindTable:
		if depth == packDepthMax {
			p.b = append(p.b, 0xc0)
		} else {
			p.table(v.Table(), depth)
		}
	default:
		p.b = append(p.b, 0xc0)
	}
}

// size writes the header of a string, array or map of size n: base|n if n is below small, or else a type byte and n.
// type8 is 0 for arrays and maps, which have no form with an 8-bit size.
func (p *packer) size(n int, base byte, small int, type8, type16 byte) {
	switch {
	case n < small:
		p.b = append(p.b, base|byte(n))
	case n <= math.MaxUint8 && type8 != 0:
		p.b = append(p.b, type8, byte(n))
	case n <= math.MaxUint16:
		p.b = binary.BigEndian.AppendUint16(append(p.b, type16), uint16(n))
	default:
		p.b = binary.BigEndian.AppendUint32(append(p.b, type16+1), uint32(n))
	}
}

func (p *packer) number(f float64) {
	i := toInteger(f)
	switch {
	case float64(i) == f:
		p.integer(i)
	case f == float64(float32(f)):
		p.b = binary.BigEndian.AppendUint32(append(p.b, 0xca), math.Float32bits(float32(f)))
	default:
		p.b = binary.BigEndian.AppendUint64(append(p.b, 0xcb), math.Float64bits(f))
	}
}

func (p *packer) integer(i int) {
	switch u := uint64(i); {
	case i >= -32 && i <= 127:
		p.b = append(p.b, byte(i))
	case i >= 0 && i <= math.MaxUint8:
		p.b = append(p.b, 0xcc, byte(i))
	case i >= 0 && i <= math.MaxUint16:
		p.b = binary.BigEndian.AppendUint16(append(p.b, 0xcd), uint16(i))
	case i >= 0 && i <= math.MaxUint32:
		p.b = binary.BigEndian.AppendUint32(append(p.b, 0xce), uint32(i))
	case i >= 0:
		p.b = binary.BigEndian.AppendUint64(append(p.b, 0xcf), u)
	case i >= math.MinInt8:
		p.b = append(p.b, 0xd0, byte(i))
	case i >= math.MinInt16:
		p.b = binary.BigEndian.AppendUint16(append(p.b, 0xd1), uint16(i))
	case i >= math.MinInt32:
		p.b = binary.BigEndian.AppendUint32(append(p.b, 0xd2), uint32(i))
	default:
		p.b = binary.BigEndian.AppendUint64(append(p.b, 0xd3), u)
	}
}

// table writes t as an array if its keys are exactly 1 to n, and otherwise as a map in iteration order.
func (p *packer) table(t *Table, depth int) {
	count, last := 0, 0.0
	array := true
	for k, _, at := t.Walk(0); !k.IsNil(); k, _, at = t.Walk(at) {
		f := k.Float()
		array = array && k.IsNumber() && f > 0 && f <= math.MaxInt32 && f == math.Floor(f)
		last = max(last, f)
		count++
	}
	p.state.Spend(count + 1)
	if array && int(last) == count {
		p.size(count, 0x90, 16, 0, 0xdc)
		for i := 1; i <= count; i++ {
			p.value(t.GetInt(i), depth+1)
		}
		return
	}
	p.size(count, 0x80, 16, 0, 0xde)
	for k, v, at := t.Walk(0); !k.IsNil(); k, v, at = t.Walk(at) {
		p.value(k, depth+1)
		p.value(v, depth+1)
	}
}

// unpacker decodes MessagePack values. rest is the input that has not been read yet.
type unpacker struct {
	state *State
	rest  string
}

// unpackMessage decodes up to limit values, starting at offset. It pushes the offset after them (-1 at the end of the
// input), and then the values. If limit and offset are both 0, it pushes all values and no offset.
func unpackMessage(s *State, limit, offset int) int {
	t := s.ArgString(1)
	if offset < 0 || limit < 0 {
		s.Errorf("Invalid request to unpack with offset of %d and limit of %d.", int32(offset), int32(len(t)))
	}
	if offset > len(t) {
		s.Errorf("Start offset %d greater than input length %d.", int32(offset), int32(len(t)))
	}
	u := unpacker{s, t[offset:]}
	all, first := limit == 0 && offset == 0, s.top
	if !all {
		s.Push(Value{}) // a placeholder for the next offset
	}
	for ; u.rest != "" && (all || limit > 0); limit-- {
		s.Push(u.value())
	}
	if !all {
		s.stack[first] = Int(len(t) - len(u.rest))
		if u.rest == "" {
			s.stack[first] = Int(-1)
		}
	}
	return s.top - first
}

// take consumes and returns the next n bytes, or raises an error.
func (u *unpacker) take(n int) string {
	if len(u.rest) < n {
		u.state.Errorf("Missing bytes in input.")
	}
	t := u.rest[:n]
	u.rest = u.rest[n:]
	return t
}

// unsigned reads an integer of n bytes.
func (u *unpacker) unsigned(n int) (v uint64) {
	for _, c := range []byte(u.take(n)) {
		v = v<<8 | uint64(c)
	}
	return v
}

// value reads one value.
func (u *unpacker) value() Value {
	u.state.slots(1, "too many return values at once; use unpack_one or unpack_limit instead.")
	c := u.take(1)[0]
	switch {
	case c <= 0x7f, c >= 0xe0:
		return Int(int(int8(c)))
	case c >= 0xa0 && c <= 0xbf:
		return u.text(int(c & 0x1f))
	case c >= 0x90 && c <= 0x9f:
		return u.array(int(c & 15))
	case c <= 0x8f:
		return u.table(int(c & 15))
	}
	switch c {
	case 0xc0:
		return Value{}
	case 0xc2, 0xc3:
		return Bool(c == 0xc3)
	case 0xca:
		return Number(float64(math.Float32frombits(uint32(u.unsigned(4)))))
	case 0xcb:
		return Number(math.Float64frombits(u.unsigned(8)))
	case 0xcc, 0xcd, 0xce, 0xcf:
		return Int(int(u.unsigned(1 << (c - 0xcc)))) // As in C, a uint64 is read as signed.
	case 0xd0:
		return Int(int(int8(u.unsigned(1))))
	case 0xd1:
		return Int(int(int16(u.unsigned(2))))
	case 0xd2:
		return Int(int(int32(u.unsigned(4))))
	case 0xd3:
		return Int(int(u.unsigned(8)))
	case 0xd9, 0xda, 0xdb:
		return u.text(int(u.unsigned(1 << (c - 0xd9))))
	case 0xdc, 0xdd:
		return u.array(int(u.unsigned(2 << (c - 0xdc))))
	case 0xde, 0xdf:
		return u.table(int(u.unsigned(2 << (c - 0xde))))
	}
	u.state.Errorf("Bad data format in input.")
	return Value{}
}

func (u *unpacker) text(n int) Value { return u.state.NewString(u.take(n)) }

// array decodes an array of n values. Like [unpacker.table], it keeps the new table and the next key on the Lua stack
// while filling the table. The memory accounting finds them there, and PUC Lua's limit on stack slots stops deep
// nesting.

func (u *unpacker) array(n int) Value {
	s := u.state
	t := s.NewTable(0, 0)
	s.Push(t.Value())
	s.slots(1, "in function mp_decode_to_lua_array")
	s.Push(Value{}) // PUC keeps the index in this slot.
	for i := 1; i <= n; i++ {
		t.SetInt(i, u.value())
	}
	s.Pop()
	s.Pop()
	return t.Value()
}

func (u *unpacker) table(n int) Value {
	s := u.state
	t := s.NewTable(0, 0)
	s.Push(t.Value())
	for range n {
		k := u.value()
		s.Push(k)
		s.RawSet(t, k, u.value())
		s.Pop()
	}
	s.Pop()
	return t.Value()
}
