package lua

// event is something that a metatable may decide.
type event uint8

const (
	eventIndex event = iota
	eventNewIndex
	eventAdd // the operators stand in the order of their instructions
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

// handler finds what a metatable says about an event, nil when nothing. That it says nothing is remembered until the
// next write to a field of the metatable.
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

// metatable is that of any value, or nil.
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

// method is the quick way of v:name, which gives nil where index has to look further.
func (s *State) method(v, name Value) Value {
	if v.IsString() {
		v = s.machine.stringMeta.handler(eventIndex)
	}
	for range 2 { // the object, then its class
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

// index is v[key] with metamethods. reg is where the running function has v, or -1.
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
			s.RawSet(t, key, Value{}) // PUC makes the place first, which shows in the table's order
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

// RawSet is t[k] = v for keys that a script made up: it raises PUC's errors for nil, NaN and tables that are read-only.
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
