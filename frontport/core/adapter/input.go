package adapter

import (
	"time"

	"valkey/frontend/resp"
)

// input reads a session's requests. It knows their order, but not whether they succeed.
type input struct {
	parser resp.Parser
	// partial has what the server has not been sent: the beginning of a request, or all from one that isStopped at.
	partial []byte
	// holds is set during a hold, and isStopped once that has met a request that must wait.
	holds, isStopped bool
	// taken is the length of the whole requests since the handshake.
	taken uint64
	// passed is how much the server has been sent of an incomplete request that exceeds inspectedMax.
	passed uint64
	// isLong is set while there is such a request.
	isLong bool

	// transactionBytes is the length of the requests since MULTI, or 0 outside a transaction.
	transactionBytes uint64
	// hasWork is set by the first request that is no probe.
	hasWork bool
	// isOpaque is set once the requests are no longer read.
	isOpaque bool
}

func (in *input) hasLongTransaction() bool { return in.transactionBytes > transactionMax }

// Hold begins or ends a hold, in which only requests pass that may run twice. It appends those that have waited.
func (a *Adapter) Hold(toServer []byte, holds bool, now time.Duration) []byte {
	a.input.holds, a.input.isStopped = holds, false
	return a.Requests(toServer, nil, now)
}

// IsStopped reports whether a request waits for the end of a hold. The adapter takes no further ones meanwhile.
func (a *Adapter) IsStopped() bool { return a.input.isStopped }

// mustWait reports whether a hold applies. A transaction that the session cannot carry has to end first.
func (a *Adapter) mustWait() bool {
	return a.input.holds && a.phase == live && !a.input.hasLongTransaction()
}

// Requests takes the next bytes of the session, and appends those for the server.
func (a *Adapter) Requests(toServer, b []byte, now time.Duration) []byte {
	in := &a.input
	if len(in.partial) > 0 {
		in.partial = append(in.partial, b...)
		b = in.partial
	}
	rest := b
	for n := 1; n > 0 && len(rest) > 0 && !in.isOpaque && a.phase < ended; rest = rest[n:] {
		switch {
		case !in.isLong:
			toServer, n = a.takeRequest(toServer, rest, now)
		case a.mustWait():
			in.isStopped, n = true, 0
		default:
			n = a.passLong(rest, now)
			toServer = append(toServer, rest[:n]...)
		}
	}
	switch {
	case in.isOpaque && a.arrival.failsExec: // An EXEC that passed unread would ignore the WATCH.
		a.phase = lost
	case in.isOpaque:
		toServer, in.partial = append(toServer, rest...), nil
	case len(rest) == 0:
		in.partial = emptied(in.partial)
	case len(rest) != len(in.partial):
		in.partial = append(in.partial[:0], rest...)
	}
	return toServer
}

// takeRequest handles the request at the start of b. n is its length, or 0 if it is incomplete, has to wait, or
// makes the connection opaque.
func (a *Adapter) takeRequest(toServer, b []byte, now time.Duration) (_ []byte, n int) {
	in, s := &a.input, a.shared
	argv, n, err := in.parser.Next(b, s.argv[:0], &resp.Limits{})
	s.argv = argv
	switch text := b[:n]; {
	case err != nil, b[0] == '#': // Our parser skips an annotation of the AOF, and an old server answers it.
		in.isOpaque = true
		return toServer, 0
	case n == 0 && (len(b) <= inspectedMax || a.phase != live):
		return toServer, 0
	case n == 0 && a.mustWait():
		in.isStopped = true
		return toServer, 0
	case n == 0:
		in.isLong, in.isOpaque = true, !in.parser.InArray() || kindOfLong(b) == obscures
		if !in.isOpaque {
			n = a.passLong(b, now)
		}
		return append(toServer, b[:n]...), n
	case a.phase != live:
		return a.takeHandshake(toServer, text, argv, now), n
	case len(argv) == 0:
		in.taken += uint64(n)
		return append(toServer, text...), n
	default:
		return a.forward(toServer, text, argv, now)
	}
}

// forward sends a request of the live session on.
func (a *Adapter) forward(toServer, text []byte, argv [][]byte, now time.Duration) (_ []byte, n int) {
	in := &a.input
	r := request{start: in.taken, kind: kindOf(argv)}
	isQueued := in.transactionBytes > 0
	if a.mustWait() {
		r.isRepeatable = !isQueued && isRepeatable(r.kind, argv[0])
		in.isStopped = !r.isRepeatable
	}
	if in.isStopped {
		return toServer, 0
	}
	if r.kind == obscures || isQueued && (r.kind == greets || r.kind == subscribes || r.kind == unsubscribes) {
		in.isOpaque = true
		return toServer, 0
	}
	n = len(text)
	in.hasWork = in.hasWork || !IsProbe(argv[0])
	in.taken += uint64(n)
	toServer, isAmended := a.arrival.amend(toServer, &r, argv, isQueued)
	if !isAmended {
		toServer = append(toServer, text...)
	}
	if r.kind == blocks && r.timeout == 0 {
		r.timeout = timeoutOf(argv)
	}
	if (r.kind == definesScript || r.kind == callsScript) && a.noteKnownScript(r.kind, argv) {
		r.kind = ordinary
	}
	in.followTransaction(r.kind, uint64(n))
	isNeeded := r.kind.changesState() || r.kind == definesScript || r.kind == callsScript || r.kind == checksScripts
	hasRoom := !in.hasLongTransaction() && a.pending.texts.Unread() < transactionMax
	if !isNeeded && (!isQueued || in.transactionBytes == 0 || !hasRoom) {
		text = nil
	}
	a.pending.add(a.shared, r, text, now)
	return toServer, n
}

func (in *input) followTransaction(k kind, length uint64) {
	switch {
	case k == executes, k == discards, k == discardsInstead, k == resets:
		in.transactionBytes = 0
	case k == begins, in.transactionBytes > 0:
		in.transactionBytes += length
	}
}

// passLong returns how many bytes of b belong to a long request. The server runs that only once it has all of it.
func (a *Adapter) passLong(b []byte, now time.Duration) int {
	in := &a.input
	n, isWhole, err := in.parser.Skip(b, &resp.Limits{})
	if err != nil {
		in.isOpaque = true
		return 0
	}
	in.passed += uint64(n)
	if isWhole {
		a.pending.add(a.shared, request{start: in.taken}, nil, now)
		in.followTransaction(ordinary, transactionMax) // Without a copy, its transaction cannot move.
		in.taken += in.passed
		in.passed = 0
		in.isLong = false
	}
	return n
}
