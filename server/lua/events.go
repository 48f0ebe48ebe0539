package lua

// event identifies a metatable field, such as __index or __add.
type event uint8

const (
	eventIndex event = iota
	eventNewIndex
	eventAdd // The arithmetic events are in the same order as their opcodes.
	eventSub
	eventMul
	eventDiv
	eventMod
	eventPow
	eventMinus
	eventConcat
	eventEqual
	eventLess
	eventLessEq
	eventCall
	eventMode
	eventCount
)

var eventNames = [eventCount]string{
	"__index", "__newindex", "__add", "__sub", "__mul", "__div", "__mod", "__pow", "__unm", "__concat", "__eq", "__lt",
	"__le", "__call", "__mode",
}

// handler returns the field of metatable t for event e, or nil. t may be nil. The absence of a field is cached until
// the next write to a string key of t.
func (t *Table) handler(e event) Value {
	if t == nil || t.absent&(1<<e) != 0 {
		return Value{}
	}
	if n := t.nodeAt(t.heap.events[e]); n != nil && !n.value.IsNil() {
		return n.value
	}
	h := t.getStr(t.heap.events[e])
	if h.IsNil() {
		t.absent |= 1 << e
	}
	return h
}

// metatable returns the metatable of v, or nil.
func (s *State) metatable(v Value) *Table {
	switch v.Kind() {
	case KindTable:
		return (*Table)(v.p).meta
	case KindUserdata:
		return (*userdata)(v.p).meta
	case KindString:
		return s.machine.stringMeta
	}
	return nil
}

func (s *State) handler(v Value, e event) Value { return s.metatable(v).handler(e) }

// method is the fast path for looking up v:name. It returns nil if the full lookup of index is needed.
func (s *State) method(v, name Value) Value {
	if v.IsString() {
		v = s.machine.stringMeta.handler(eventIndex)
	}
	for range 2 { // Try the object, and then its __index table.
		t := v.Table()
		if t == nil || !name.IsString() {
			break
		}
		if m := t.getStr(name.str()); !m.IsNil() {
			return m
		}
		v = t.meta.handler(eventIndex)
	}
	return Value{}
}

// index returns v[key], honoring metamethods. reg is the register that holds v, for error messages, or -1.
func (s *State) index(v, key Value, reg int) Value {
	for range metaChainMax {
		var h Value
		if t := v.Table(); t != nil {
			r := t.Get(key)
			if !r.IsNil() {
				return r
			}
			if h = t.meta.handler(eventIndex); h.IsNil() {
				return h
			}
		} else if h = s.handler(v, eventIndex); h.IsNil() {
			panic(s.typeError("index", v, reg))
		}
		if h.Kind() == KindFunction {
			return s.Call1(h, v, key)
		}
		v, reg = h, -1
	}
	s.Failf("loop in gettable")
	return Value{}
}

// setIndex is v[key] = x with metamethods.
func (s *State) setIndex(v, key, x Value, reg int) {
	for range metaChainMax {
		var h Value
		if t := v.Table(); t != nil {
			if t.ReadOnly() {
				s.Failf("Attempt to modify a readonly table")
			}
			if h = t.meta.handler(eventNewIndex); h.IsNil() || !t.Get(key).IsNil() {
				s.RawSet(t, key, x)
				return
			}
			s.RawSet(t, key, Value{}) // PUC inserts the key first, which affects iteration order.
		} else if h = s.handler(v, eventNewIndex); h.IsNil() {
			panic(s.typeError("index", v, reg))
		}
		if h.Kind() == KindFunction {
			s.Call1(h, v, key, x)
			return
		}
		v, reg = h, -1
	}
	s.Failf("loop in settable")
}

// RawSet is t[k] = v for keys from a script. It raises PUC's errors for a nil or NaN key, and for a read-only table.
func (s *State) RawSet(t *Table, k, v Value) {
	switch {
	case t.ReadOnly():
		s.Failf("Attempt to modify a readonly table")
	case k.IsNil():
		s.Failf("table index is nil")
	case k.IsNumber() && k.n != k.n:
		s.Failf("table index is NaN")
	}
	t.Set(k, v)
}

// Index is v[key] with metamethods, for Go functions.
func (s *State) Index(v, key Value) Value { return s.index(v, key, -1) }
