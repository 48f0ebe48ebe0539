package netloop

import (
	"slices"
	"sync/atomic"

	"golang.org/x/sys/unix"

	"valkey/frontend/netloop/flow"
	"valkey/frontend/resp"
	"valkey/internal/invariant"
)

// Conn is one client's connection. Fields and methods belong to its loop unless they say otherwise.
type Conn struct {
	// State is the handler's. For a link, which the handler does not know, it is the *link.
	State any

	loop   *Loop
	fd     int32
	events uint32 // what epoll watches for
	flow   flow.Flow
	lists  lists

	sourceFull bool // The source has more than the socket, or the round, takes.

	notified atomic.Bool
	pulled   atomic.Bool
	source   atomic.Pointer[sourceBox]
	tap      atomic.Pointer[tap] // It is set with the first source.
	limits   atomic.Pointer[resp.Limits]

	// Received and not executed: in[start:]. The buffer is nil while it is not needed; see query.go.
	in        []byte
	start     int
	loan      *loan // that in lies in, or nil
	parser    resp.Parser
	taken     int    // bytes of this round's commands that were executed
	passed    uint64 // Earlier rounds have taken or skipped so many bytes.
	peak      int    // most bytes held in `in` since the last sweep
	activeAt  uint32 // the loop's sweep number when the last bytes came
	bufferPos int32  // place in Loop.buffered, -1 for none
	servedIn  uint32 // the pacer's window in which it last had something to read
	heardMs   uint32 // Loop.wokeMs when the last bytes came

	out outQueue
	tls *secure // nil without TLS

	stream *stream // It is nil unless a link carries the connection. Its fd is then the link's.

	// The same numbers for other goroutines.
	queryUsed, queryCap     atomic.Int64
	unsentBytes             atomic.Int64
	sharedBytes             atomic.Int64
	offeredBytes            atomic.Int64
	bytesReceived, bytesOut atomic.Uint64
	unsentChunks            atomic.Int32

	// These belong to the query buffer, and stand here to fill a gap.
	mapped   bool // The query buffer is a mapping.
	hadBig   bool // The query buffer has received a big argument.
	skipping bool // The request under way is thrown away as it comes.

	// Set once, before the handler sees the connection.
	unix          bool
	remote, local string
}

// Send queues a filled buffer of replies, to be written when Run returns; the connection owns it from then on. The
// returned buffer is empty and the caller's, one that has been written before, or nil.
func (c *Conn) Send(buf []byte) (empty []byte) {
	if len(buf) == 0 {
		return buf
	}
	if !c.flow.Writes() {
		return buf[:0]
	}
	l := c.loop
	if c.out.append(buf) {
		empty = buf[:0]
	} else {
		c.out.push(chunk{bytes: buf})
		empty = l.recycled()
	}
	c.publishUnsent()
	l.queueFlush(c)
	return empty
}

// SendShared is Send of a buffer that has parts elsewhere. Their Done is called on the loop, after Run.
func (c *Conn) SendShared(buf []byte, parts []resp.Shared) (empty []byte) {
	l := c.loop
	if !c.flow.Writes() {
		c.Discard(parts)
		return buf[:0]
	}
	at := 0
	for i, p := range parts {
		if len(p.Bytes) == 0 { // of a reply that was taken back
			c.Discard(parts[i : i+1])
			continue
		}
		if p.At > at {
			c.out.push(chunk{bytes: buf[at:p.At:p.At], piece: true})
			at = p.At
		}
		shared := p.Done != nil && !p.Own
		c.out.push(chunk{bytes: slices.Clip(p.Bytes), done: p.Done, shared: shared, message: p.Message, piece: true})
	}
	if at < len(buf) {
		c.out.push(chunk{bytes: buf[at:]})
	}
	c.publishUnsent()
	l.queueFlush(c)
	return l.recycled()
}

// Recycle leaves a reply buffer that the caller no longer needs to the connection's loop.
func (c *Conn) Recycle(buf []byte) { c.loop.recycle(chunk{bytes: buf}) }

// Recycled returns an empty reply buffer that the connection's loop has kept, or nil.
func (c *Conn) Recycled() []byte { return c.loop.recycled() }

// Discard ends the use of parts that will not be sent. Their Done is called on the loop, after Run.
func (c *Conn) Discard(parts []resp.Shared) {
	for _, p := range parts {
		if p.Done != nil {
			c.loop.done = append(c.loop.done, p.Done)
		}
	}
}

// Notify asks the connection's loop to call Run with this connection in Round.Notified. Any goroutine may call it, at
// any time; many calls before that Run are one.
func (c *Conn) Notify() {
	if c.notified.CompareAndSwap(false, true) {
		c.loop.inbox.notify(c)
	}
}

