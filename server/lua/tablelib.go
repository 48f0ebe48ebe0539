package lua

func openTable(s *State) {
	t := s.NewTable(0, 9)
	s.Register(t, "concat", tableConcat)
	s.Register(t, "foreach", tableForEach)
	s.Register(t, "foreachi", tableForEachI)
	s.Register(t, "getn", tableGetN)
	s.Register(t, "insert", tableInsert)
	s.Register(t, "maxn", tableMaxN)
	s.Register(t, "remove", tableRemove)
	s.Register(t, "setn", tableSetN)
	s.Register(t, "sort", tableSort)
	s.globals.SetText("table", t.Value())
}

func tableConcat(s *State) int {
	t, sep := s.ArgTable(1), s.OptString(2, "")
	from, to := s.OptInt(3, 1), s.OptInt(4, 0)
	if s.Arg(4).IsNil() {
		to = t.Len()
	}
	// The total is computed first, to refuse an oversized result before copying: one long string may recur many times.
	size := 0
	for i := from; i <= to; i++ {
		v := t.GetInt(i)
		if !v.IsString() && !v.IsNumber() {
			s.Errorf("invalid value (%s) at index %d in table for 'concat'", v.Kind(), i)
		}
		size += len(v.Text()) + len(sep)
	}
	s.Spend(max(to-from, 0))
	b := s.space(s.Scratch(), size-len(sep))
	for i := from; i <= to; i++ {
		if v := t.GetInt(i); v.IsNumber() {
			b = appendNumber(s.space(b, numberBytesMax), v.n)
		} else {
			b = append(s.space(b, v.str().n), v.str().text()...)
		}
		if i < to && sep != "" {
			b = append(s.space(b, len(sep)), sep...)
		}
	}
	s.Push(s.Finish(b))
	return 1
}

func (s *State) argCallback(i int) Value {
	f := s.Arg(i)
	if f.Kind() != KindFunction {
		s.argType(i, KindFunction)
	}
	return f
}

func tableForEach(s *State) int {
	t, f := s.ArgTable(1), s.argCallback(2)
	s.Push(Value{})
	for k, v, _ := t.Next(Value{}); !k.IsNil(); k, v, _ = t.Next(k) {
		s.stack[s.top-1] = k // Keep k alive in case f removes it from the table.
		if r := s.Call1(f, k, v); !r.IsNil() {
			s.Push(r)
			return 1
		}
	}
	return 0
}

func tableForEachI(s *State) int {
	t, f := s.ArgTable(1), s.argCallback(2)
	n := t.Len()
	for i := 1; i <= n; i++ {
		if r := s.Call1(f, Int(i), t.GetInt(i)); !r.IsNil() {
			s.Push(r)
			return 1
		}
	}
	return 0
}

func tableGetN(s *State) int {
	s.Push(Int(s.ArgTable(1).Len()))
	return 1
}

func tableSetN(s *State) int {
	s.ArgTable(1)
	s.Errorf("'setn' is obsolete")
	return 0
}

func tableMaxN(s *State) int {
	most := 0.0
	t := s.ArgTable(1)
	for k, _, at := t.Walk(0); !k.IsNil(); k, _, at = t.Walk(at) {
		if k.IsNumber() && k.n > most {
			most = k.n
		}
	}
	s.Push(Number(most))
	return 1
}

// store is t[i] = v for the table library. It raises an error if t is read-only.
func (s *State) store(t *Table, i int, v Value) {
	if t.ReadOnly() {
		s.Failf("Attempt to modify a readonly table")
	}
	t.SetInt(i, v)
}

func tableInsert(s *State) int {
	t := s.ArgTable(1)
	end := t.Len() + 1
	switch s.args {
	case 2:
		s.store(t, end, s.Arg(2))
	case 3:
		at := s.ArgInt(2)
		end = max(end, at)
		s.Spend(end - at)
		if at >= 1 && end <= len(t.array) && !t.ReadOnly() {
			copy(t.array[at:end], t.array[at-1:])
			end = at
		}
		for i := end; i > at; i-- {
			s.store(t, i, t.GetInt(i-1))
		}
		s.store(t, at, s.Arg(3))
	default:
		s.Errorf("wrong number of arguments to 'insert'")
	}
	return 0
}

func tableRemove(s *State) int {
	t := s.ArgTable(1)
	end := t.Len()
	at := s.OptInt(2, end)
	if at < 1 || at > end {
		return 0
	}
	s.Push(t.GetInt(at))
	s.Spend(end - at)
	if end <= len(t.array) && !t.ReadOnly() {
		at += copy(t.array[at-1:], t.array[at:end])
	}
	for ; at < end; at++ {
		s.store(t, at, t.GetInt(at+1))
	}
	s.store(t, end, Value{})
	return 1
}

// sorter sorts with exactly PUC's variant of quicksort, since scripts can see the order of equal elements, and which
// pairs their comparison function gets.
type sorter struct {
	s     *State
	t     *Table
	order Value
}

func tableSort(s *State) int {
	t := s.ArgTable(1)
	order := s.Arg(2)
	if !order.IsNil() {
		s.argCallback(2)
	}
	o := sorter{s, t, order}
	if n := t.Len(); n > 1 {
		s.store(t, 1, t.GetInt(1)) // This write raises the error for a read-only table.
		o.sort(1, n)
	}
	return 0
}

func (o *sorter) less(a, b Value) bool {
	if o.order.IsNil() {
		if a.IsNumber() && b.IsNumber() {
			return a.n < b.n
		}
		return o.s.less(a, b)
	}
	return o.s.Call1(o.order, a, b).Truthy()
}

// arrange puts the elements at i and j, i < j, in order, and reports whether it swapped them.
func (o *sorter) arrange(i, j int) bool {
	a, b := o.t.GetInt(i), o.t.GetInt(j)
	if !o.less(b, a) {
		return false
	}
	o.t.SetInt(i, b)
	o.t.SetInt(j, a)
	return true
}

func (o *sorter) swap(i, j int) {
	a, b := o.t.GetInt(i), o.t.GetInt(j)
	o.t.SetInt(i, b)
	o.t.SetInt(j, a)
}

func (o *sorter) sort(low, high int) {
	for low < high {
		o.arrange(low, high)
		if high-low == 1 {
			return
		}
		middle := (low + high) / 2
		if !o.arrange(low, middle) {
			o.arrange(middle, high)
		}
		if high-low == 2 {
			return
		}
		at := o.partition(low, high, middle)
		if at-low < high-at { // Recurse into the smaller part, and loop on the larger.
			o.sort(low, at-1)
			low = at + 1
		} else {
			o.sort(at+1, high)
			high = at - 1
		}
	}
}

// partition splits low..high around the element at middle, and returns that pivot's final index.
func (o *sorter) partition(low, high, middle int) int {
	o.s.Spend(high - low)
	pivot := o.t.GetInt(middle)
	o.swap(middle, high-1)
	i, j := low, high-1
	for {
		for i++; o.less(o.t.GetInt(i), pivot); i++ {
			if i > high {
				o.s.Errorf("invalid order function for sorting")
			}
		}
		for j--; o.less(pivot, o.t.GetInt(j)); j-- {
			if j < low {
				o.s.Errorf("invalid order function for sorting")
			}
		}
		if j < i {
			o.swap(high-1, i)
			return i
		}
		o.swap(i, j)
	}
}
