package block

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"valkey/internal/invariant"
	"valkey/store/mem"
	"valkey/store/siphash"
)

var key = siphash.NewKey([16]byte{7})

func hashOf(b []byte) uint64 { return key.Sum64(b) }

func newArena(t testing.TB) *mem.Arena {
	t.Helper()
	a, err := mem.New(mem.Options{ReserveBytes: 1 << 32})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := a.Close(); err != nil {
			t.Error(err)
		}
	})
	return a
}

// element is the reference model's copy of one element of the block.
type element struct {
	key, value string
	deadline   int64
}

// machine runs operations on a block and on a slice.
type machine struct {
	t     testing.TB
	a     *mem.Arena
	shape Shape
	// b is the block, on the Go heap. Only keys and values that are too long to be inline are in the arena.
	b     []byte
	outer int
	model []element
	edit  Edit
}

func (m *machine) block() Block { return At(m.a, m.b, m.shape) }

// apply applies the pending edit: in place if it fits and elsewhere is false, and otherwise to new memory.
func (m *machine) apply(elsewhere bool) {
	need := m.edit.Need()
	m.outer += m.edit.OuterChange()
	if need == 0 {
		m.b = nil
		return
	}
	dst := m.b[:cap(m.b)]
	if elsewhere || len(dst) < need {
		dst = make([]byte, need, need+need%40)
		dst = dst[:cap(dst)]
	}
	m.edit.Apply(dst)
	m.b = dst
	if k := m.block(); k.Size() != need {
		m.t.Fatalf("a block of %d bytes, told %d", k.Size(), need)
	}
}

func (m *machine) find(key string) int {
	return slices.IndexFunc(m.model, func(e element) bool { return e.key == key })
}

// step runs one operation, selected by op, which and size.
func (m *machine) step(op, which, size byte, elsewhere bool) {
	name := fmt.Sprintf("k%d", which%24)
	if which%24 > 20 { // Use keys around the length limit for inline keys.
		name = string(bytes.Repeat([]byte{which%24 + 'a'}, KeyInlineMax-22+int(which%24)))
	}
	value := ""
	if m.shape == Pairs {
		value = string(bytes.Repeat([]byte{size}, int(size)*int(size)/160))
	}
	deadline := int64(NoDeadline)
	if size%5 == 0 {
		deadline = int64(size) << (which % 40)
	}
	k := m.block()
	i := k.Find(TagOf(hashOf([]byte(name))), []byte(name))
	if want := m.find(name); i != want {
		m.t.Fatalf("%q is found at %d, want %d", name, i, want)
	}
	switch {
	case i < 0:
		k.Append(&m.edit, TagOf(hashOf([]byte(name))), []byte(name), []byte(value), deadline)
		m.apply(elsewhere)
		m.model = append(m.model, element{name, value, deadline})
	case op%4 == 0:
		k.Delete(&m.edit, i)
		m.apply(elsewhere)
		m.model = slices.Delete(m.model, i, i+1)
	case op%4 == 1 || m.shape == Keys:
		k.Expire(&m.edit, i, deadline)
		m.apply(elsewhere)
		m.model[i].deadline = deadline
	case !k.Overwrite(i, []byte(value), deadline):
		k.Set(&m.edit, i, []byte(value), deadline)
		m.apply(elsewhere)
		fallthrough
	default:
		m.model[i].value, m.model[i].deadline = value, deadline
	}
}

func (m *machine) check(k Block, want []element) {
	m.t.Helper()
	if err := k.Check(hashOf); err != nil {
		m.t.Fatal(err)
	}
	var got []element
	earliest := int64(NoDeadline)
	for e := range k.Each {
		got = append(got, element{string(e.Key), string(e.Value), e.Deadline})
		if k.Deadline(e.Index) != e.Deadline || !bytes.Equal(k.Key(e.Index), e.Key) ||
			m.shape == Pairs && !bytes.Equal(k.Value(e.Index), e.Value) {
			m.t.Fatalf("element %d is %q %q %d", e.Index, k.Key(e.Index), k.Value(e.Index), k.Deadline(e.Index))
		}
		if e.Deadline != NoDeadline && (earliest == NoDeadline || e.Deadline < earliest) {
			earliest = e.Deadline
		}
	}
	if !slices.Equal(got, want) || k.Len() != len(want) {
		m.t.Fatalf("block %v, want %v", got, want)
	}
	if k.Earliest() != earliest {
		m.t.Fatalf("earliest deadline %d, want %d", k.Earliest(), earliest)
	}
}

// checkAll compares the block with the model, and also splits it and joins the halves again.
func (m *machine) checkAll(split byte) {
	m.t.Helper()
	k := m.block()
	m.check(k, m.model)
	if used := k.OuterBytes(); used != m.outer || m.a.Used() != used {
		m.t.Fatalf("%d bytes elsewhere, counted %d, %d used", used, m.outer, m.a.Used())
	}
	if k.Len() == 0 {
		return
	}
	var parts [2]Block
	var models [2][]element
	right := make([]bool, len(m.model))
	for i, e := range m.model {
		side := 0
		if right[i] = (i+1)*int(split)%7 < 3; right[i] {
			side = 1
		}
		models[side] = append(models[side], e)
	}
	for side, h := range k.Halves(right) {
		b := make([]byte, h.Size)
		k.WriteHalf(b, h, right)
		if parts[side] = At(m.a, b, m.shape); h.Count != parts[side].Len() {
			m.t.Fatalf("a half of %d, told %d", parts[side].Len(), h.Count)
		}
		m.check(parts[side], models[side])
	}
	if parts[0].Len() > 0 && parts[1].Len() > 0 {
		b := make([]byte, JoinSize(parts[0], parts[1]))
		Join(b, parts[0], parts[1])
		m.check(At(m.a, b, m.shape), slices.Concat(models[0], models[1]))
	}
}

