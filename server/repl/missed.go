package repl

// Missed describes the commands from the primary that have failed on this replica since its last full sync. After such
// a failure the data differs from the primary's, even at the same offset.
type Missed struct {
	Commands int64
	// First is the name of the first command that failed.
	First string
	// Offset is the replication offset at the time of the first failure.
	Offset int64
	// History is the replication id at the time of the first failure.
	History string
	dataID  string
}

// Missed returns the commands from the primary that have failed since the last full sync.
func (h *History) Missed() Missed { return h.missed }

// Miss records that a command from the primary has failed. A caller that keeps executing the stream after it must call
// Void, to mark the data as incomplete.
func (h *History) Miss(command string) {
	h.missed.Commands++
	if h.missed.Commands == 1 {
		h.missed.First, h.missed.dataID = command, NewID()
		h.missed.Offset, h.missed.History = h.offset, h.id
	}
}

// Halted reports whether the server has stopped executing the primary's stream at a command that failed. It then has
// every write up to its offset, so that offset is still valid. But it may also have run part of a transaction, so only
// a full sync can continue from there.
func (h *History) Halted() bool { return h.missed.Commands > 0 && !h.record.void }

// Incomplete reports whether the server has kept executing the stream after a command that failed.
func (h *History) Incomplete() bool { return h.missed.Commands > 0 && !h.Halted() }

// DataID returns the replication id to save in files with the data. After a command from the primary has failed here
// (see Miss), it is an id that no primary knows, so that a restart leads to a full sync.
func (h *History) DataID() string {
	if h.missed.Commands > 0 {
		return h.missed.dataID
	}
	return h.id
}
