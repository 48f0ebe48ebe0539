package waiting

// deadlineHeap orders waits by their deadline. Block.Place is the index, so that a wait that ends early is removed at
// once: its deadline may be years ahead.
type deadlineHeap []waiter

func (h deadlineHeap) Len() int           { return len(h) }
func (h deadlineHeap) Less(i, j int) bool { return h[i].block.Deadline < h[j].block.Deadline }
func (h deadlineHeap) Swap(i, j int) {
	h[i], h[j] = h[j], h[i]
	h[i].block.Place, h[j].block.Place = i, j
}

func (h *deadlineHeap) Push(x any) {
	d := x.(waiter)
	d.block.Place = len(*h)
	*h = append(*h, d)
}

func (h *deadlineHeap) Pop() any {
	last := len(*h) - 1
	d := (*h)[last]
	(*h)[last] = waiter{}
	*h = (*h)[:last]
	return d
}
