package server

import (
	"slices"

	"valkey/frontend/netloop"
	"valkey/frontend/session"
	"valkey/frontend/shell"
	"valkey/internal/fastclock"
	"valkey/server/engine"
)

// lane is what the handler keeps for one event loop, as its State.
type lane struct {
	requests []engine.Prepared // the round's commands, resolved
	rest     []int             // the indexes of those that are left for the exclusive lock
	conns    shell.Conns
	parallel bool           // io-threads was above 1 in the loop's last exclusive round
	reader   *engine.Reader // nil until parallel is first set
}

// setParallel needs the exclusive lock.
func (l *lane) setParallel(e *engine.Engine, on bool) {
	l.parallel = on
	if on && l.reader == nil {
		l.reader = e.NewReader(e.Rand.Uint64(), fastclock.New().Now)
	}
}

func (l *lane) lockExclusive(e *engine.Engine) {
	if l.parallel {
		l.reader.LockExclusive()
	} else {
		e.Lock()
	}
}

// resolve looks the commands of a round up, without a lock. It reports whether a connection begins with a read that can
// run in parallel.
func (l *lane) resolve(e *engine.Engine, r *netloop.Round) (reads bool) {
	l.requests = slices.Grow(l.requests[:0], len(r.Commands))[:len(r.Commands)]
	for i := range l.requests {
		cmd, p := &r.Commands[i], &l.requests[i] // filled in place: a copy would wait for the stores that built it
		p.Client = cmd.Conn.State.(*session.Client)
		p.Argv = cmd.Args
		p.Size = cmd.Size
		if cmd.Err != nil {
			p.Argv = nil
		}
	}
	e.Resolve(l.requests)
	for i := range l.requests {
		if l.requests[i].Parallel() && (i == 0 || r.Last(i-1)) {
			return true
		}
	}
	return false
}

// read runs the leading reads of each connection under the shared lock, which the caller holds, and prefetches for all
// other commands. It notes those in rest.
func (l *lane) read(r *netloop.Round, allowed bool) {
	l.conns.AccountTo(l.reader.Front())
	var stopped *netloop.Conn // whose later commands have to stay behind one that is left
	for from := 0; from < len(l.requests); from += engine.PrepareWindow {
		window := l.requests[from:min(from+engine.PrepareWindow, len(l.requests))]
		l.reader.Prefetch(window)
		countPrefetch(&l.reader.Front().Stats, r, window)
		for i := from; i < from+len(window); i++ {
			conn := r.Commands[i].Conn
			if !allowed || conn == stopped || !l.tryRead(r, i) {
				stopped, l.rest = conn, append(l.rest, i)
			}
		}
	}
}

func (l *lane) tryRead(r *netloop.Round, i int) (done bool) {
	p, conn := &l.requests[i], r.Commands[i].Conn
	if !p.Parallel() || !r.Ready(i) {
		return false
	}
	l.conns.Lend(conn, p.Client)
	if !l.reader.Execute(p) {
		return false
	}
	r.Take(i)
	l.conns.After(conn, p.Client)
	if r.Last(i) {
		l.conns.Flush(conn)
	}
	return true
}

// countPrefetch counts what Valkey's I/O threads would have prefetched: the batches of all loops but the first.
func countPrefetch(stats *session.Stats, r *netloop.Round, window []engine.Prepared) {
	if r.Loop.Index > 0 {
		stats.PrefetchBatches++
		stats.PrefetchCommands += uint64(len(window))
	}
}
