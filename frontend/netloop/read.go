package netloop

import (
	"golang.org/x/sys/unix"

	"valkey/frontend/netloop/flow"
	"valkey/internal/sockets"
)

// readable reads c's socket once, if its flow allows. The requests that the bytes complete join the round.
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

// readRequests reads in the way that suits the request under way.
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

// readWaste reads what will never be executed. It keeps up with the writes, because closing a socket with unread input
// resets it, and the peer then loses the last replies.
func (l *Loop) readWaste(c *Conn) {
	if l.waste == nil {
		l.waste = make([]byte, readMax)
	}
	for range flushMax / readMax {
		if l.read(c, l.waste) == 0 {
			return
		}
		delete(l.heirs, c) // A detached connection would lack these bytes, so it is closed instead.
	}
}

// readShared reads into the loop's buffer, behind what is left of a torn request.
func (l *Loop) readShared(c *Conn) {
	most := readMax
	if c.hadBig { // its next big argument may then come whole, and is not copied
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
	l.sharedUsed += (end + 63) &^ 63 // whole cache lines
	l.parse(c, space[:end:end], false)
	if cap(c.in) >= queryLarge && c.queued() == 0 && c.parser.Want() == 0 && !c.hadBig {
		l.resize(c, 0)
	}
}

// readOwn reads onto c's query buffer: into the exact place of a big argument, or behind many small ones.
func (l *Loop) readOwn(c *Conn) {
	if l.readOnto(c) {
		l.parse(c, c.in[c.start:], true)
	}
}

// readOnto reads once and reports whether there are new bytes to look at.
func (l *Loop) readOnto(c *Conn) bool {
	want := c.parser.Want()
	if c.parser.Awaited() < bigArgument {
		want = 0 // the end of a small argument says nothing of what is behind it
	}
	if !l.reserve(c, c.queued(), want) {
		l.starve(c)
		return false
	}
	room := c.in[len(c.in):cap(c.in)]
	if want > 0 {
		// Not a byte more: the buffer is the argument's then, and what follows can be parsed where it arrives.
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
	// The overhead counts, as eight million empty arguments cost more than their bytes.
	if c.queued()+c.parser.Overhead() > queryAllowance(limit, c.parser.Parsed()) {
		l.report(Command{Conn: c, Err: ErrQueryBuffer})
		return false
	}
	return true
}

// report makes a Command with an Err the part of its connection in this round.
func (l *Loop) report(cmd Command) {
	c := cmd.Conn
	c.flow.BeginRound()
	c.taken = 0
	l.commands = append(l.commands, cmd)
	l.touched = append(l.touched, touch{conn: c, data: c.in[c.start:], own: true, again: c.queued() > 0})
}

// starve gives up the request that c has no memory for. If others wait in front of it, the connection has to end.
func (l *Loop) starve(c *Conn) {
	if c.flow.Held() || !c.parser.InArray() {
		l.report(Command{Conn: c, Err: ErrQueryBuffer})
		return
	}
	c.skipping = true
	l.discard(c)
}

// skip reads more of a request that was given up.
func (l *Loop) skip(c *Conn) {
	if cap(c.in)-len(c.in) < queryMin {
		l.resize(c, c.queued()+readMax)
	}
	if n := l.read(c, c.in[len(c.in):cap(c.in)]); n > 0 {
		c.in = c.in[:len(c.in)+n]
		l.discard(c)
	}
}

// discard takes what belongs to that request out of c's query buffer, and reports the request when it has ended.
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
	case done: // Round.Take ends the skipping
		l.report(Command{Conn: c, Err: ErrNoMemory})
	}
}

// queryAllowance is how many bytes a connection may hold under a query buffer limit. Valkey moves complete arguments
// out of its buffer, so a request may be larger than the limit. Here their parsed bytes are added to the limit, up to
// its default: a request without an end is still bounded.
func queryAllowance(limit, parsed int) int { return limit + min(parsed, max(0, queryBufferMax-limit)) }

// read returns how many bytes came. With 0, the connection may have been closed.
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
	c.heardMs = c.loop.wokeMs
	c.bytesReceived.Add(uint64(n))
}

// parse takes the requests out of data, which is c's query buffer (own) or a part of the shared one.
func (l *Loop) parse(c *Conn, data []byte, own bool) {
	c.flow.BeginRound()
	c.taken = 0
	t := touch{conn: c, data: data, own: own}
	lim := c.limits.Load()
	count := 0
	for count < commandsPerConnMax {
		args, n, err := c.parser.Next(data[t.seen:], l.argv, lim)
		if err != nil {
			// What is wrong may be right when the requests before it have run: AUTH lifts limits. So it is reported
			// when it comes first.
			if t.again = count > 0; !t.again {
				l.commands = append(l.commands, Command{Conn: c, Err: err, Args: [][]byte{data[t.seen:]}})
			}
			break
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
		l.commands = append(l.commands, Command{}) // and filled in place: a copy would wait for the stores that built it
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
