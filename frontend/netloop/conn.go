package netloop

import (
	"slices"
	"sync/atomic"

	"golang.org/x/sys/unix"

	"valkey/frontend/netloop/flow"
	"valkey/frontend/resp"
	"valkey/internal/invariant"
	"valkey/internal/sockets"
)

// Conn is one client's connection. Fields and methods belong to its loop unless they say otherwise.
type Conn struct {
	// State is for the handler's use. For a link, which the handler never sees, it holds the *link.
	State any

	loop *Loop
	fd   int32
	// events is the set of events that epoll currently watches for.
	events uint32
	flow   flow.Flow
	lists  lists

	// sourceFull says that the Source may have more, but the socket is full or the round's write budget is used up.
	sourceFull bool

	notified atomic.Bool
	pulled   atomic.Bool
	source   atomic.Pointer[sourceBox]
	// tap lets other event loops write this connection's [Source], such as the replication stream, to its socket. It is
	// set together with the first Source.
	tap    atomic.Pointer[tap]
	limits atomic.Pointer[resp.Limits]

	// in is the query buffer, and in[start:] is the input that has not been executed. in is nil while it is not needed;
	// see query.go.
	in    []byte
	start int
	// loan is the memory borrowed from the handler that currently serves as the query buffer, or nil.
	loan   *loan
	parser resp.Parser
	// taken is the number of input bytes that have been executed in the current round.
	taken int
	// passed is the number of input bytes that earlier rounds have executed or skipped.
	passed uint64
	// peak is the most bytes held in the query buffer since the loop's last periodic check of buffer sizes (sweep).
	peak int
	// activeAt is the value of Loop.sweeps when input last arrived.
	activeAt uint32
	// bufferPos is the connection's index in Loop.buffered, or -1.
	bufferPos int32
	// servedIn is the number of the pacer's measurement window in which the connection last had an event.
	servedIn sockets.PaceMark
	// hungUp is the value that HasHungUp returns.
	hungUp atomic.Bool

	out outQueue
	// tls is nil for a connection without TLS.
	tls *secure

	// stream is nil unless the connection is multiplexed over a link, in which case fd is the link's socket.
	stream *stream

	// Buffer sizes and traffic counters, published for other goroutines.
	queryUsed, queryCap     atomic.Int64
	unsentBytes             atomic.Int64
	sharedBytes             atomic.Int64
	offeredBytes            atomic.Int64
	bytesReceived, bytesOut atomic.Uint64
	unsentChunks            atomic.Int32

	// Flags of the query buffer, placed here to fill padding.
	mapped   bool // The query buffer is allocated with mmap.
	hadBig   bool // The query buffer has received a big argument.
	skipping bool // The current request is discarded as it arrives, for lack of memory.

	// Set once, before the handler sees the connection.
	unix          bool
	remote, local string
}

// Send queues buf, a buffer of replies, to be written when Run returns, and takes ownership of it. It returns an empty
// recycled buffer for the caller's next replies, or nil.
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

