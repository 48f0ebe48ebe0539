package netloop

import (
	"bytes"
	"math/rand/v2"
	"testing"
	"unsafe"

	"golang.org/x/sys/unix"

	"valkey/frontend/resp"
)

// The queue must yield the same bytes as a plain buffer, wherever partial writes split them.
func TestOutQueueAgainstBuffer(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	var q outQueue
	var model []byte
	recycled := 0
	iov := make([]unix.Iovec, 0, 4)
	for step := range 20_000 {
		if rng.IntN(2) == 0 {
			buf := make([]byte, 1+rng.IntN(20), 40)
			for i := range buf {
				buf[i] = byte(step + i)
			}
			model = append(model, buf...)
			if !q.append(buf) {
				q.push(chunk{bytes: buf})
			}
		}
		if q.bytes != len(model) {
			t.Fatalf("step %d: %d bytes, want %d", step, q.bytes, len(model))
		}
		if q.bytes == 0 {
			if q.chunks() != 0 {
				t.Fatalf("step %d: %d chunks of nothing", step, q.chunks())
			}
			continue
		}
		var got []byte
		for _, v := range q.vectors(iov) {
			got = append(got, unsafe.Slice(v.Base, v.Len)...)
		}
		if !bytes.HasPrefix(model, got) {
			t.Fatalf("step %d: would write %q, want %q", step, got, model)
		}
		n := rng.IntN(len(got) + 1)
		q.advance(n, func(chunk) { recycled++ })
		model = model[n:]
	}
	if recycled == 0 {
		t.Error("no chunk was given back")
	}
}

func TestOutQueueGivesUpLooseBuffers(t *testing.T) {
	var q outQueue
	recycled := 0
	for _, n := range []int{10, 5000, 120 << 10} {
		q.push(chunk{bytes: make([]byte, n, 128<<10)})
		q.tighten(func(chunk) { recycled++ })
	}
	if recycled != 2 || cap(q.first.bytes) != coalesceBytes || len(q.first.bytes) != 10 || cap(q.rest[0].bytes) != 5000 {
		t.Errorf("%d recycled; buffers of %d and %d bytes", recycled, cap(q.first.bytes), cap(q.rest[0].bytes))
	}
}

func TestOutQueueCoalescesSmallReplies(t *testing.T) {
	var q outQueue
	q.push(chunk{bytes: append(make([]byte, 0, 1000), "first"...)})
	for range 100 {
		if !q.append([]byte("x")) {
			t.Fatal("a small reply did not fit")
		}
	}
	if q.chunks() != 1 || q.bytes != 105 {
		t.Errorf("%d chunks, %d bytes", q.chunks(), q.bytes)
	}
	if q.append(make([]byte, 2000)) {
		t.Error("appended more than there is room for")
	}
}

// TestPartOfSharedValue checks that a partly sent shared value still counts in full toward the connection's unsent
// output, since none of it can be freed yet.
func TestPartOfSharedValue(t *testing.T) {
	var c Conn
	c.out.push(chunk{bytes: make([]byte, 100), shared: true})
	c.out.push(chunk{bytes: make([]byte, 50), shared: true})
	c.out.offer(1)
	for _, step := range []struct {
		n    int
		want resp.Unsent
	}{
		{90, resp.Unsent{Offered: 100, Waiting: 50, Chunks: 2}},
		{10, resp.Unsent{Waiting: 50, Chunks: 1}},
		{50, resp.Unsent{}},
	} {
		c.out.advance(step.n, func(chunk) {})
		c.publishUnsent()
		if c.Unsent() != step.want {
			t.Errorf("after %d bytes more: %+v, want %+v", step.n, c.Unsent(), step.want)
		}
	}
}

// TestQueueKeepsOnlyShortLists checks that the queue reuses its slice for replies with one large value, but frees it
// after a reply with many.
func TestQueueKeepsOnlyShortLists(t *testing.T) {
	var q outQueue
	piece := chunk{bytes: []byte("piece"), piece: true}
	send := func(chunks int) {
		for range chunks {
			q.push(piece)
		}
		q.advance(q.bytes, func(chunk) {})
	}
	if n := testing.AllocsPerRun(10, func() { send(3) }); n != 0 {
		t.Errorf("a reply with one large value allocates %v times", n)
	}
	for chunks := 4; chunks < 40; chunks++ {
		send(chunks)
		if cap(q.rest) > 2 || len(q.rest) > 0 {
			t.Fatalf("after %d chunks a list stays with %d of %d", chunks, len(q.rest), cap(q.rest))
		}
	}
}
