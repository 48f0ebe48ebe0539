package mem

import (
	"errors"
	"fmt"
	"unsafe"

	"golang.org/x/sys/unix"
)

const mapFlags = unix.MAP_PRIVATE | unix.MAP_ANON | unix.MAP_NORESERVE

// region is a range of addresses that is committed from its beginning as it is needed. Only the committed part can be
// accessed, and only that part counts against the system's limits.
type region struct {
	base unsafe.Pointer
	size int
	// committed is the length of the accessible part in bytes, a multiple of the system's page size.
	committed int
	// reserved says that the uncommitted part is mapped without access, so that no other mapping is placed there.
	reserved bool
}

// reserve maps size bytes that cannot be accessed.
func reserve(size int) (region, error) {
	base, err := unix.MmapPtr(-1, 0, nil, uintptr(size), unix.PROT_NONE, mapFlags)
	if err != nil {
		return region{}, fmt.Errorf("mmap of %d bytes: %w", size, err)
	}
	return region{base: base, size: size, reserved: true}, nil
}

// locate picks an address range of size bytes without reserving it, for a process whose address space is limited to
// limit bytes, which a reservation would use up. The system places mappings next to each other, so they never reach a
// range that lies several times the limit away.
func locate(size, limit, page int) (region, error) {
	probe, err := reserve(page)
	if err != nil {
		return region{}, err
	}
	defer probe.unmap() //nolint:errcheck // one page without content
	const tries = 64
	stride := uintptr(roundUp(size+2*limit, page))
	for i := uintptr(1); i <= tries && i*stride < uintptr(probe.base); i++ {
		r := region{base: unsafe.Add(probe.base, -int(i*stride)), size: size}
		if r.commit(page) == nil {
			return r, nil
		}
	}
	return region{}, fmt.Errorf("no free range of %d bytes", size)
}

// cut splits off the last size bytes of r as a separate region.
func (r *region) cut(size int) region {
	r.size -= size
	return region{base: unsafe.Add(r.base, r.size), size: size, reserved: r.reserved}
}

// commit makes the first n bytes accessible; n is a multiple of the system's page.
func (r *region) commit(n int) error {
	if n <= r.committed {
		return nil
	}
	const prot = unix.PROT_READ | unix.PROT_WRITE
	start := unsafe.Add(r.base, r.committed)
	more := unsafe.Slice((*byte)(start), n-r.committed)
	if r.reserved {
		if err := unix.Mprotect(more, prot); err != nil {
			return fmt.Errorf("mprotect of %d bytes: %w", len(more), err)
		}
	} else {
		// The address is a hint: the system takes another one if it is occupied.
		got, err := unix.MmapPtr(-1, 0, start, uintptr(len(more)), prot, mapFlags)
		if err == nil && got != start {
			err = errors.Join(unix.EEXIST, unix.MunmapPtr(got, uintptr(len(more))))
		}
		if err != nil {
			return fmt.Errorf("mmap of %d bytes: %w", len(more), err)
		}
	}
	// Zeroing a huge page stalls the write that touches it. A kernel without huge pages refuses the advice.
	_ = unix.Madvise(more, unix.MADV_NOHUGEPAGE)
	r.committed = n
	return nil
}

func (r *region) unmap() error {
	n := r.committed
	if r.reserved {
		n = r.size
	}
	base := r.base
	*r = region{}
	if n == 0 {
		return nil
	}
	return unix.MunmapPtr(base, uintptr(n))
}

// roundUp and roundDown round n to a multiple of unit, which must be a power of two.
func roundUp(n, unit int) int   { return (n + unit - 1) &^ (unit - 1) }
func roundDown(n, unit int) int { return n &^ (unit - 1) }
