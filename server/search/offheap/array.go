// Package offheap has a growable array that the garbage collector neither scans nor counts.
package offheap

import (
	"fmt"
	"math/bits"
	"unsafe"

	"golang.org/x/sys/unix"
)

const (
	// mappedBytesMin is the size from which an array gets its own memory mapping. Smaller arrays stay in the Go heap, as a
	// process may have only 65,530 mappings.
	mappedBytesMin = 64 << 10

	// hugeBytesMin is the size from which a mapping asks for huge pages, which spare random reads most of their TLB
	// misses. The last huge page is resident as a whole, and at this size wastes a ninth at most.
	hugeBytesMin  = 16 * hugePageBytes
	hugePageBytes = 2 << 20
)

// Array is a slice of T, which must be free of pointers. The zero value is empty. A large array grows by mremap,
// without copying, and only the pages that were written are resident.
type Array[T any] struct {
	// Items is valid until the next Reserve, Truncate or Free. The caller may append as many items as it has reserved.
	Items []T

	mapping []byte
	// residentBytes estimates how much of the array is resident. Only Truncate updates it, so it misses later growth.
	residentBytes int
}

// Reserve ensures capacity for n more items.
func (a *Array[T]) Reserve(n int) error {
	length := len(a.Items)
	if length+n <= cap(a.Items) {
		return nil
	}
	itemBytes := int(unsafe.Sizeof(*new(T)))
	size := 1 << bits.Len(uint((length+n)*itemBytes-1))
	if size < mappedBytesMin {
		a.Items = append(make([]T, 0, size/itemBytes), a.Items...)
		return nil
	}
	mapping, err := remap(a.mapping, size)
	if err != nil {
		return fmt.Errorf("no memory for %d bytes of an index: %w", size, err)
	}
	items := unsafe.Slice((*T)(unsafe.Pointer(&mapping[0])), size/itemBytes)[:length]
	if a.mapping == nil {
		copy(items, a.Items)
	}
	a.Items, a.mapping = items, mapping
	return nil
}

func remap(old []byte, size int) (mapping []byte, err error) {
	if old == nil {
		const flags = unix.MAP_PRIVATE | unix.MAP_ANON | unix.MAP_NORESERVE
		mapping, err = unix.Mmap(-1, 0, size, unix.PROT_READ|unix.PROT_WRITE, flags)
	} else {
		mapping, err = unix.Mremap(old, size, unix.MREMAP_MAYMOVE)
	}
	if err == nil && size >= hugeBytesMin {
		_ = unix.Madvise(mapping, unix.MADV_HUGEPAGE) // a kernel without huge pages refuses the advice
	}
	return mapping, err
}

// Extend lengthens the array to n items if it has fewer. Items that were never written are zero, and cost nothing.
func (a *Array[T]) Extend(n int) error {
	err := a.Reserve(n - len(a.Items))
	if err == nil {
		a.Items = a.Items[:max(n, len(a.Items))]
	}
	return err
}

// Truncate shortens the array to n items. It returns the unused pages to the system, except for a margin.
func (a *Array[T]) Truncate(n int) {
	a.residentBytes = max(a.residentBytes, a.Bytes())
	a.Items = a.Items[:n]
	keep := (a.Bytes()/hugePageBytes + 1) * hugePageBytes
	switch {
	case n == 0 && a.residentBytes >= hugePageBytes/2:
		a.Free()
	case a.residentBytes >= keep+hugePageBytes/2:
		_ = unix.Madvise(a.mapping[keep:], unix.MADV_DONTNEED) // If the kernel refuses, the pages just stay resident.
		a.residentBytes = keep
	}
}

// Bytes returns the size of the items.
func (a *Array[T]) Bytes() int { return len(a.Items) * int(unsafe.Sizeof(*new(T))) }

// Free releases the memory and leaves an empty array.
func (a *Array[T]) Free() {
	if a.mapping != nil {
		_ = unix.Munmap(a.mapping) // fails only for a range that is not mapped
	}
	*a = Array[T]{}
}
