package block

// Half describes one of the two blocks into which a block is split.
type Half struct {
	// Count is the number of elements.
	Count int
	// Size is the block's size in bytes, or 0 if it has no elements.
	Size  int
	right bool
	used  int
}

// Halves measures the two blocks that a split would produce. Element i goes to the second one if right[i] is true.
func (k *Block) Halves(right []bool) (halves [2]Half) {
	halves[1].right = true
	for i := range k.count {
		h := &halves[0]
		if right[i] {
			h = &halves[1]
		}
		h.Count++
		h.used += k.elementBytes(i)
	}
	for i := range halves {
		if h := &halves[i]; h.Count > 0 {
			h.Size = headOf(h.Count, h.used) + h.Count*k.places() + h.used
		}
	}
	return halves
}

// WriteHalf writes h, one of the two blocks into which k is split, to dst, which must hold h.Size bytes. right[i] is
// true if element i goes to the second block.
func (k *Block) WriteHalf(dst []byte, h Half, right []bool) {
	if h.Count == 0 {
		return
	}
	writeHead(dst, h.Count, h.used, k.special)
	head := headOf(h.Count, h.used)
	places := k.places()
	next := 0
	to, from := head+h.Count*places, k.body()
	for i := range k.count {
		n := k.elementBytes(i)
		if right[i] == h.right {
			for p := range places {
				dst[head+p*h.Count+next] = k.b[k.head+p*k.count+i]
			}
			next++
			to += copy(dst[to:], k.b[from:from+n])
		}
		from += n
	}
}

// elementBytes returns the bytes of element i's key, value and deadline, without its tag and length bytes.
func (k *Block) elementBytes(i int) int {
	n := partLen(k.keyCode(i), outerKey) + partLen(k.valueCode(i), outerValue)
	if k.hasDeadline(i) {
		n += deadlineBytes
	}
	return n
}

// JoinSize returns the size of the block that Join makes of k and l.
func JoinSize(k, l Block) int {
	count, used := k.count+l.count, k.used+l.used
	return headOf(count, used) + count*k.places() + used
}

// Join writes a block with the elements of k and l to dst, which must hold JoinSize bytes. Neither may be empty.
func Join(dst []byte, k, l Block) {
	count := k.count + l.count
	used := k.used + l.used
	places := k.places()
	writeHead(dst, count, used, k.special || l.special)
	head, next := headOf(count, used), 0
	at := head + count*places
	for _, from := range [2]Block{k, l} {
		for p := range places {
			copy(dst[head+p*count+next:], from.b[from.head+p*from.count:from.head+(p+1)*from.count])
		}
		next += from.count
		at += copy(dst[at:], from.b[from.body():from.body()+from.used])
	}
}
