package engine

import (
	"valkey/frontend/command"
	"valkey/frontend/session"
	"valkey/internal/integer"
	"valkey/store"
)

// If the system limits the process's memory, an allocation may fail, yet a write cannot stop halfway. So the engine
// first estimates each command's demand, an upper bound on what it allocates, and refuses the command unless the store
// can guarantee that much.

const (
	// elementBytes is an upper bound on the overhead of one element or key.
	elementBytes = 64
	// offsetMax bounds offsets so that sums of them do not overflow; no string is that long.
	offsetMax = 1 << 48
	// paddingMin is the smallest growth of a string, in bytes, for which AffordPadding checks the available memory.
	paddingMin = 1 << 20
	// starvedWarningMs is the minimum time between two log warnings that the system refuses memory.
	starvedWarningMs = 60_000
)

// affordable is the admission rule that refuses a command for which the system has no memory. For EXEC it adds up the
// needs of all queued commands.
func affordable(c *Call) Verdict {
	n, spare := c.demand(), store.SpareForChanges
	// Only an outermost command must leave the larger reserve: a transaction or script that has begun should finish.
	if c.Flags().Has(command.DenyOOM) && c.engine.depth == 1 {
		spare = store.SpareForWrites
	}
	if n == 0 || c.engine.ensure(n, spare) {
		return Proceed()
	}
	return Refuse(c.Starved()).As(RefusedMemory)
}

// demand estimates how many bytes the call allocates in the store if it runs now.
func (c *Call) demand() (n int) {
	if t, done := c.Deferred().(*copying); done && t.whole || c.Queueing() {
		return 0
	}
	for cmd, argv := range c.Commands {
		n += c.engine.demand.of(c.DB, cmd, argv)
	}
	return n
}

// estimator estimates how much memory commands will allocate.
type estimator struct {
	store *store.Store
	refs  []command.KeyRef // scratch space
}

// combines lists the read-only commands that still allocate, as they build their result in the store (Call.Scratch).
var combines = map[string]bool{"sunion": true, "sdiff": true, "zunion": true, "zinter": true, "zdiff": true}

// of estimates how many bytes a command allocates; 0 for one that only reads or removes.
func (x *estimator) of(db *store.DB, cmd *command.Decl, argv [][]byte) (n int) {
	adds := combines[cmd.Name]
	if !adds && !cmd.Flags.Has(command.Write) {
		return 0
	}
	x.refs, _ = cmd.AppendKeys(argv, x.refs[:0]) // A malformed command is refused when it runs.
	for _, ref := range x.refs {
		name := argv[ref.Index]
		en := db.Find(name, x.store.Hash(name))
		if ref.Flags&(command.Insert|command.Update) != 0 {
			adds = true
			n += stringDemand(cmd, argv, en)
		} else if en.Exists() {
			n += sourceDemand(cmd, ref.Flags, en)
		}
	}
	if !adds {
		return 0
	}
	for _, arg := range argv {
		n += elementBytes
		if adopted := cmd.Group == command.GroupString && x.store.Lent(arg); !adopted {
			n += len(arg) + len(arg)/8
		}
	}
	return n
}

// sourceDemand estimates the bytes allocated for the elements that cmd copies or moves out of the source value en.
func sourceDemand(cmd *command.Decl, flags command.KeyFlag, en store.Entry) int {
	switch {
	case flags&command.Delete == 0 && cmd.Is("copy"):
		return en.MemoryUsage()
	case flags&command.Delete == 0: // The result may have a less compact encoding.
		return en.MemoryUsage() + en.Elements()*elementBytes
	case cmd.Group == command.GroupGeneric: // Renaming a key copies nothing.
		return 0
	default: // One element moves.
		return en.MemoryUsage() / max(en.Elements(), 1)
	}
}

// stringDemand estimates the bytes allocated by a command that writes into the string en, which may have to be
// reallocated, or grow far beyond the size of the request.
func stringDemand(cmd *command.Decl, argv [][]byte, en store.Entry) int {
	switch cmd.Name {
	case "append":
		if en.Exists() && en.Type() == store.String {
			return en.Growth(en.Len() + len(argv[2]))
		}
	case "setrange":
		return en.Growth(offsetOf(argv[2]) + len(argv[3]))
	case "setbit":
		return en.Growth(offsetOf(argv[2])/8 + 1)
	case "bitfield":
		return en.Growth(bitfieldEnd(argv))
	}
	return 0
}

