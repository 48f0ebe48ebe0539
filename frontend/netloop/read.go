package netloop

import (
	"golang.org/x/sys/unix"

	"valkey/frontend/netloop/flow"
	"valkey/internal/sockets"
)

// readable reads c's socket once, if the connection's state allows it. Requests that are then complete join the loop's
// current batch ([Round]).
func (l *Loop) readable(c *Conn) {
	switch c.plan().Intake {
	case flow.Ignore, flow.Defer:
	case flow.Discard:
		l.readWaste(c)
	case flow.Queue:
		if l.readOnto(c) {
			c.flow.Received()
			l.follow(c)
		}
	case flow.Execute:
		l.readRequests(c)
	}
}

// readRequests reads from c, choosing the buffer that suits the request in progress.
func (l *Loop) readRequests(c *Conn) {
	switch {
	case c.link() != nil:
		l.readLink(c.link())
	case c.skipping:
		l.skip(c)
	case c.queued() > carryMax || c.parser.Want() > readMax-carryMax:
		l.readOwn(c)
	default:
		l.readShared(c)
	}
}

// readWaste reads and discards the input of a closing connection. It must keep up with the writes, because closing a
// socket with unread input resets it, and the peer then loses the last replies.
func (l *Loop) readWaste(c *Conn) {
	if l.waste == nil {
		l.waste = make([]byte, readMax)
	}
	for range flushMax / readMax {
		if l.read(c, l.waste) == 0 {
			return
		}
		delete(l.heirs, c) // Cancel any handover of the socket (see Conn.bequeath): its new owner would miss these bytes.
	}
}

// readShared reads into the loop's shared buffer, after first copying any incomplete request of c there.
func (l *Loop) readShared(c *Conn) {
	most := readMax
	if c.hadBig { // c has sent a big argument. With more room, its next may arrive in one read and need no copy.
		most = readBigMax
	}
	if len(l.shared)-l.sharedUsed < carryMax+most {
		l.run()
		if c.plan().Intake != flow.Execute {
			return
		}
	}
	space := l.shared[l.sharedUsed:]
	carried := copy(space, c.in[c.start:])
	n := l.read(c, space[carried:carried+most])
	if n == 0 {
		return
	}
	if carried > 0 {
		l.consume(c, carried)
	}
	end := carried + n
	l.sharedUsed += wholeLines(end)
	l.parse(c, space[:end:end], false)
	if cap(c.in) >= queryLarge && c.queued() == 0 && c.parser.Want() == 0 && !c.hadBig {
		l.resize(c, 0)
	}
}

// wholeLines rounds n bytes up to whole cache lines.
func wholeLines(n int) int { return (n + 63) &^ 63 }

// readRest extends data, the last input in the shared buffer, by what has arrived of the big argument in which it
// ends. That saves a copy into the query buffer, and a turn. A later read finds any end of the input.
func (l *Loop) readRest(c *Conn, data []byte) []byte {
	start, want := l.sharedUsed-wholeLines(len(data)), c.parser.Want()
	space := l.shared[start:]
	if c.stream != nil || c.tls != nil || c.parser.Awaited() < bigArgument || want == 0 || len(data)+want > len(space) {
		return data
	}
	n, errno := sockets.Read(c.fd, space[len(data):][:want])
	if errno != 0 || n == 0 {
		return data
	}
	l.tally.reads++
	l.countReceived(c, n)
	end := len(data) + n
	l.sharedUsed = start + wholeLines(end)
	return space[:end:end]
}

// readOwn reads into c's query buffer, for a big argument or a request with many small ones, and parses the result.
func (l *Loop) readOwn(c *Conn) {
	if l.readOnto(c) {
		l.parse(c, c.in[c.start:], true)
	}
}

// readOnto reads once, appending to c's query buffer, and reports whether there are new bytes to parse.
func (l *Loop) readOnto(c *Conn) bool {
	want := c.parser.Want()
	if c.parser.Awaited() < bigArgument {
		want = 0 // For a small argument, read on past its end.
	}
	if !l.reserve(c, c.queued(), want) {
		l.starve(c)
		return false
	}
	room := c.in[len(c.in):cap(c.in)]
	if want > 0 {
		// Stop at the end of the argument. The buffer then holds only this request, and later input can be parsed in the
		// shared buffer.
		room = room[:min(want, len(room), readBigMax)]
		c.hadBig = true
	} else {
		room = room[:min(len(room), readMax)]
	}
	if may := l.server.mayReceive; may != nil && c.queued() >= readMax && !may(len(room)) {
		l.starve(c)
		return false
	}
	n := l.read(c, room)
	if n == 0 {
		return false
	}
	c.in = c.in[:len(c.in)+n]
	l.publishQuery(c)
	limit := int(l.server.queryMax.Load())
	if c.limits.Load().Unauthenticated {
		limit = min(limit, queryUnauthMax)
	}
	// Per-argument overhead counts toward the limit, since millions of empty arguments cost far more than their bytes.
	if c.queued()+c.parser.Overhead() > queryAllowance(limit, c.parser.Parsed()) {
		l.report(Command{Conn: c, Err: ErrQueryBuffer})
		return false
	}
	return true
}

