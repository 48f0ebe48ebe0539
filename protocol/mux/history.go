package mux

import "slices"

// history holds the batches that a link has sent, until the other end has acknowledged their data. It takes a large
// batch's buffer over, and so copies only small ones.
type history struct {
	batches []sentBatch
	// sent and acknowledged count the bytes in the bodies of the link's KindData frames.
	sent, acknowledged uint64
	// size is the capacity of all batches. Beyond limit the oldest are forgotten. A limit of 0 switches the history off.
	size, limit int
	spares      [][]byte
}

type sentBatch struct {
	frames []byte
	// end is history.sent after these frames.
	end uint64
}

// add records a batch, and returns an empty buffer for the next.
func (h *history) add(frames []byte) (next []byte) {
	if n := len(h.batches); n > 0 && len(h.batches[n-1].frames)+len(frames) <= mergedMax {
		last := &h.batches[n-1]
		h.size -= cap(last.frames)
		last.frames, last.end = append(last.frames, frames...), h.sent
		h.size += cap(last.frames)
		return frames[:0]
	}
	h.batches = append(h.batches, sentBatch{frames, h.sent})
	h.size += cap(frames)
	h.forget()
	return h.takeSpare()
}

func (h *history) takeSpare() (spare []byte) {
	if n := len(h.spares); n > 0 {
		spare = h.spares[n-1]
		h.spares = slices.Delete(h.spares, n-1, n)
	}
	return spare
}

// forget drops the batches that are acknowledged, or beyond the limit.
func (h *history) forget() {
	n := 0
	for ; n < len(h.batches) && (h.batches[n].end <= h.acknowledged || h.size > h.limit); n++ {
		frames := h.batches[n].frames
		h.size -= cap(frames)
		if len(h.spares) < sparesMax {
			h.spares = append(h.spares, frames[:0])
		}
	}
	h.batches = slices.Delete(h.batches, 0, n)
}