// CloseNow closes the connection after Run, or soon when called outside of it. Replies not written are lost.
func (c *Conn) CloseNow() {
	c.flow.Kill()
	c.loop.queueChanged(c)
}

// CloseAfterFlush closes the connection when all replies are written, withheld ones included. No more of its requests
// are executed.
func (c *Conn) CloseAfterFlush() {
	c.flow.CloseAfterReplies()
	c.loop.queueChanged(c)
}

// Hold stops the execution of commands for a reason, which replaces an earlier one. With flow.NotHeld, the commands
// that were kept back are executed from the next round on.
func (c *Conn) Hold(why flow.Hold) {
	if c.flow.SetHold(why) {
		c.loop.queueChanged(c)
	}
}

// Withhold says whether the handler keeps replies back. While it does, the connection stays open for them.
func (c *Conn) Withhold(replies bool) {
	if c.flow.SetWithholding(replies) {
		c.loop.queueChanged(c)
	}
}

// Taken is how many bytes of the input the handler has taken as commands. It is not ok in the middle of a request that
// is being thrown away.
func (c *Conn) Taken() (n uint64, ok bool) {
	n = c.passed
	if c.flow.InRound() {
		n += uint64(c.taken)
	}
	return n, !c.skipping
}

// SetLimits changes what requests may look like, from the next one parsed. Any goroutine may call it; lim must not be
// written to afterwards.
func (c *Conn) SetLimits(lim *resp.Limits) {
	invariant.Check(lim != nil, "netloop: a connection needs limits")
	if c.limits.Load() != lim {
		c.limits.Store(lim)
	}
}

// Unsent gives what was queued and the socket has not taken. Any goroutine may call it.
func (c *Conn) Unsent() resp.Unsent {
	u := resp.Unsent{Bytes: int(c.unsentBytes.Load()), Chunks: int(c.unsentChunks.Load())}
	if shared := int(c.sharedBytes.Load()); shared > 0 {
		u.Offered = min(int(c.offeredBytes.Load()), shared)
		u.Waiting = shared - u.Offered
	}
	return u
}

// QueryBuffer gives the bytes received and not executed, and the size of the buffer that holds them: 0 for an idle
// client. Any goroutine may call it.
func (c *Conn) QueryBuffer() (used, capacity int) {
	return int(c.queryUsed.Load()), int(c.queryCap.Load())
}

// NetIn is how many bytes were received. Any goroutine may call it.
func (c *Conn) NetIn() uint64 { return c.bytesReceived.Load() }

// NetOut is how many bytes were sent. Any goroutine may call it.
func (c *Conn) NetOut() uint64 { return c.bytesOut.Load() }

// Traffic is the two together. Any goroutine may call it.
func (c *Conn) Traffic() uint64 { return c.NetIn() + c.NetOut() }

// SetNoDelay has the kernel send small writes at once, or gather them. Any goroutine may call it.
func (c *Conn) SetNoDelay(on bool) {
	if c.stream != nil { // The socket is not its own.
		return
	}
	value := 0
	if on {
		value = 1
	}
	// It fails only on a Unix socket, or when the peer has gone, which the next read tells.
	_ = unix.SetsockoptInt(int(c.fd), unix.IPPROTO_TCP, unix.TCP_NODELAY, value)
}

// FD is the socket's descriptor, which the streams of a link have in common. Any goroutine may call it.
func (c *Conn) FD() int { return int(c.fd) }

// Remote is the peer's address as Valkey shows it. Any goroutine may call it.
func (c *Conn) Remote() string { return c.remote }

// Local is our end's address as Valkey shows it. Any goroutine may call it.
func (c *Conn) Local() string { return c.local }

// IsUnix reports whether the connection came over a Unix socket. Any goroutine may call it.
func (c *Conn) IsUnix() bool { return c.unix }

// Loop is the loop that the connection belongs to, for good. Any goroutine may call it.
func (c *Conn) Loop() *Loop { return c.loop }

// sentAll reports whether nothing that was queued is left to write.
func (c *Conn) sentAll() bool {
	return c.out.bytes == 0 && (c.tls == nil || len(c.tls.unsent()) == 0)
}

// queued is the number of bytes received and not executed.
func (c *Conn) queued() int { return len(c.in) - c.start }

func (c *Conn) publishUnsent() {
	bytes := c.out.bytes - c.out.shared
	if c.tls != nil {
		bytes += len(c.tls.unsent())
	}
	c.unsentBytes.Store(int64(bytes))
	if c.out.shared != 0 || c.sharedBytes.Load() != 0 {
		held := 0
		if c.out.first.shared {
			held = c.out.sent // all of a value is held until its last byte is sent
		}
		c.sharedBytes.Store(int64(c.out.shared + held))
		c.offeredBytes.Store(int64(c.out.offered + held))
	}
	c.unsentChunks.Store(int32(c.out.chunks()))
}