// bitfieldEnd returns the length of a string that holds all fields that a BITFIELD writes.
func bitfieldEnd(argv [][]byte) (end int) {
	for i := 2; i+2 < len(argv); i++ {
		kind, offset := argv[i+1], argv[i+2]
		writes := command.IsToken(argv[i], "SET") || command.IsToken(argv[i], "INCRBY")
		if !writes || len(kind) == 0 || len(offset) == 0 {
			continue
		}
		bits, width := offsetOf(offset), min(offsetOf(kind[1:]), 64)
		if offset[0] == '#' {
			bits = offsetOf(offset[1:]) * width
		}
		end = max(end, (bits+width+7)/8)
	}
	return end
}

// offsetOf parses an offset. It returns 0 unless arg is a positive integer below offsetMax.
func offsetOf(arg []byte) int {
	if n, ok := integer.Parse(arg); ok && n > 0 && n < offsetMax {
		return int(n)
	}
	return 0
}

// Starved returns the error for a command that the system has no memory for.
//
// A client that replays the primary's stream or the AOF must not skip a command, so it is closed. A replica then keeps
// its data, and asks to resume the stream at that command. If part of a transaction has already run, the replica asks
// for a full sync.
func (c *Call) Starved() error {
	e := c.engine
	e.warnStarved()
	if cl := c.Caller(); cl.Replays {
		cl.CloseASAP, e.starved = true, cl
		if cl.Link != nil && e.depth > 1 {
			e.History.Renew()
		}
	}
	return ErrNoMemory
}

// Afford returns an error unless there is memory for an allocation of the given size. It is for allocations that cannot
// be estimated from the size of the request.
func (c *Call) Afford(bytes int64) error {
	if bytes > int64(c.engine.stringMax) || !c.Store.Ensure(int(bytes), store.SpareForChanges) {
		return c.Starved()
	}
	return nil
}

// AffordPadding returns ErrNoMemory if the process lacks the memory to lengthen the string by n bytes. A cgroup kills
// the process instead of failing an allocation, and maxmemory is checked only before a command.
func (w *Write) AffordPadding(n int) error {
	c := w.c
	if n < paddingMin || c.Replayed() || c.engine.Memory.HasPages(n) {
		return nil
	}
	return ErrNoMemory
}

// ClosedForMemory reports whether cl is the client that was last closed for lack of memory; see [Call.Starved].
func (e *Engine) ClosedForMemory(cl *session.Client) bool { return cl != nil && cl == e.starved }

// RefuseUnread replies ErrNoMemory to a request that was discarded as it arrived, for lack of memory.
func (e *Engine) RefuseUnread(cl *session.Client) {
	e.warnStarved()
	e.ensure(1, store.SpareForWrites) // That shows whether the request or the machine is at fault.
	if cl.Multi != nil {
		cl.Multi.Dirty = true
	}
	e.Front.WriteError(cl, ErrNoMemory)
}

func (e *Engine) warnStarved() {
	if now := e.Now(); now >= e.starvedWarningMs {
		e.starvedWarningMs = now + starvedWarningMs
		e.Front.Host.Log(session.LogWarning, "Writes are refused", session.LogErr(store.ErrNoMemory))
	}
}

// MayReceive reports whether the process has memory for n more bytes of requests. It is for the goroutines that
// receive them, and takes the lock only if memory is short.
func (e *Engine) MayReceive(n int) bool {
	if e.Memory.Headroom().Pages(n) {
		return true
	}
	e.Lock()
	defer e.Unlock()
	return e.Memory.HasPages(n)
}

// Lend lets a goroutine that receives requests borrow a buffer in the store's memory for a long argument; see
// Store.Borrow. Both Lend and the returned giveBack take the engine lock.
func (e *Engine) Lend(head, n int) (buf []byte, giveBack func()) {
	if n < store.LoanMin {
		return nil, nil
	}
	e.Lock()
	defer e.Unlock()
	loan := e.Store.Borrow(head, n)
	if loan == nil {
		return nil, nil
	}
	lent := loan.Bytes()
	return lent, func() {
		e.Lock()
		defer e.Unlock()
		e.Store.Repay(loan, lent[head+n] != 0) // A whole argument is followed by CRLF, and an untouched page is zero.
	}
}
