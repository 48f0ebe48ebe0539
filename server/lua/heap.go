package lua

import "unsafe"

// heap counts the bytes that a state holds: strings, tables, functions, coroutines and their stacks. Go frees them
// without telling. So what is allocated is added up, and a collection (collect.go) replaces the sum by the truth: when
// it has doubled, when the host asks, and before a script is refused memory.
type heap struct {
	used      int              // live, and all that was allocated since
	live      int              // bytes that the last collection found
	work      int              // values that it visited
	runs      int              // scripts and changes of the roots since then, each of which may have dropped something
	collectAt int              // used at which to collect again
	checkAt   int              // used at which to collect or to ask for room; never above collectAt
	max       int              // the cap
	hasRoom   func(n int) bool // see Options
	epoch     uint16           // number of the last collection, which the objects that it reached carry as their mark
	ids       uint32           // numbers given to objects
	twins     uint64           // numbers given to equal strings
	roots     func(keep func(Value))
	main      *State
	running   *State
	noMemory  *str
	names     [namesKept]*str       // short strings that are likely to be met again: names in sources and tables
	letters   [1 + 256]*str         // the strings of one byte, and the empty one after them
	recent    [1 << recentBits]*str // short strings that were made since the last collection
	events    [eventCount]*str
	kinds     [len(kindNames)]*str
}

const (
	namesKept       = 512
	recentBits      = 9
	recentBytesMax  = 32
	nameBytesMax    = 40
	collectBytesMin = 1 << 20   // no collection for less than this
	checkBytes      = 256 << 10 // allocated between two questions to the process
	cheapWork       = 20_000    // values that a collection may visit whenever someone asks for the count
	workPerRun      = 16        // and how many more for each script that has run
)

// grow accounts for n bytes more, and raises "not enough memory" when they do not fit.
func (h *heap) grow(n int) {
	h.used += n
	if h.used > h.checkAt {
		h.check(n)
	}
}

// check collects if that is due, and makes sure that the process has room for n bytes and for what follows them until
// the next check.
func (h *heap) check(n int) {
	if h.used > h.collectAt {
		h.collectFor(n)
	}
	h.used -= n
	h.needRoom(n + checkBytes)
	h.used += n
	h.checkAt = min(h.collectAt, h.used+checkBytes)
}

// needRoom raises "not enough memory" unless the process can allocate n bytes. Only a running script is refused: the
// host's own few allocations are not protected.
func (h *heap) needRoom(n int) {
	if h.hasRoom == nil || n < checkBytes || h.main.depth == 0 || h.hasRoom(n) {
		return
	}
	h.collect()
	if !h.hasRoom(n) {
		h.running.Raise(h.memoryError())
	}
}

// collectFor collects garbage to fit an allocation of n bytes. These are not reachable yet, so they are counted again.
func (h *heap) collectFor(n int) {
	h.collect()
	if h.used+n > h.max {
		h.running.Raise(h.memoryError())
	}
	h.used += n
	h.collectAt = min(max(2*h.used, collectBytesMin), h.max)
}

// nearly is the count for those who may ask in a loop: it collects only when there is much that is new.
func (h *heap) nearly() int {
	if h.used-h.live > h.live/8 {
		h.collect()
	}
	return h.used
}

// step stands for a step of an incremental collector, of so many KiB. It collects when the steps have paid for that.
func (h *heap) step(size int) (collected bool) {
	const runsPerKiB = 8
	h.runs += (size + 1) * runsPerKiB
	if h.work > h.runs*workPerRun {
		return false
	}
	h.collect()
	return true
}

// Memory is the number of bytes that the state holds. For a state with few values it is exact. For a large one it
// includes recent garbage, so that asking costs no more than a share of the scripts' own work.
func (s *State) Memory() int {
	h := s.heap
	changed := h.used != h.live || h.runs > 0 || s.depth > 0
	if changed && h.work <= cheapWork+h.runs*workPerRun {
		h.collect()
	}
	return h.nearly()
}

// SetRoots tells the state which of its values the host keeps: roots passes each of them to keep. They count as the
// state's memory, and stay in weak tables.
func (s *State) SetRoots(roots func(keep func(Value))) { s.heap.roots = roots }

// RootsDropped says that values that may be large were dropped: the next Memory is exact.
func (s *State) RootsDropped() { s.heap.runs, s.heap.work = s.heap.runs+1, 0 }

// Reserve raises "not enough memory" unless n bytes more would fit. A function that builds something large in Go
// memory asks here first.
func (s *State) Reserve(n int) {
	if h := s.heap; n < 0 || n > h.max-h.used {
		h.collect()
		if n < 0 || n > h.max-h.used {
			s.Raise(h.memoryError())
		}
	}
	s.heap.needRoom(n)
}

