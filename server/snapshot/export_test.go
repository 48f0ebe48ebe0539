package snapshot

// SetLimits makes limits small enough for a test to reach.
func (o *Options) SetLimits(draft, queue, spillFrom, memory, spill int64) {
	o.limits = limits{draft: draft, queue: queue, spillFrom: spillFrom, memory: memory, spill: spill}
}

// KeptBytes is how many bytes of pinned values are kept as they were.
func (j *Job) KeptBytes() int { return int(j.queue.kept.bytes.Load()) }

// MemoryBytesMax is by how much memory may grow for a job on little data.
const MemoryBytesMax = memoryBytesMin

// BatchWeight is how many keys and elements are stored under one hold of the lock, with the last item.
const BatchWeight = batchWeight

// Waiting is how many bytes wait in memory to be written.
func (j *Job) Waiting() int64 { return j.inMemory() }