// SendShared is Send for replies that also have parts outside buf. Each part's Done is called on the loop, after Run.
func (c *Conn) SendShared(buf []byte, parts []resp.Shared) (empty []byte) {
	l := c.loop
	if !c.flow.Writes() {
		c.Discard(parts)
		return buf[:0]
	}
	at := 0
	for i, p := range parts {
		if len(p.Bytes) == 0 { // left over from a reply that resp.Writer.Cut truncated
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

// Recycle gives a reply buffer that the caller no longer needs to the connection's loop, for reuse.
func (c *Conn) Recycle(buf []byte) { c.loop.recycle(chunk{bytes: buf}) }

// Recycled returns an empty reply buffer that the connection's loop has kept, or nil.
func (c *Conn) Recycled() []byte { return c.loop.recycled() }

// Discard releases parts that will not be sent. Each part's Done is called on the loop, after Run.
func (c *Conn) Discard(parts []resp.Shared) {
	for _, p := range parts {
		if p.Done != nil {
			c.loop.done = append(c.loop.done, p.Done)
		}
	}
}

// Notify asks the connection's loop to call Run with this connection in Round.Notified. Any goroutine may call it, at
// any time. Repeated calls before that Run are coalesced.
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

// Hold suspends the execution of the connection's commands, replacing any earlier reason with why. With flow.NotHeld,
// the waiting commands are executed from the next round on.
func (c *Conn) Hold(why flow.Hold) {
	if c.flow.SetHold(why) {
		c.loop.queueChanged(c)
	}
}

// Withhold sets whether the handler is holding back replies. While it is, the connection stays open for them.
func (c *Conn) Withhold(replies bool) {
	if c.flow.SetWithholding(replies) {
		c.loop.queueChanged(c)
	}
}

// Taken returns how many bytes of input the handler has consumed as commands. ok is false in the middle of a request
// that is being discarded.
func (c *Conn) Taken() (n uint64, ok bool) {
	n = c.passed
	if c.flow.InRound() {
		n += uint64(c.taken)
	}
	return n, !c.skipping
}

// SetLimits sets the parser's limits, starting with the next request. Any goroutine may call it; lim must not be
// modified afterwards.
func (c *Conn) SetLimits(lim *resp.Limits) {
	invariant.Check(lim != nil, "netloop: a connection needs limits")
	if c.limits.Load() != lim {
		c.limits.Store(lim)
	}
}

// Unsent describes the output that is queued but not yet written to the socket. Any goroutine may call it.
func (c *Conn) Unsent() resp.Unsent {
	u := resp.Unsent{Bytes: int(c.unsentBytes.Load()), Chunks: int(c.unsentChunks.Load())}
	if shared := int(c.sharedBytes.Load()); shared > 0 {
		u.Offered = min(int(c.offeredBytes.Load()), shared)
		u.Waiting = shared - u.Offered
	}
	return u
}

// QueryBuffer returns the number of received bytes not yet parsed, and the capacity of the query buffer, which is 0 for
// an idle client. Any goroutine may call it.
func (c *Conn) QueryBuffer() (used, capacity int) {
	return int(c.queryUsed.Load()), int(c.queryCap.Load())
}

// HasHungUp reports whether the loop has seen the end of the input, or the socket's failure. Any goroutine may call it.
func (c *Conn) HasHungUp() bool { return c.hungUp.Load() }

// NetIn is how many bytes were received. Any goroutine may call it.
func (c *Conn) NetIn() uint64 { return c.bytesReceived.Load() }

// NetOut is how many bytes were sent. Any goroutine may call it.
func (c *Conn) NetOut() uint64 { return c.bytesOut.Load() }

// Traffic is the sum of NetIn and NetOut. Any goroutine may call it.
func (c *Conn) Traffic() uint64 { return c.NetIn() + c.NetOut() }

// ResetOnClose makes the kernel drop the socket's unsent bytes when the connection is closed. Otherwise it keeps them
// for as long as the peer does not read, and cgroup v2 counts them as the process's memory.
func (c *Conn) ResetOnClose() {
	if c.stream != nil || c.flow.Closed() { // A stream shares its link's socket.
		return
	}
	// If this fails, the connection is closed in the ordinary way.
	_ = unix.SetsockoptLinger(int(c.fd), unix.SOL_SOCKET, unix.SO_LINGER, &unix.Linger{Onoff: 1})
}

// SetNoDelay sets TCP_NODELAY on the socket. Any goroutine may call it.
func (c *Conn) SetNoDelay(on bool) {
	if c.stream != nil { // A stream shares its link's socket.
		return
	}
	value := 0
	if on {
		value = 1
	}
	// This fails only on a Unix socket, or if the peer has gone, which the next read will report.
	_ = unix.SetsockoptInt(int(c.fd), unix.IPPROTO_TCP, unix.TCP_NODELAY, value)
}

// FD is the socket's descriptor, which the streams of a link have in common. Any goroutine may call it.
func (c *Conn) FD() int {
	if c.stream != nil {
		return int(c.stream.link.Load().conn.fd)
	}
	return int(c.fd)
}

// Remote is the peer's address as Valkey shows it. Any goroutine may call it.
func (c *Conn) Remote() string { return c.remote }

// Local is our end's address as Valkey shows it. Any goroutine may call it.
func (c *Conn) Local() string { return c.local }

// IsUnix reports whether the connection came over a Unix socket. Any goroutine may call it.
func (c *Conn) IsUnix() bool { return c.unix }

// Loop returns the connection's loop, which never changes. Any goroutine may call it.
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
			held = c.out.sent // A shared value stays in memory until its last byte is sent.
		}
		c.sharedBytes.Store(int64(c.out.shared + held))
		c.offeredBytes.Store(int64(c.out.offered + held))
	}
	c.unsentChunks.Store(int32(c.out.chunks()))
}
