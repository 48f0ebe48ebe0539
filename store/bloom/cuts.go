package bloom

import "valkey/store"

// cuts follows cuts through a value. Bits are only ever set, and only in the last filter. So a cut needs no copy of a
// page that changes ahead of its walk: it notes the bits that were set since its beginning, and clears them in what it
// emits. That takes 4 bytes for each such bit.
type cuts struct {
	save func(cut int, e *store.Element)
	each [store.CutsMax]cut

	key, page []byte // kept for reuse
}

type cut struct {
	running bool
	at      uint64 // of Bloom.walk

	// The value at the cut's beginning. Begin is not given the value, so they are noted at the first walk or write; until
	// then filters is 0.
	filters   int
	lastItems int64

	setSince  map[int][]uint32 // bits of the last of those filters, by page
	bitsNoted int              // in setSince
}

// Follow implements store.Piecewise.
func (Kind) Follow(_ store.Value, save func(cut int, e *store.Element)) store.Cuts {
	return &cuts{save: save}
}

// Begin implements store.Cuts.
func (cs *cuts) Begin(i int) { cs.each[i] = cut{running: true} }

// Running implements store.Cuts.
func (cs *cuts) Running(i int) bool { return cs.each[i].running }

// Copied implements store.Copying.
func (cs *cuts) Copied() (n int) {
	for i := range cs.each {
		n += 4 * cs.each[i].bitsNoted
	}
	return n
}

// Abort implements store.Cuts.
func (cs *cuts) Abort(i int) { cs.each[i] = cut{} }

// fix notes the state of the value for the cuts that have begun since it last changed.
func (cs *cuts) fix(b Bloom) {
	for i := range cs.each {
		if c := &cs.each[i]; c.running && c.filters == 0 {
			c.filters, c.lastItems = b.Filters(), b.last().Items
		}
	}
}

// setting notes a bit that is about to be set.
func (cs *cuts) setting(filter int, bit uint64) {
	page := int(bit / 8 >> pageShift)
	for i := range cs.each {
		c := &cs.each[i]
		at := decodeCursor(c.at)
		passed := at.filter == filter && at.page > page
		if !c.running || filter != c.filters-1 || passed {
			continue
		}
		if c.setSince == nil {
			c.setSince = map[int][]uint32{}
		}
		c.setSince[page] = append(c.setSince[page], uint32(bit%(pageBytes*8)))
		c.bitsNoted++
	}
}

// Walk implements store.Cuts.
func (cs *cuts) Walk(v store.Value, i, n int) (more bool) {
	b, c := At(v), &cs.each[i]
	cs.fix(b)
	c.at = b.walk(c.at, c.filters, max(n, 1), func(f *filter, p pageCursor) {
		d, bits := description{b.Settings(), f.Shape, f.Items}, b.page(f, p.page)
		isLast := p.filter == c.filters-1
		if isLast {
			d.items, bits = c.lastItems, cs.without(bits, c.setSince[p.page])
			c.bitsNoted -= len(c.setSince[p.page])
			delete(c.setSince, p.page)
		}
		e := d.element(cs.key, p.page, bits, isLast)
		cs.key = e.Key
		cs.save(i, &e)
	})
	if c.at == 0 {
		*c = cut{}
	}
	return c.running
}

// without returns a page with some bits cleared.
func (cs *cuts) without(page []byte, bits []uint32) []byte {
	if len(bits) == 0 {
		return page
	}
	cs.page = append(cs.page[:0], page...)
	for _, bit := range bits {
		cs.page[bit/8] &^= 1 << (bit % 8)
	}
	return cs.page
}
