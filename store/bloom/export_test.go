package bloom

import "valkey/store"

// PageBytes is the size of a page.
const PageBytes = pageBytes

// Bit returns the position that the item's hash function i selects in a filter of shape s.
func Bit(it Item, i uint32, s Shape) uint64 { return it.bit(i, uint64(s.Bytes)*8) }

// Page returns the element of a page.
func Page(s Settings, shape Shape, items int64, page int, bits []byte, isLast bool) store.Element {
	return (&description{s, shape, items}).element(nil, page, bits, isLast)
}

// Described returns the shape and item count of the filter that the page e belongs to.
func Described(e store.Element) (shape Shape, items int64) {
	d := describedBy(e)
	return d.Shape, d.items
}
