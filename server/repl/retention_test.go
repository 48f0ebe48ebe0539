package repl

import (
	"bytes"
	"math/rand/v2"
	"testing"
)

// retained returns a history that has trimmed most of its stream into a Retention, and that stream. No byte is zero, as
// those of a discarded page are.
func retained(random *rand.Rand) (*History, *Retention, []byte) {
	h := New(NewID(), 4*blockMin)
	h.Activate()
	r := h.Retain(0)
	return h, r, appendRandom(h, random, 40*blockMin)
}

func appendRandom(h *History, random *rand.Rand, n int) []byte {
	b := make([]byte, n)
	for i := range b {
		b[i] = byte(1 + random.IntN(255))
	}
	for rest := b; len(rest) > 0; {
		k := min(len(rest), 1+random.IntN(blockMin))
		h.AppendRaw(rest[:k], 0)
		rest = rest[k:]
	}
	return b
}

func TestCatchUpReadsTheStreamOrIsLost(t *testing.T) {
	for seed := range uint64(30) {
		random := rand.New(rand.NewPCG(seed, 0))
		h, retention, stream := retained(random)
		if h.Len()+retention.Len() != h.Offset() || h.Len() > 6*blockMin {
			t.Fatalf("seed %d: the backlog has %d bytes and the retention %d", seed, h.Len(), retention.Len())
		}
		from, goal := random.Int64N(retention.Len()/2), h.Offset()
		if got := h.Can(h.ID(), from+1); got != Continue {
			t.Fatalf("seed %d: Can is %d", seed, got)
		}
		r := h.Read(from)
		stream = append(stream, appendRandom(h, random, 10*blockMin)...)
		if behind, _ := r.Behind(); int64(behind) != h.Offset()-goal {
			t.Fatalf("seed %d: %d bytes count against the output limit", seed, behind)
		}
		for b := r.Next(blockMin); len(b) > 0; b = r.Next(1 + random.IntN(2*blockMin)) {
			switch seed % 3 {
			case 1:
				retention.Release()
			case 2:
				retention.Need(goal * 3 / 4)()
			}
			if !bytes.HasPrefix(stream[r.Offset():], b) {
				t.Fatalf("seed %d: wrong bytes at %d", seed, r.Offset())
			}
			r.Sent(1 + random.IntN(len(b)))
			h.Trim()
		}
		if isLost := seed%3 != 0; r.IsLost() != isLost || (r.Offset() < h.Offset()) != isLost {
			t.Fatalf("seed %d: the reader is at %d of %d, lost: %t", seed, r.Offset(), h.Offset(), r.IsLost())
		}
	}
}

func TestReleaseSparesWhatAnEndedReaderIsSending(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 0))
	h, retention, stream := retained(random)
	r := h.Read(h.First() - 1)
	sending := r.Next(blockMin)
	h.End(r)
	appendRandom(h, random, 10*blockMin)
	retention.Release()
	if len(sending) == 0 || !bytes.HasPrefix(stream[r.Offset():], sending) {
		t.Error("the bytes have changed under the write")
	}
}

func TestRetentionEndsWithItsBacklog(t *testing.T) {
	h, _, _ := retained(rand.New(rand.NewPCG(1, 0)))
	h.Adopt(h.ID(), 2*h.Offset(), 0)
	if got := h.Can(h.ID(), 1); got != OutsideBacklog {
		t.Errorf("Can is %d across a gap", got)
	}
}
