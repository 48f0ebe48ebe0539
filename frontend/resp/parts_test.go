package resp

import (
	"bytes"
	"math/rand/v2"
	"testing"
)

// budget is a Space with a limited number of bytes left.
type budget struct {
	terms Terms
	left  int
}

func (b *budget) Terms() Terms { return b.terms }

func (b *budget) HasRoom(n int) bool { return n <= b.left }

func (b *budget) Part(n int) ([]byte, func()) {
	if n > b.left {
		return nil, nil
	}
	b.left -= n
	return make([]byte, n), func() { b.left += n }
}

// writeRandom writes a reply of nested aggregates, some of unknown length, with short, long and shared strings.
func writeRandom(w *Writer, rng *rand.Rand, text []byte, depth int) {
	switch kind := rng.IntN(10); {
	case kind < 2 && depth < 3 || depth == 0:
		n, late := rng.IntN(30), rng.IntN(2) == 0
		mark := Mark(0)
		if late {
			mark = w.Later()
		} else {
			w.Array(n)
		}
		for range n {
			writeRandom(w, rng, text, depth+1)
			w.Spill()
		}
		if late {
			w.EndArray(mark, n)
		}
	case kind == 2:
		w.BulkShared(text[:SharedMin], func() {})
	case kind == 3:
		w.Long(AppendCommand(nil, text[:rng.IntN(len(text))]))
	case kind == 4:
		w.BulkString(string(text[:rng.IntN(len(text))]))
	default:
		w.Bulk(text[rng.IntN(100):][:rng.IntN(9000)])
	}
}

func TestPartsJoinToTheSameReply(t *testing.T) {
	text := make([]byte, 100_000)
	for i := range text {
		text[i] = byte(i % 251)
	}
	for seed := range uint64(10) {
		space := &budget{left: 1 << 30}
		plain, parted := Writer{Proto: 2}, Writer{Proto: 2, Space: space}
		for reply := range uint64(3) {
			from, plainFrom := len(parted.Buf), len(plain.Buf)
			space.terms = Terms{Start: from, InParts: true}
			writeRandom(&plain, rand.New(rand.NewPCG(seed, reply)), text, 0)
			writeRandom(&parted, rand.New(rand.NewPCG(seed, reply)), text, 0)
			if !bytes.Equal(parted.Joined(from), plain.Joined(plainFrom)) || parted.Len() != plain.Len() {
				t.Fatalf("seed %d: reply %d differs", seed, reply)
			}
		}
		if parted.OwnLen() != len(plain.Buf) {
			t.Fatalf("seed %d: %d bytes of its own, not %d", seed, parted.OwnLen(), len(plain.Buf))
		}
	}
}

func TestLongReplyTakesItsLength(t *testing.T) {
	space := &budget{terms: Terms{InParts: true}, left: 1 << 30}
	w := Writer{Proto: 2, Space: space}
	w.Array(10_000)
	for range 10_000 {
		w.Bulk(make([]byte, 1000))
	}
	if taken := 1<<30 - space.left + cap(w.Buf); taken > w.Len()+2*longReply {
		t.Errorf("%d bytes for a reply of %d", taken, w.Len())
	}
}

func TestRefusedReplyIsTakenBack(t *testing.T) {
	const room = 1 << 20
	for _, inParts := range []bool{true, false} {
		space := &budget{left: room}
		w := Writer{Proto: 2, Space: space}
		w.OK()
		space.terms = Terms{Start: len(w.Buf), InParts: inParts, Refusable: true}
		mark := w.Later()
		for range 10_000 {
			w.Bulk(make([]byte, 1000))
		}
		w.EndArray(mark, 10_000)
		if !w.Refused || cap(w.Buf) > room {
			t.Fatalf("in parts %v: refused %v, with a buffer of %d", inParts, w.Refused, cap(w.Buf))
		}
		w.Cut(space.terms.Start)
		w.Error("OOM")
		for _, part := range w.Shared {
			part.Done()
		}
		if got := string(w.Joined(0)); got != "+OK\r\n-OOM\r\n" || w.Len() != len(got) || space.left != room {
			t.Errorf("in parts %v: %.40q, and %d bytes are left", inParts, got, space.left)
		}
	}
}
