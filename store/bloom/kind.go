package bloom

import (
	"crypto/sha1" //nolint:gosec // DEBUG DIGEST is SHA-1
	"errors"
	"fmt"
	"math"
	"sort"
	"strconv"

	"valkey/store"
	"valkey/store/mem"
)

// Kind is the store.Kind of Bloom filters. An element is a page: Value has its bits, Num its number within its filter,
// and Key describes that filter and the value's settings. The pages of the last filter have the Tag lastFilter.
type Kind struct{}

const lastFilter = 1

// Type implements store.Kind.
func (Kind) Type() store.Type { return store.Bloom }

// DropsEmpty implements store.Kind.
func (Kind) DropsEmpty() bool { return true }

// Len is the number of pages.
func (Kind) Len(v store.Value) int {
	if len(v.Body) == 0 {
		return 0
	}
	return At(v).head().pages
}

// Outside implements store.Kind.
func (Kind) Outside(v store.Value) int {
	if len(v.Body) == 0 {
		return 0
	}
	return At(v).head().outside
}

// Free frees up to n bitmap pages, last first. The filter descriptors stay, because the size of the allocation that
// holds them is computed from their number.
func (Kind) Free(v store.Value, n int) (more bool) {
	if len(v.Body) == 0 {
		return false
	}
	b := At(v)
	h := b.head()
	free := func(r mem.Ref, bytes int) {
		v.Arena.Free(r, bytes)
		h.outside -= mem.Cap(bytes)
	}
	for i := b.lastFilled(); n > 0 && h.pages > 0; n-- {
		f := b.filter(i)
		f.filled--
		h.pages--
		free(*b.pageRef(f, f.filled), f.pageLen(f.filled))
		if f.filled > 0 {
			continue
		}
		i--
		if f.hasTable() {
			free(f.ref, f.pages()*refBytes)
		}
	}
	if h.pages > 0 {
		return true
	}
	b.tally(-1)
	v.Arena.Free(b.block, blockBytes(h.filters))
	return false
}

// lastFilled returns the index of the last filter that still has pages. Such filters precede all those without.
func (b Bloom) lastFilled() int {
	return sort.Search(b.Filters(), func(i int) bool { return b.filter(i).filled == 0 }) - 1
}

// Copy implements store.Kind.
func (Kind) Copy(v store.Value) {
	le.PutUint64(v.Body, uint64(v.Arena.Copy(At(v).block, blockBytes(At(v).Filters()))))
	b := At(v)
	b.walk(0, b.Filters(), math.MaxInt, func(f *filter, p pageCursor) {
		if p.page == 0 && f.hasTable() {
			f.ref = v.Arena.Copy(f.ref, f.pages()*refBytes)
		}
		page := b.pageRef(f, p.page)
		*page = v.Arena.Copy(*page, f.pageLen(p.page))
	})
	b.tally(1)
}

// Walk implements store.Kind.
func (Kind) Walk(v store.Value, at uint64, n int, each func(store.Element)) (next uint64) {
	b := At(v)
	key := make([]byte, 0, descriptionBytes)
	return b.walk(at, b.Filters(), n, func(f *filter, p pageCursor) {
		d := description{b.Settings(), f.Shape, f.Items}
		each(d.element(key, p.page, b.page(f, p.page), p.filter == b.Filters()-1))
	})
}

// Add appends the next page. It validates nothing, since the decoder has already checked the elements.
func (Kind) Add(ed *store.Edit, e store.Element) error {
	if e.Num == 0 {
		d := describedBy(e)
		if len(ed.Value().Body) == 0 {
			begin(ed, d.Settings)
		}
		appendFilter(ed, d.Shape, d.items)
	}
	b := At(ed.Value())
	b.appendPage(b.last(), e.Value)
	return nil
}

// Digest mixes in the same fields as valkey-bloom, in the same order.
func (Kind) Digest(v store.Value, into *store.Digest) {
	var d, sequence store.Digest
	number := func(n int64) { d.Mix(strconv.AppendInt(nil, n, 10)) }
	b := At(v)
	s := b.Settings()
	number(int64(s.Expansion))
	d.Mix(le.AppendUint64(nil, math.Float64bits(s.Rate)))
	d.Mix(le.AppendUint64(nil, math.Float64bits(s.Tightening)))
	number(int64(s.randomFlag()))
	for i := range b.Filters() {
		f, sum := b.filter(i), sha1.New() //nolint:gosec // see the import
		sum.Write(appendBitmapHeader(nil, f.Shape, &s.Seed))
		for page := range f.filled {
			sum.Write(b.page(f, page))
		}
		d.MixSum(store.Digest(sum.Sum(nil)))
		number(f.Items)
		number(f.Capacity)
	}
	sequence.XorDigest(&d)
	into.XorDigest(&sequence)
}

// Commands emits a single BF.LOAD.
func (Kind) Commands(key []byte, batch []store.Element, emit func(argv ...[]byte)) {
	emit([]byte("BF.LOAD"), key, appendDump(nil, batch))
}

// Compact implements store.Kind.
func (Kind) Compact(v store.Value, at uint64, n int) (next uint64) {
	tally := v.Tally(store.Bloom)
	move := func(r mem.Ref, bytes int) mem.Ref {
		to, moved := v.Arena.Move(r, bytes)
		if !moved {
			tally.Stayed++
			return r
		}
		tally.Moved++
		return to
	}
	if at == 0 {
		le.PutUint64(v.Body, uint64(move(At(v).block, blockBytes(At(v).Filters()))))
	}
	b := At(v)
	return b.walk(at, b.Filters(), n, func(f *filter, p pageCursor) {
		if p.page == 0 && f.hasTable() {
			f.ref = move(f.ref, f.pages()*refBytes)
		}
		page := b.pageRef(f, p.page)
		*page = move(*page, f.pageLen(p.page))
	})
}

// Check validates each filter, and compares the header's totals with the sums over the filters.
func (Kind) Check(v store.Value) error {
	b := At(v)
	h := b.head()
	sum := header{Settings: h.Settings, filters: h.filters, outside: mem.Cap(blockBytes(h.filters))}
	for i := range h.filters {
		f := b.filter(i)
		isLast := i == h.filters-1
		if err := (description{h.Settings, f.Shape, f.Items}).check(isLast); err != nil {
			return fmt.Errorf("bloom: filter %d: %w", i, err)
		}
		if f.filled > f.pages() || f.filled < f.pages() && !isLast {
			return fmt.Errorf("bloom: filter %d has %d of %d pages", i, f.filled, f.pages())
		}
		sum.pages, sum.bytes = sum.pages+f.filled, sum.bytes+f.Bytes
		sum.items, sum.capacity = sum.items+f.Items, sum.capacity+f.Capacity
		if f.hasTable() {
			sum.outside += mem.Cap(f.pages() * refBytes)
		}
		for page := range f.filled {
			sum.outside += mem.Cap(f.pageLen(page))
		}
	}
	if sum != *h {
		return errors.New("bloom: the header's sums are not those of the filters")
	}
	return nil
}