func TestModel(t *testing.T) {
	for _, shape := range []Shape{Keys, Pairs} {
		for seed := range uint64(12) {
			rng := rand.New(rand.NewPCG(seed, uint64(shape)))
			m := &machine{t: t, a: newArena(t), shape: shape}
			for range 1200 {
				m.step(byte(rng.Uint32()), byte(rng.Uint32()), byte(rng.Uint32()), rng.IntN(8) == 0)
				m.checkAll(byte(rng.Uint32()))
			}
			k := m.block()
			k.FreeOuter()
			if m.a.Used() != 0 {
				t.Fatalf("%d bytes are left", m.a.Used())
			}
		}
	}
}

func FuzzModel(f *testing.F) {
	f.Add(true, []byte("aaabbbcccdddaaabbb000111222333444555666777888999"))
	f.Add(false, []byte("the quick brown fox jumps over the lazy dog and back again"))
	f.Fuzz(func(t *testing.T, pairs bool, ops []byte) {
		m := &machine{t: t, a: newArena(t)}
		if pairs {
			m.shape = Pairs
		}
		for ; len(ops) >= 3; ops = ops[3:] {
			m.step(ops[0], ops[1], ops[2], ops[0]&0x80 != 0)
			m.checkAll(ops[1])
		}
	})
}

// TestWide grows a block until it needs the wide header, by element count and by bytes, and shrinks it back.
func TestWide(t *testing.T) {
	for name, size := range map[string]int{"count": 0, "bytes": ValueInlineMax} {
		t.Run(name, func(t *testing.T) {
			m := &machine{t: t, a: newArena(t), shape: Pairs}
			elements := wideCount + 50
			if size > 0 {
				elements = usedMax/size + 20
			}
			for i := range elements {
				e := element{fmt.Sprintf("key:%d", i), string(bytes.Repeat([]byte("v"), size)), NoDeadline}
				k := m.block()
				k.Append(&m.edit, TagOf(hashOf([]byte(e.key))), []byte(e.key), []byte(e.value), e.deadline)
				m.apply(false)
				m.model = append(m.model, e)
				k = m.block()
				near := k.Len() >= wideCount-1 && k.Len() <= wideCount+1 || k.used > usedMax-300 && k.used < usedMax+300
				if near {
					m.checkAll(byte(i))
				}
			}
			if m.block().head != wideBytes {
				t.Fatal("the head is not wide")
			}
			for len(m.model) > 0 {
				k := m.block()
				k.Delete(&m.edit, 0)
				m.apply(false)
				m.model = m.model[1:]
				near := len(m.model) >= wideCount-2 && len(m.model) <= wideCount ||
					m.block().used > usedMax-300 && m.block().used < usedMax+300
				if near {
					m.checkAll(3)
				}
			}
		})
	}
}

func TestNoAllocation(t *testing.T) {
	if invariant.Enabled {
		t.Skip("assertions allocate")
	}
	a := newArena(t)
	room := make([]byte, 4096)
	var e Edit
	name, value := []byte("field:0"), []byte("value")
	if n := testing.AllocsPerRun(100, func() {
		k := At(a, nil, Pairs)
		for i := range 20 {
			name[6] = byte('a' + i)
			k.Append(&e, TagOf(hashOf(name)), name, value, NoDeadline)
			e.Apply(room)
			k = At(a, room, Pairs)
		}
		i := k.Find(TagOf(hashOf(name)), name)
		k.Expire(&e, i, 12345)
		e.Apply(room)
		k = At(a, room, Pairs)
		k.Delete(&e, i)
		e.Apply(room)
	}); n != 0 {
		t.Errorf("%v allocations", n)
	}
}

func BenchmarkBlock(b *testing.B) {
	for _, n := range []int{8, 128, 512} {
		a := newArena(b)
		room := make([]byte, 64<<10)
		k := At(a, nil, Pairs)
		var e Edit
		names := make([][]byte, n)
		for i := range names {
			names[i] = fmt.Appendf(nil, "field:%03d", i)
			k.Append(&e, TagOf(hashOf(names[i])), names[i], fmt.Appendf(nil, "value%03d", i), NoDeadline)
			e.Apply(room)
			k = At(a, room, Pairs)
		}
		own := float64(k.Size()-n*17) / float64(n)
		b.Run(fmt.Sprintf("find in %d", n), func(b *testing.B) {
			i := 0
			for b.Loop() {
				i = (i + 7) % n
				if k.Find(TagOf(hashOf(names[i])), names[i]) != i {
					b.Fatal("not found")
				}
			}
			b.ReportMetric(own, "B-overhead/element")
		})
		b.Run(fmt.Sprintf("miss in %d", n), func(b *testing.B) {
			miss := []byte("nope:999")
			for b.Loop() {
				k.Find(TagOf(hashOf(miss)), miss)
			}
		})
		b.Run(fmt.Sprintf("add and delete in %d", n), func(b *testing.B) {
			name := []byte("another")
			for b.Loop() {
				k.Append(&e, 1, name, name, NoDeadline)
				e.Apply(room)
				more := At(a, room, Pairs)
				more.Delete(&e, n)
				e.Apply(room)
			}
		})
	}
}