// report adds cmd, which carries an Err, to the loop's current batch as its connection's only command.
func (l *Loop) report(cmd Command) {
	c := cmd.Conn
	c.flow.BeginRound()
	c.taken = 0
	l.commands = append(l.commands, cmd)
	l.touched = append(l.touched, touch{conn: c, data: c.in[c.start:], own: true, again: c.queued() > 0})
}

// starve discards c's current request, for which there is no memory. If other requests wait ahead of it, or it is not
// an array, the connection is closed instead.
func (l *Loop) starve(c *Conn) {
	if c.flow.Held() || !c.parser.InArray() {
		l.report(Command{Conn: c, Err: ErrQueryBuffer})
		return
	}
	c.skipping = true
	l.discard(c)
}

// skip reads and drops more of a request for which there is no memory; see [Loop.starve].
func (l *Loop) skip(c *Conn) {
	if cap(c.in)-len(c.in) < queryMin {
		l.resize(c, c.queued()+readMax)
	}
	if n := l.read(c, c.in[len(c.in):cap(c.in)]); n > 0 {
		c.in = c.in[:len(c.in)+n]
		l.discard(c)
	}
}

// discard removes the bytes of the request being skipped from c's query buffer. At the end of the request it reports
// ErrNoMemory.
func (l *Loop) discard(c *Conn) {
	n, done, err := c.parser.Skip(c.in[c.start:], c.limits.Load())
	l.consume(c, n)
	c.passed += uint64(n)
	if cap(c.in) >= queryLarge {
		l.resize(c, c.queued())
	}
	switch {
	case err != nil:
		c.skipping = false
		l.report(Command{Conn: c, Err: err, Args: [][]byte{c.in[c.start:]}})
	case done: // Round.Take clears c.skipping
		l.report(Command{Conn: c, Err: ErrNoMemory})
	}
}

// queryAllowance returns how many bytes a connection may buffer under the query buffer limit. Valkey moves complete
// arguments out of its buffer, so a request may be larger than the limit. To match that, the parsed bytes are added to
// limit, but only up to queryBufferMax, so that an endless request is still bounded.
func queryAllowance(limit, parsed int) int { return limit + min(parsed, max(0, queryBufferMax-limit)) }

// read reads c's input into room, and returns the number of bytes. After 0, the connection may have been closed.
func (l *Loop) read(c *Conn, room []byte) int {
	if c.stream != nil {
		return l.readStream(c.stream, room)
	}
	if c.tls != nil {
		return l.readSecure(c, room)
	}
	n, errno := sockets.Read(c.fd, room)
	if errno == unix.EAGAIN || errno == unix.EINTR {
		return 0
	}
	if errno != 0 {
		l.losePeer(c)
	}
	if errno != 0 || n == 0 {
		l.endInput(c)
		return 0
	}
	l.tally.reads++
	l.countReceived(c, n)
	return n
}

func (l *Loop) countReceived(c *Conn, n int) {
	c.noteReceived(n)
	l.tally.received += uint64(n)
}

func (c *Conn) noteReceived(n int) {
	c.activeAt = c.loop.sweeps
	c.bytesReceived.Add(uint64(n))
}

// parse adds the requests in data to the round. data is c's query buffer if own is set, and otherwise a part of the
// shared buffer.
func (l *Loop) parse(c *Conn, data []byte, own bool) {
	c.flow.BeginRound()
	c.taken = 0
	t := touch{conn: c, data: data, own: own}
	lim := c.limits.Load()
	count := 0
	for count < commandsPerConnMax {
		args, n, err := c.parser.Next(data[t.seen:], l.argv, lim)
		if err != nil {
			// The error may disappear once the earlier requests have run, since AUTH lifts limits. So it is reported only if no
			// request precedes it.
			if t.again = count > 0; !t.again {
				l.commands = append(l.commands, Command{Conn: c, Err: err, Args: [][]byte{data[t.seen:]}})
			}
			break
		}
		if n == 0 && !own && c.hadBig {
			if t.data = l.readRest(c, data); len(t.data) > len(data) {
				data = t.data
				continue
			}
		}
		if n == 0 {
			break
		}
		t.seen += n
		if len(args) == len(l.argv) {
			continue // an empty request
		}
		own := args[len(l.argv):len(args):len(args)]
		l.argv = args
		// The Command is filled in place, since copying a freshly built one would stall the CPU on its pending stores.
		l.commands = append(l.commands, Command{})
		cmd := &l.commands[len(l.commands)-1]
		cmd.Conn = c
		cmd.Args = own
		cmd.Size = t.seen - t.parsed
		t.parsed = t.seen
		count++
	}
	t.again = t.again || count == commandsPerConnMax
	l.touched = append(l.touched, t)
	if len(l.commands) >= l.roundMax {
		l.run()
	}
}
