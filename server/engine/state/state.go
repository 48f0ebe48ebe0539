// Package state keeps the states of a server that change how commands are treated, one bit each. Checks, observers and
// steppers name the states that arm (enable) them, so a feature that is off costs a command one comparison.
package state

// Set is a set of states.
type Set uint64

// The states that the engine defines. A feature gets more from Register.New.
const (
	Always        Set = 1 << iota // This state is never cleared.
	Loading                       // The data is being loaded.
	AsyncLoading                  // New data is being loaded while the old data is served.
	Replica                       // The server replicates a primary.
	Stale                         // The link to the primary is down.
	Disk                          // Writes cannot be made durable. See Register.SetDiskError.
	AOFFails                      // The AOF takes no writes. It implies Disk, which a failed snapshot also sets.
	FewReplicas                   // Fewer replicas are connected and up to date than min-replicas-to-write asks for.
	Busy                          // A command has yielded, so the data is in the middle of a change.
	Paused                        // A pause is in force, or has expired and not been removed yet.
	KeysLocked                    // A MIGRATE or COPY is reading keys.
	MemoryLimited                 // The system may refuse an allocation.
	StreamBlocked                 // Nothing may be added to the replication stream.
	Restoring                     // A backup is about to replace the data.
	Congested                     // The replicas are behind, so background work must not add to the stream.
	Unleased                      // A strict primary may lose its role, so background work must not change the data.
	ModuleWork                    // A module has callbacks to run before the running command ends.
	ModuleWatches                 // A module filters commands, or is told how they end.
	ModuleExpiry                  // A module is told of keys that expire.
	ModuleSaves                   // A snapshot may be saving a module's values while commands run.
	Frozen                        // A module reads in the middle of a change, so nothing may expire or move.
	Unsharded                     // This node of a strict cluster has no slot map, and acts as a standalone server.
	SoleShard                     // The server's shard has all slots, so Sentinel clients can use it.
	Adopted                       // The shard began outside a cluster and no slot has moved: non-cluster clients work.
	firstFeature
)

// FirstTrait is the lowest bit that Register.New never returns. The checks that admit a command use the bits from here
// on for properties (traits) of a single call, not of the server.
const FirstTrait Set = 1 << 48

// Register holds the current states of one server. The engine lock guards it.
type Register struct {
	// on is the set of states that are set. After Open it always contains Always.
	on Set
	// next is the single bit that New returns next.
	next Set
	// diskError is non-nil exactly while SetDiskError has set Disk.
	diskError error
}

// Open makes a zero Register ready, with only Always set.
func (r *Register) Open() { r.on, r.next = Always, firstFeature }

// New reserves a state for a feature. The state starts cleared.
func (r *Register) New() Set {
	bit := r.next
	if bit >= FirstTrait {
		panic("BUG: the features need more states than there are")
	}
	r.next <<= 1
	return bit
}

// Set sets or clears states.
func (r *Register) Set(states Set, on bool) {
	if on {
		r.on |= states
	} else {
		r.on &^= states
	}
}

// Any reports whether at least one of the states is set.
func (r *Register) Any(states Set) bool { return r.on&states != 0 }

// Current returns the states that are set.
func (r *Register) Current() Set { return r.on }

// SetDiskError sets Disk, and the error that writes are refused with meanwhile; nil clears both.
func (r *Register) SetDiskError(err error) {
	r.diskError = err
	r.Set(Disk, err != nil)
}

// DiskError is why writes cannot be made durable, or nil.
func (r *Register) DiskError() error { return r.diskError }
