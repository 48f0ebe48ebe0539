package engine

import "valkey/server/engine/reclaim"

// MemoryReport says where memory goes, in bytes: the figures behind INFO memory, MEMORY STATS and MEMORY DOCTOR.
//
// Used = Startup + Clients + Backlog + Replicas + Scripts + Reserve + AOF + Index + Dataset.
// Resident is what the system counts for the whole process; it includes the
// Go runtime, whose garbage is no part of Used.
type MemoryReport struct {
	Used, Peak uint64
	// Startup is what an empty server takes.
	Startup uint64
	// Clients is the buffers, the bookkeeping and the TLS layers of connections.
	Clients uint64
	// Backlog is the memory of the buffered replication stream. While there are replicas, any excess over
	// repl-backlog-size counts in Replicas instead.
	Backlog uint64
	// Replicas is the memory of the replication stream beyond Backlog, which is kept for slow replicas.
	Replicas uint64
	// Scripts is the texts of scripts and functions.
	Scripts uint64
	// Reserve is the part of the primary's stream that is buffered until a full sync has been loaded.
	Reserve uint64
	// AOF is the buffers of the append-only file.
	AOF uint64
	// Index is the hash tables of the databases.
	Index uint64
	// Dataset is the keys and values, and what features and modules hold as data.
	Dataset uint64
	// Allocated is Used plus the deleted values that snapshots or replies still read.
	Allocated uint64
	// Active is Allocated plus the holes in the slabs of the data.
	Active uint64
	// Held is Active plus the freed pages that have not been returned to the system yet.
	Held     uint64
	Resident uint64
	// Machine is all the memory that the machine has.
	Machine uint64
	Keys    int
	// Databases lists only the databases that are in use.
	Databases []DatabaseReport
}

// DatabaseReport is the overhead of one database in bytes.
type DatabaseReport struct {
	Database int
	// Keys is the size of the index of all keys, and Volatile that of the index of keys with a deadline.
	Keys, Volatile int
}

// MemoryReport measures the current memory use. It also updates the peak, which otherwise lags a tick behind.
func (p *Parts) MemoryReport() MemoryReport {
	m := p.Store.Memory()
	r := MemoryReport{
		Used: p.Memory.Used(), Startup: reclaim.BaseMemory, Index: uint64(m.Index),
		Clients: uint64(p.Memory.Clients()) + p.Memory.TLS(),
		Dataset: uint64(m.Dataset), AOF: uint64(p.Storage.Persistence().AOF.BufferMemory),
	}
	r.Resident, r.Machine = p.Process.SystemMemory()
	r.Scripts = uint64(p.Memory.ScriptBytes())
	r.Dataset += p.Observers.Memory().Dataset // Valkey also counts a module's allocations as data.
	r.Used += r.AOF
	r.Backlog = uint64(p.History.Memory())
	if limit := uint64(p.Config.ReplBacklogSize); len(p.Repl.Replicas()) > 0 && r.Backlog > limit {
		r.Backlog, r.Replicas = limit, r.Backlog-limit
	}
	if link := p.Topology.Replication().Primary; link != nil {
		r.Reserve = uint64(link.BufferBytes)
		r.Used += r.Reserve
	}
	r.Allocated = r.Used + uint64(m.Kept-p.Store.Abandoned())
	r.Active = r.Allocated + uint64(m.Active-m.Used-m.Kept)
	r.Held = r.Active + uint64(m.Resident-m.Active)
	p.Stats.PeakMemory = max(p.Stats.PeakMemory, r.Used)
	r.Peak = p.Stats.PeakMemory
	for db := range p.Store.Each {
		keys, volatile := db.Overhead()
		r.Keys += db.Len()
		r.Databases = append(r.Databases, DatabaseReport{db.ID(), keys, volatile})
	}
	return r
}

// Overhead is everything but the data itself.
func (r *MemoryReport) Overhead() uint64 {
	return r.Startup + r.Clients + r.Backlog + r.Replicas + r.Scripts + r.Reserve + r.AOF + r.Index
}

// DatasetPercent is Dataset as a percentage of the memory used beyond Startup.
func (r *MemoryReport) DatasetPercent() float64 {
	return percentOf(r.Dataset, max(r.Used-min(r.Used, r.Startup), 1))
}

// PeakPercent is Used as a percentage of Peak.
func (r *MemoryReport) PeakPercent() float64 { return percentOf(r.Used, r.Peak) }

// Fragmentation is resident memory in relation to used memory.
func (r *MemoryReport) Fragmentation() float64 { return Ratio(r.Resident, r.Used) }

func percentOf(part, whole uint64) float64 { return 100 * Ratio(part, whole) }

// Ratio returns part divided by whole, or 0 if whole is 0.
func Ratio(part, whole uint64) float64 {
	if whole == 0 {
		return 0
	}
	return float64(part) / float64(whole)
}

// AllocatorFragmentation is the ratio of Active, which includes the holes in slabs, to Allocated.
func (r *MemoryReport) AllocatorFragmentation() float64 { return Ratio(r.Active, r.Allocated) }
