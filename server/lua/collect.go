package lua

import (
	"strings"
	"unsafe"
)

// collect marks everything that scripts can reach, and sets the heap's byte count to its size. Then it drops the
// references that would keep anything else alive for Go's collector: stale stack slots, the keys of removed pairs, and
// weak references.
func (h *heap) collect() {
	h.epoch++
	if h.epoch == 0 {
		h.epoch = 1 // Epoch 0 is skipped, because it is the mark of new objects.
	}
	c := collector{epoch: h.epoch, bytes: int(unsafe.Sizeof(*h))}
	for _, shared := range [][]*str{h.names[:], h.letters[:], h.events[:], h.kinds[:]} {
		for _, s := range shared {
			c.markString(s)
		}
	}
	clear(h.recent[:])
	c.mark(h.main.value())
	if h.roots != nil {
		h.roots(c.mark)
	}
	for len(c.todo) > 0 {
		o := c.todo[len(c.todo)-1]
		c.todo = c.todo[:len(c.todo)-1]
		c.enter(o)
	}
	for _, t := range c.loose {
		c.sweep(t)
	}
	h.used = c.bytes
	h.live = c.bytes
	h.work = c.work
	h.runs = 0
	h.checkAt = min(h.checkAt, h.used+checkBytes)
	h.main.machine.steps -= c.work / valuesPerStep
}

// valuesPerStep is how many values a collection visits in the time of one step of a script.
const valuesPerStep = 4

// collector is the state of one collection. It uses a work list instead of recursion, since tables can nest to any
// depth.
type collector struct {
	epoch uint16
	bytes int
	// work counts the values visited.
	work int
	todo []Value
	// loose lists the tables to sweep: those with weak references, or with keys of removed pairs.
	loose []*Table
}

// unmarked reports whether a value is an object that this collection has not reached.
func (c *collector) unmarked(v Value) bool {
	return v.Kind() > KindNumber && (*object)(v.p).mark != c.epoch
}

func (c *collector) mark(v Value) {
	c.work++
	if !c.unmarked(v) {
		return
	}
	(*object)(v.p).mark = c.epoch
	if v.IsString() {
		c.bytes += strBytes(v.str().n)
	} else {
		c.todo = append(c.todo, v)
	}
}

func (c *collector) markString(s *str)  { c.mark(Value{p: unsafe.Pointer(s)}) } // A nil pointer makes Lua's nil.
func (c *collector) markTable(t *Table) { c.mark(Value{p: unsafe.Pointer(t)}) }

// markUnless marks v unless the reference to it is weak. Strings count as values in Lua, so even a weak reference keeps
// them.
func (c *collector) markUnless(weak bool, v Value) {
	if weak && !v.IsString() {
		v = Value{}
	}
	c.mark(v)
}

func (c *collector) enter(v Value) {
	switch v.Kind() {
	case KindTable:
		c.table((*Table)(v.p))
	case KindFunction:
		c.function((*Function)(v.p))
	case KindUserdata:
		c.bytes += userdataBytes
		c.markTable((*userdata)(v.p).meta)
	case KindThread:
		c.thread((*State)(v.p))
	}
}

func (c *collector) table(t *Table) {
	c.bytes += int(unsafe.Sizeof(*t)) + cap(t.array)*valueBytes + len(t.nodes)*nodeBytes
	c.markTable(t.meta)
	mode := cString(t.meta.handler(eventMode).Text())
	weakKeys, weakValues := strings.Contains(mode, "k"), strings.Contains(mode, "v")
	loose := weakKeys || weakValues
	for _, v := range t.array {
		c.markUnless(weakValues, v)
	}
	for i := range t.nodes {
		if n := &t.nodes[i]; n.value.IsNil() {
			loose = loose || c.unmarked(n.key)
		} else {
			c.markUnless(weakKeys, n.key)
			c.markUnless(weakValues, n.value)
		}
	}
	if loose {
		c.loose = append(c.loose, t)
	}
}

// sweep removes a table's references to objects that were not marked.
func (c *collector) sweep(t *Table) {
	for i, v := range t.array {
		if c.unmarked(v) {
			t.array[i] = Value{}
		}
	}
	for i := range t.nodes {
		n := &t.nodes[i]
		if c.unmarked(n.key) {
			n.key, n.value = deadKey(n.key), Value{}
		} else if c.unmarked(n.value) {
			n.value = Value{}
		}
	}
}

func (c *collector) function(f *Function) {
	c.bytes += functionBytes + len(f.upvalues)*upvalueBytes
	c.markTable(f.env)
	for _, u := range f.upvalues {
		c.mark(*u.at)
		c.mark(u.own)
	}
	if f.proto != nil {
		c.prototype(f.proto)
	}
}

func (c *collector) prototype(p *prototype) {
	if p.mark == c.epoch {
		return
	}
	p.mark = c.epoch
	c.bytes += p.size()
	c.markString(p.source)
	for _, k := range p.constants {
		c.mark(k)
	}
	for _, l := range p.locals {
		c.markString(l.name)
	}
	for _, u := range p.upvalues {
		c.markString(u.name)
	}
	for _, inner := range p.functions { // The parser's nesting limit bounds this recursion.
		c.prototype(inner)
	}
}

func (c *collector) thread(s *State) {
	c.bytes += stateBytes + len(s.stack)*valueBytes + len(s.frames)*frameBytes
	c.markTable(s.globals)
	c.markTable(s.machine.stringMeta)
	inUse := min(max(s.high(), s.top), s.room) // A call's pending results may extend above the registers, up to top.
	for _, v := range s.stack[:inUse] {
		c.mark(v)
	}
	clear(s.stack[inUse:s.room])
	for _, f := range s.frames[:s.depth+1] {
		c.mark(Value{p: unsafe.Pointer(f.fn)})
		c.bytes += f.held
	}
	clear(s.frames[s.depth+1:])
}
