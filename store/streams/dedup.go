package streams

import (
	"math"
	"unsafe"

	"valkey/store/mem"
)

// Window limits how far back a stream detects a producer's duplicate messages: by age in Seconds, and by the number of
// the producer's latest Messages.
type Window struct{ Seconds, Messages int64 }

// The default window and the largest allowed one, as in Redis.
var (
	DefaultWindow = Window{Seconds: 100, Messages: 100}
	WindowMax     = Window{Seconds: 86_400, Messages: 10_000}
)

// dedup is a stream's record, in the arena, of the recent messages of idempotent producers (XADD IDMP). note.go
// explains how it reaches files and replicas.
type dedup struct {
	window    Window
	producers directory[producer]
	// swept is the index of the producer that Remember checks next for expired messages.
	swept int
}

// producer holds one producer's messages, indexed by name and linked from oldest to newest.
type producer struct {
	messages       directory[message]
	oldest, newest mem.Ref
}

type message struct {
	// id is the ID of the entry that the message was added as.
	id   ID
	next mem.Ref
}

const dedupBytes = int(unsafe.Sizeof(dedup{}))

func (w Window) covers(id ID, now int64) bool { return id.Ms > uint64(max(now-w.Seconds*1000, 0)) }

// dedup returns the stream's dedup record, creating it if necessary.
func (s Stream) dedup() *dedup {
	r := s.root()
	if r.dedup == 0 {
		r.dedup = s.a.Alloc(dedupBytes)
		*mem.At[dedup](s.a, r.dedup) = dedup{window: DefaultWindow}
	}
	return mem.At[dedup](s.a, r.dedup)
}

// Window returns the stream's deduplication window.
func (s Stream) Window() Window {
	if s.root().dedup == 0 {
		return DefaultWindow
	}
	return s.dedup().window
}

// SetWindow sets the deduplication window. If it differs from the current one, all messages are forgotten.
func (s Stream) SetWindow(w Window) {
	if w == s.Window() {
		return
	}
	defer s.measure(s.a.Used())
	budget := math.MaxInt
	s.drainDedup(&budget)
	s.dedup().window = w
}

// Recall returns the ID of the entry that a producer's message was added as, if that is still within the window.
func (s Stream) Recall(producerName, messageName []byte, now int64) (ID, bool) {
	if s.root().dedup == 0 {
		return ID{}, false
	}
	d := s.dedup()
	ref, ok := d.producers.find(s.a, producerName)
	if ok {
		ref, ok = mem.At[producer](s.a, ref).messages.find(s.a, messageName)
	}
	if !ok {
		return ID{}, false
	}
	id := mem.At[message](s.a, ref).id
	return id, d.window.covers(id, now)
}

// Remember records that a producer's message was added as the entry id. It also drops the expired messages of a few
// producers, round-robin, so that departed producers do not hold memory for long.
func (s Stream) Remember(producerName, messageName []byte, id ID, now int64) {
	defer s.measure(s.a.Used())
	d := s.dedup()
	d.forget(s.a, d.add(s.a, producerName, messageName, id), now)
	for i := 0; i < sweptAtOnce && d.producers.len(s.a) > 0; i++ {
		if d.swept >= d.producers.len(s.a) {
			d.swept = 0
		}
		if stays := d.forget(s.a, d.producers.at(s.a, d.swept), now); stays {
			d.swept++
		}
	}
}

// sweptAtOnce is how many producers each Remember checks: enough to keep up even if every message has a new producer.
const sweptAtOnce = 4

// add records a message and returns its producer.
func (d *dedup) add(a *mem.Arena, producerName, messageName []byte, id ID) mem.Ref {
	ref, ok := d.producers.find(a, producerName)
	if !ok {
		ref = d.producers.add(a, producerName, producer{})
	}
	p := mem.At[producer](a, ref)
	m, ok := p.messages.find(a, messageName)
	if ok {
		mem.At[message](a, m).id = id
		return ref
	}
	m = p.messages.add(a, messageName, message{id: id})
	if p.oldest == 0 {
		p.oldest = m
	} else {
		mem.At[message](a, p.newest).next = m
	}
	p.newest = m
	return ref
}

// forget removes the producer's messages that are outside the window. If none remain, it removes the producer too and
// returns false.
func (d *dedup) forget(a *mem.Arena, ref mem.Ref, now int64) (stays bool) {
	p := mem.At[producer](a, ref)
	for p.oldest != 0 {
		m := *mem.At[message](a, p.oldest)
		if d.window.covers(m.id, now) && int64(p.messages.len(a)) <= d.window.Messages {
			return true
		}
		p.messages.remove(a, p.oldest)
		p.oldest = m.next
	}
	d.producers.remove(a, ref)
	return false
}

// copyDedup copies the dedup record of from into s, which must not have one.
func (s Stream) copyDedup(from Stream) {
	if from.root().dedup == 0 {
		return
	}
	a, d := s.a, s.dedup()
	d.window = from.Window()
	from.dedup().producers.each(a, func(p mem.Ref) bool {
		for m := mem.At[producer](a, p).oldest; m != 0; m = mem.At[message](a, m).next {
			d.add(a, nameOf[producer](a, p), nameOf[message](a, m), mem.At[message](a, m).id)
		}
		return true
	})
}

// drainDedup frees about *budget messages, and finally the dedup record itself. It reports whether there is more.
func (s Stream) drainDedup(budget *int) (more bool) {
	r := s.root()
	if r.dedup == 0 {
		return false
	}
	more = s.dedup().producers.drain(s.a, budget, func(p mem.Ref) bool {
		return mem.At[producer](s.a, p).messages.drain(s.a, budget, nil)
	})
	if !more {
		s.a.Free(r.dedup, dedupBytes)
		r.dedup = 0
	}
	return more
}

// dedupMemory returns the arena bytes of the stream's dedup record.
func (s Stream) dedupMemory() int {
	if s.root().dedup == 0 {
		return 0
	}
	return mem.Cap(dedupBytes) + s.dedup().producers.bytes(s.a, func(p mem.Ref) int {
		return mem.At[producer](s.a, p).messages.bytes(s.a, nil)
	})
}