// hold counts n bytes that the running function keeps in Go memory while other code allocates. They count until the
// next hold, or until the function ends.
func (s *State) hold(n int) {
	f := &s.frames[s.depth]
	if n > f.held {
		s.heap.grow(n - f.held)
	}
	f.held = n
}

// Scratch lends an empty buffer in which to build a string. Finish takes it back. While it is lent, a function that a
// script calls back gets a new one.
func (s *State) Scratch() []byte {
	b := s.machine.scratch
	s.machine.scratch = nil
	return b[:0]
}

// space makes room for n bytes more in a buffer, within the memory that the state may have.
func (s *State) space(b []byte, n int) []byte {
	if cap(b)-len(b) < n {
		return s.enlarge(b, len(b)+n)
	}
	return b
}

// enlarge doubles a buffer. Near the cap it takes all that is left, so that there are never two buffers of that size.
func (s *State) enlarge(b []byte, need int) []byte {
	more := max(need-s.frames[s.depth].held, 0)
	s.Reserve(more)
	size, most := max(need+len(b), scratchBytesMin), need+s.heap.max-s.heap.used-more
	if len(b) > 0 && size > most/2 {
		size = most
	}
	s.heap.needRoom(size)
	return append(make([]byte, 0, size), b...)
}

// Finish makes the string of what stands in a buffer that Scratch lent, and takes the buffer back.
func (s *State) Finish(b []byte) Value {
	s.hold(0)
	v := s.NewBytes(b)
	if cap(b) <= scratchBytesMax {
		s.machine.scratch = b
	}
	return v
}

// id numbers an object. Its place in a table and its printed address come from it, so that both repeat.
func (h *heap) id() uint32 {
	h.ids++
	return h.ids
}

// text makes a string. A short one is looked for first: finding it is quicker than allocating it.
func (h *heap) text(t string) Value {
	var at **str
	switch n := len(t); {
	case n > recentBytesMax:
		return h.copyOf(t).value()
	case n > 1:
		if at = &h.recent[recentSlot(t)]; *at != nil && (*at).text() != t {
			*at = nil
		}
	case n == 1:
		at = &h.letters[t[0]]
	default:
		at = &h.letters[256]
	}
	if *at == nil {
		*at = h.copyOf(t)
	}
	return (*at).value()
}

// recentSlot picks a place in heap.recent by a few bytes of a text of two or more: a collision costs an allocation.
func recentSlot(t string) uint32 {
	n := len(t)
	sample := uint32(t[0]) | uint32(t[n/2])<<8 | uint32(t[n-2])<<16 | uint32(t[n-1])<<24
	return (sample + uint32(n)) * 0x9e3779b1 >> (32 - recentBits)
}

func (h *heap) copyOf(t string) *str {
	s := h.alloc(len(t))
	copy(s.bytes(), t)
	return s
}

func (h *heap) joined(a, b *str) Value {
	if a.n+b.n <= recentBytesMax {
		var room [recentBytesMax]byte
		n := copy(room[:], a.text())
		return h.text(unsafe.String(&room[0], n+copy(room[n:], b.text())))
	}
	s := h.alloc(a.n + b.n)
	copy(s.bytes()[copy(s.bytes(), a.text()):], b.text())
	return s.value()
}

func (h *heap) alloc(n int) *str {
	h.grow(strBytes(n))
	return newStr(n)
}

// name makes a string that is likely to be there already. Names that are one object are found in tables by a look at
// the address.
func (h *heap) name(t string) *str {
	if len(t) > nameBytesMax {
		return h.text(t).str()
	}
	sum := hashText(t)
	at := &h.names[sum%namesKept]
	if *at == nil || (*at).hash != sum || (*at).text() != t {
		*at = h.text(t).str()
		(*at).sum()
	}
	return *at
}

// equal compares two strings. Strings are not interned, so equal ones may be different objects.
func (h *heap) equal(a, b *str) bool {
	return a == b || a.n == b.n && h.equalBytes(a, b)
}

// equalBytes compares strings of one length. Long ones that are compared again and again would cost their length each
// time: their hashes tell different ones apart, and equal ones get the same twin number.
func (h *heap) equalBytes(a, b *str) bool {
	if a.n < longStr { // texts mostly differ at their end
		return a.n == 0 || a.text()[a.n-1] == b.text()[a.n-1] && a.text() == b.text()
	}
	if (a.flags|b.flags)&(flagCompared|flagHashed) == 0 {
		a.flags |= flagCompared
		b.flags |= flagCompared
		return a.text() == b.text()
	}
	if a.sum() != b.sum() {
		return false
	}
	x, y := a.twin(), b.twin()
	if x == y && x != 0 {
		return true
	}
	if a.text() != b.text() {
		return false
	}
	twin := min(x-1, y-1) + 1 // the older number, where 0 is none
	if twin == 0 {
		h.twins++
		twin = h.twins
	}
	a.setTwin(twin)
	b.setTwin(twin)
	return true
}
