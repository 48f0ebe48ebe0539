package adapter

import (
	"time"

	"valkey/frontend/resp"
)

// input reads a session's requests. It knows their order, but not whether they succeed.
type input struct {
	parser resp.Parser
	// partial is the beginning of an incomplete request, which the server has not been sent.
	partial []byte
	// taken is the length of the whole requests since the handshake.
	taken uint64
	// passed is how much the server has been sent of an incomplete request that exceeds inspectedMax.
	passed uint64
	// isLong is set while there is such a request.
	isLong bool

	// transactionBytes is the length of the requests since MULTI, or 0 outside a transaction.
	transactionBytes uint64
	// isOpaque is set once the requests are no longer read.
	isOpaque bool
}

func (in *input) hasLongTransaction() bool { return in.transactionBytes > transactionMax }

// Requests takes the next bytes of the session, and appends those for the server.
func (a *Adapter) Requests(toServer, b []byte, now time.Duration) []byte {
	in := &a.input
	if len(in.partial) > 0 {
		in.partial = append(in.partial, b...)
		b = in.partial
	}
	rest := b
	for n := 1; n > 0 && len(rest) > 0 && !in.isOpaque && a.phase < ended; rest = rest[n:] {
		if in.isLong {
			n = a.passLong(rest, now)
			toServer = append(toServer, rest[:n]...)
		} else {
			toServer, n = a.takeRequest(toServer, rest, now)
		}
	}
	switch {
	case in.isOpaque && a.arrival.failsExec: // An EXEC that passed unread would ignore the WATCH.
		a.phase = lost
	case in.isOpaque:
		toServer, in.partial = append(toServer, rest...), nil
	case len(rest) == 0:
		in.partial = emptied(in.partial, idleBytesMax)
	case len(rest) != len(in.partial):
		in.partial = append(in.partial[:0], rest...)
	}
	return toServer
}

// takeRequest handles the request at the start of b. n is its length, or 0 if it is incomplete or makes the connection
// opaque.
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
	if r.kind == obscures || isQueued && (r.kind == greets || r.kind == subscribes || r.kind == unsubscribes) {
		in.isOpaque = true
		return toServer, 0
	}
	n = len(text)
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
	isNeeded := r.kind.changesState() || r.kind == definesScript || r.kind == callsScript
	if !isNeeded && (!isQueued || in.transactionBytes == 0 || in.hasLongTransaction()) {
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
		in.taken, in.passed, in.isLong = in.taken+in.passed, 0, false
	}
	return n
}
