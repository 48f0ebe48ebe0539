package snapshot

import (
	"valkey/store"
	"valkey/store/rdb"
)

// Memory is what the system leaves to the process.
type Memory interface {
	// Heap reports whether n more bytes may be allocated on the Go heap. It needs no lock.
	Heap(n int) bool
	// CanStore reports whether the data may grow by n bytes. It needs the engine lock.
	CanStore(n int) bool
}

// budget keeps a load within its Memory. An answer of the system is slow, so each one covers many keys.
type budget struct {
	memory Memory // Without one there is no limit.
	spare  int    // These bytes have to stay free.
	credit int    // These bytes may be stored without another question. The engine lock guards the field.

	// The other fields belong to the goroutine that decodes.
	ampleFor int // Memory is known to be ample for this many more bytes.
	scarce   bool
}

func (b *budget) open(o *LoadOptions) {
	b.memory = o.Memory
	if b.memory != nil {
		o.Read.Room = b.memory.Heap
	}
	if _, beside := o.Into.(*store.Aside); beside {
		b.spare = SpareBytes
	}
}

// spend reports whether n more bytes may be stored.
func (b *budget) spend(n int) bool {
	if n > b.credit {
		grant := max(n, grantBytes)
		if b.memory != nil && !b.memory.CanStore(grant+b.spare) {
			return false
		}
		b.credit = grant
	}
	b.credit -= n
	return true
}

// ample reports whether there is the memory to work ahead of the next n bytes. Once it is false it stays so.
func (b *budget) ample(n int) bool {
	b.ampleFor -= n
	if b.memory != nil && !b.scarce && b.ampleFor <= 0 {
		b.scarce = !b.memory.Heap(ampleBytes + 2*loadBatches*n)
		b.ampleFor = ampleBytes / 4
	}
	return !b.scarce
}

// demandOf estimates the bytes that it takes to store an item.
func demandOf(it *rdb.Item) int {
	n := keyOverhead + len(it.Key) + len(it.Text)
	if _, opaque := it.Value.Opaque(); opaque {
		return n + it.Value.TextLen()
	}
	return n + it.Value.Demand()
}
