package vector

import "math"

// candidate packs a distance and a node into one integer, so that candidates compare by distance and then by node.
type candidate uint64

// farthest compares greater than every real candidate.
const farthest = candidate(math.MaxUint64)

// Masks for the parts of a float32's bits.
const (
	signBit      = 1 << 31
	exponentBits = 0xff << 23
)

func newCandidate(distance float32, node uint32) candidate {
	b := math.Float32bits(distance)
	b ^= uint32(int32(b)>>31) | signBit
	return candidate(b)<<32 | candidate(node)
}

func (c candidate) node() uint32 { return uint32(c) }

func (c candidate) withNode(node uint32) candidate { return c>>32<<32 | candidate(node) }

func (c candidate) distance() float32 {
	b := uint32(c >> 32)
	return math.Float32frombits(b ^ (uint32(int32(^b)>>31) | signBit))
}

// heap is a binary max-heap of candidates. Storing bitwise complements turns it into a min-heap.
type heap []candidate

func (h *heap) push(c candidate) {
	*h = append(*h, c)
	s := *h
	i := len(s) - 1
	for i > 0 && s[(i-1)/2] < c {
		s[i] = s[(i-1)/2]
		i = (i - 1) / 2
	}
	s[i] = c
}

func (h *heap) pop() candidate {
	s := *h
	top, last := s[0], len(s)-1
	*h = s[:last]
	if last > 0 {
		h.replaceTop(s[last])
	}
	return top
}

func (h *heap) replaceTop(c candidate) {
	s, i := *h, 0
	for child := 1; child < len(s); child = 2*i + 1 {
		if child+1 < len(s) {
			right := 0
			if s[child+1] > s[child] { // This form compiles without a branch.
				right = 1
			}
			child += right
		}
		if s[child] <= c {
			break
		}
		s[i] = s[child]
		i = child
	}
	s[i] = c
}

// keep adds c, which must be below the current bound, to a heap of the n nearest candidates. It returns the new bound.
func (h *heap) keep(c candidate, n int) (bound candidate) {
	if len(*h) < n {
		h.push(c)
	} else {
		h.replaceTop(c)
	}
	return h.bound(n)
}

// bound returns the value below which a candidate is among the n nearest: the heap's worst entry, or farthest while the
// heap has fewer than n.
func (h *heap) bound(n int) candidate {
	if len(*h) < n {
		return farthest
	}
	return (*h)[0]
}
