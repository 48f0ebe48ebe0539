package lua

import "unsafe"

// heap counts the bytes that a state holds: strings, tables, functions, coroutines and their stacks. Go frees them
// without telling. So allocations are added up, and a collection (collect.go) replaces the sum with the reachable size:
// when the sum has doubled, when the host asks, and before a script is refused memory.
type heap struct {
	// used is live plus all bytes allocated since the last collection.
	used int
	// live is the number of bytes that the last collection found reachable.
	live int
	// work is the number of values that the last collection visited, which estimates the cost of the next.
	work int
	// runs counts the scripts and RootsDropped calls since the last collection. Each may have left garbage.
	runs int
	// collectAt is the value of used that triggers the next collection.
	collectAt int
	// checkAt is the value of used that triggers the next call of check. It is never above collectAt.
	checkAt int
	// max is the memory limit in bytes.
	max int
	// hasRoom is Options.HasRoom.
	hasRoom func(n int) bool
	// epoch numbers the last collection. The objects that it reached have this value as their mark.
	epoch uint16
	// ids is the last number that id has given to an object.
	ids uint32
	// twins is the last twin number handed out. Long strings that were found equal share such a number; see equalBytes.
	twins    uint64
	roots    func(keep func(Value))
	main     *State
	running  *State
	noMemory *str
	// names caches short strings that are likely to recur, such as identifiers and table keys.
	names [namesKept]*str
	// letters caches the one-byte strings, followed by the empty string.
	letters [1 + 256]*str
	// recent caches short strings made since the last collection.
	recent [1 << recentBits]*str
	events [eventCount]*str
	kinds  [len(kindNames)]*str
}

const (
	namesKept       = 512
	recentBits      = 9
	recentBytesMax  = 32
	nameBytesMax    = 40
	collectBytesMin = 1 << 20   // collectBytesMin is the heap size below which growth triggers no collection.
	checkBytes      = 256 << 10 // checkBytes is how many bytes may be allocated between two calls of hasRoom.
	cheapWork       = 20_000    // cheapWork is the cost, in values visited, up to which Memory always runs a collection.
	// workPerRun is added to cheapWork for each script that has run since the last collection.
	workPerRun = 16
)

// grow accounts for n more bytes, and raises "not enough memory" if they do not fit.
func (h *heap) grow(n int) {
	h.used += n
	if h.used > h.checkAt {
		h.check(n)
	}
}

// check runs a collection if one is due. It also makes sure that the process can allocate n bytes, plus checkBytes for
// the allocations until the next check.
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

// collectFor collects garbage to make room for an allocation of n bytes. The collection does not see those bytes, so
// they are added to the count afterwards.
func (h *heap) collectFor(n int) {
	h.collect()
	if h.used+n > h.max {
		h.running.Raise(h.memoryError())
	}
	h.used += n
	h.collectAt = min(max(2*h.used, collectBytesMin), h.max)
}

// nearly returns the approximate heap size, cheaply enough to be called in a loop. It collects only if the heap has
// grown by more than an eighth.
func (h *heap) nearly() int {
	if h.used-h.live > h.live/8 {
		h.collect()
	}
	return h.used
}

// step emulates collectgarbage("step", size), where size is in KiB. It runs a full collection once the steps so far add
// up to the cost of one.
func (h *heap) step(size int) (collected bool) {
	const runsPerKiB = 8
	h.runs += (size + 1) * runsPerKiB
	if h.work > h.runs*workPerRun {
		return false
	}
	h.collect()
	return true
}

// Memory returns the number of bytes that the state holds. For a state with few values it is exact. For a large one it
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

// RootsDropped tells the state that the host has dropped values that may be large, so that the next Memory is exact.
func (s *State) RootsDropped() { s.heap.runs, s.heap.work = s.heap.runs+1, 0 }

// Reserve raises "not enough memory" unless n more bytes would fit. A Go function calls it before it builds something
// large in Go memory.
func (s *State) Reserve(n int) {
	if h := s.heap; n < 0 || n > h.max-h.used {
		h.collect()
		if n < 0 || n > h.max-h.used {
			s.Raise(h.memoryError())
		}
	}
	s.heap.needRoom(n)
}

// hold charges the heap for n bytes that the running function keeps in Go memory while other code allocates. The charge
// lasts until the next call of hold, or until the function ends.
func (s *State) hold(n int) {
	f := &s.frames[s.depth]
	if n > f.held {
		s.heap.grow(n - f.held)
	}
	f.held = n
}

// Scratch lends an empty buffer in which to build a string. Finish takes it back. While it is lent, a nested call of
// Scratch returns a new one.
func (s *State) Scratch() []byte {
	b := s.machine.scratch
	s.machine.scratch = nil
	return b[:0]
}

// space returns b with capacity for n more bytes. It raises "not enough memory" if that exceeds the state's limit.
func (s *State) space(b []byte, n int) []byte {
	if cap(b)-len(b) < n {
		return s.enlarge(b, len(b)+n)
	}
	return b
}

// enlarge returns a copy of b with about twice the capacity, and at least need. Near the memory limit it takes all that
// is left at once, so that no further growth needs two buffers of that size.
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

// Finish returns the contents of b, a buffer from Scratch, as a Lua string, and takes the buffer back.
func (s *State) Finish(b []byte) Value {
	s.hold(0)
	v := s.NewBytes(b)
	if cap(b) <= scratchBytesMax {
		s.machine.scratch = b
	}
	return v
}

// id returns the number for a new object. The object's hash and printed address derive from it, so both are the same in
// every run.
func (h *heap) id() uint32 {
	h.ids++
	return h.ids
}

// text returns a Lua string for t. Short strings are looked up in a cache first, which is faster than allocating.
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

// recentSlot returns the index in heap.recent for t, which has at least two bytes. It samples only a few bytes, since a
// collision merely costs an allocation.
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

// name returns a Lua string for an identifier or key, reusing a cached object if possible. Table lookups can then match
// the key by address.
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

// equalBytes compares two strings of equal length. Comparing long strings repeatedly would cost their length each time,
// so from the second time on, their hashes tell different ones apart. Long strings found equal get the same twin
// number, which settles later comparisons at once.
func (h *heap) equalBytes(a, b *str) bool {
	if a.n < longStr { // Strings usually differ at the end.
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
	twin := min(x-1, y-1) + 1 // the lower nonzero number, or 0 if both are 0
	if twin == 0 {
		h.twins++
		twin = h.twins
	}
	a.setTwin(twin)
	b.setTwin(twin)
	return true
}
