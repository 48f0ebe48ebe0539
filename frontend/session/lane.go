package session

import (
	"slices"
	"syscall"
	"time"

	"valkey/frontend/acl"
	"valkey/frontend/command"
	"valkey/internal/clock"
)

// Lane is an event loop's private Front, used while the loop runs reads under the shared lock, in parallel with other
// loops. It has its own clock, and collects counters and changes of client memory until Unlock adds them to the
// server's Front. It has no subscriptions and no tracking.
type Lane struct {
	Front
	main *Front
}

// NewLane returns a lane for one event loop. monotonic is as in Options, but must be private to the lane: lanes read
// their clocks concurrently, and use only the differences between readings.
func (f *Front) NewLane(monotonic func() int64) *Lane {
	return &Lane{main: f, Front: Front{
		Clock: Clock{read: monotonic}, Config: f.Config, Commands: f.Commands, Clients: f.Clients, Host: f.Host,
		Generation: f.Generation,
	}}
}

// spinMax is how long an event loop spins for the lock before it sleeps. Waking a sleeper takes longer than the lock is
// usually held, and the lock is unused meanwhile, so one sleeping loop would put the others to sleep too.
const spinMax = 300 * time.Microsecond

// Lock takes the server's lock in shared mode. Unless wait is set, it fails rather than wait.
func (l *Lane) Lock(wait bool) bool {
	if !wait {
		return l.tryShared()
	}
	if !l.spin(l.tryShared) {
		l.main.lock.RLock()
	}
	return true
}

func (l *Lane) tryShared() bool { return l.main.writers.Load() == 0 && l.main.lock.TryRLock() }

// LockExclusive takes the server's lock in exclusive mode. It spins before it blocks, and makes the other event loops
// give way.
func (l *Lane) LockExclusive() {
	l.main.writers.Add(1)
	if !l.spin(l.main.lock.TryLock) {
		l.main.lock.Lock()
	}
	l.main.writers.Add(-1)
}

// spin calls try until it succeeds, for spinMax at most, and reports whether it did. Between tries it yields its core:
// with fewer cores than loops, the lock's holder may be waiting for that very core.
func (l *Lane) spin(try func() bool) bool {
	if try() {
		return true
	}
	for began := l.Monotonic(); l.Duration(began) < spinMax; {
		_, _, _ = syscall.RawSyscall(syscall.SYS_SCHED_YIELD, 0, 0, 0) // cannot fail
		if try() {
			return true
		}
	}
	return false
}

// Begin starts a batch at the time now, with the server's current settings.
func (l *Lane) Begin(now clock.Reading) {
	l.Users, l.replies = l.main.Users, l.main.replies
	l.Clock.Begin(now)
}

// Serialize runs f in mutual exclusion with the other event loops that share the lock, so that f may write to the
// server's statistics.
func (l *Lane) Serialize(f func()) {
	l.main.merging.Lock()
	defer l.main.merging.Unlock()
	f()
}

// Unlock merges the lane's counters into the server's, counts the batch as an event loop cycle, and releases the shared
// lock. It reports whether the clients hold more than maxmemory-clients, or have grown enough for GuardMemory.
func (l *Lane) Unlock(loop, commands int) (overLimit bool) {
	busy := l.Duration(l.BatchNs)
	l.Serialize(func() {
		l.mergeStats()
		l.mergeMemory()
		l.main.EndCycle(loop, busy, commands)
		limit := l.clientLimit()
		overLimit = limit != 0 && l.main.memory.all > limit || l.main.Budget != nil && l.main.hasGrown()
	})
	l.main.lock.RUnlock()
	return overLimit
}

// Saturated reports whether c, or the whole batch, has queued too much output to continue under the shared lock.
// Further replies must go through Stow, which compacts waiting output, and the check of the process's memory. Both need
// the exclusive lock.
func (l *Lane) Saturated(c *Client) bool {
	return c.output >= stowClientMin || l.memory.unguarded > guardMargin/2
}

// mergeStats adds to the server's Stats every counter that reads and their replies can increase, and zeroes it in the
// lane.
func (l *Lane) mergeStats() {
	all, own := &l.main.Stats, &l.Stats
	move(&all.Commands, &own.Commands)
	move(&all.EventLoopCommandsNs, &own.EventLoopCommandsNs)
	move(&all.KeyspaceHits, &own.KeyspaceHits)
	move(&all.KeyspaceMisses, &own.KeyspaceMisses)
	move(&all.PrefetchBatches, &own.PrefetchBatches)
	move(&all.PrefetchCommands, &own.PrefetchCommands)
	move(&all.OutputLimitClosed, &own.OutputLimitClosed)
}

// mergeMemory adds the lane's changes in client memory to the server's totals.
func (l *Lane) mergeMemory() {
	all, own := &l.main.memory, &l.memory
	move(&all.all, &own.all)
	move(&all.evictable, &own.evictable)
	move(&all.lent, &own.lent)
	move(&all.output, &own.output)
	move(&all.grown, &own.grown)
	own.unguarded = 0
	all.sending = append(all.sending, own.sending...)
	if len(all.sending) > 2*l.Clients.Len() { // Most entries are for clients that have disconnected.
		all.sending = slices.DeleteFunc(all.sending, func(c *Client) bool { return l.Clients.ByID(c.ID) != c })
	}
	clear(own.sending)
	own.sending = own.sending[:0]
}

func move[N int | int64 | uint64](to, from *N) {
	*to += *from
	*from = 0
}

// Plain reports whether a client is in the simple request-reply state (no transaction, block, subscription, tracking
// and so on), so that a Lane can serve it.
func (c *Client) Plain() bool {
	return c.Multi == nil && c.Block == nil && c.Tracking == nil && c.Replica == nil && !c.IsGuest && c.absent == nil &&
		c.Reply == ReplyOn && !c.Replays && !c.IsMonitor && !c.CloseASAP && !c.CloseAfter && !c.Withholding() &&
		c.Subs.Count() == 0 && (c.Kept == nil || c.Kept.Phase == KeptLive && c.Kept.DeadlineMs == 0 && !c.Kept.Exposed)
}

// Allows is the ACL check of Denied for a Lane. It logs nothing, and extracts keys into scratch, which it returns for
// reuse.
func (f *Front) Allows(c *Call, scratch []command.KeyRef) (bool, []command.KeyRef) {
	r := acl.Request{Command: c.Cmd, Argv: c.Argv, DB: c.Client.DB, Databases: int(f.Config.Databases)}
	return c.Client.User.Allows(r, scratch)
}
