package session

import (
	"slices"
	"sync/atomic"

	"valkey/configs"
	"valkey/frontend/absence"
	"valkey/frontend/resp"
	"valkey/internal/clock"
)

// clientMemory accounts the memory of all clients. all is the total in bytes, and evictable the part held by clients
// that maxmemory-clients may evict.
type clientMemory struct {
	all, evictable int
	// lent is the part of the field all that is shared rather than copied: values of the data set, and messages, that are
	// being sent.
	lent int
	// absent is the part of the field all that absent clients hold. They do not count as evictable.
	absent absentMemory
	// queue is scratch space for EvictClients.
	queue []*Client
	// sending lists the clients that had output when last accounted, which may have been sent since.
	sending []*Client
	// messages is the total size of the shared messages that some client has yet to be sent. Event loops decrease it
	// without the lock.
	messages atomic.Int64

	// output is the part of the field all that consists of copied (not shared) replies beyond the reply buffers.
	output int
	// waits is the size of the tables of blocked clients. It is not included in the field all; see SetWaitBytes.
	waits int
	// unguarded is used only in a Lane. It is the size of the replies that the batch has left on the heap, with no check
	// of the process's free memory.
	unguarded int

	// checked is when the process's free memory was last checked.
	checked clock.Instant
	// grown is how many bytes clients have taken since the process's free memory was last checked.
	grown int
	// shared is the size of the memory that belongs to no single client, as of the last call of hasGrown.
	shared int
	// closed lists the ids of the clients that were closed for memory. Most of them are already gone.
	closed []uint64
	// short is set while the batch should defer its remaining commands (see [Front.ShortOfMemory]), and refused once a
	// client has been refused memory (see [Front.NoteRefusal]).
	short, refused bool
}

func (m *clientMemory) drop(c *Client) {
	m.all -= c.Memory
	m.lent -= c.lent
	m.output -= c.output
	if c.Counted {
		m.evictable -= c.Memory
	}
	if a := c.absent; a != nil {
		m.absent.set(&a.memory, absentMemory{pile: absence.Pile{SharedBytes: a.memory.pile.SharedBytes}})
	}
	c.Memory = 0
	c.lent = 0
	c.output = 0
	c.Counted = false
}

// mustShrink reports whether a client has to be evicted. The evictable clients may always keep clientLimitMin.
// Otherwise, if unevictable clients filled the limit, each new client would be closed at its first command and free
// almost nothing.
func (m *clientMemory) mustShrink(limit int) bool {
	return m.mustShrinkPresent(limit) || m.mustShrinkAbsent(limit)
}

// mustShrinkPresent is mustShrink for the clients that are not absent, none of which goes for what the absent hold.
func (m *clientMemory) mustShrinkPresent(limit int) bool {
	return m.all-m.absent.all > limit && m.evictable > clientLimitMin
}

func (m *clientMemory) mustShrinkAbsent(limit int) bool { return m.all > limit && m.absent.all > 0 }

// ClientMemory returns the total memory of all clients. It excludes the values that they are being sent, which count
// for each client's limits but which the store counts for maxmemory. A shared message counts once.
func (f *Front) ClientMemory() int {
	return max(f.memory.all-f.memory.lent+f.memory.waits+int(f.memory.messages.Load()), 0)
}

// SetWaitBytes records the size of the tables in which clients wait for keys. As in Valkey, they count for maxmemory
// and not for maxmemory-clients.
func (f *Front) SetWaitBytes(n int) { f.memory.waits = n }

const (
	// clientBaseBytes is what a connection costs beside its buffers: the client and its link, not the kernel's part.
	clientBaseBytes = 1 << 10
	// sliceBytes is what a slice header costs.
	sliceBytes = 24
	// subscriptionBytes is the memory that a subscription takes in the client's and the server's tables, not counting its
	// name.
	subscriptionBytes = 160
	// prefixBytes is the memory counted for a CLIENT TRACKING prefix, as in Valkey. Bytes beyond the first prefixFree
	// count extra.
	prefixBytes, prefixFree = 24, 64
	// streamBlockBytes is what a block of the replication stream costs beside its bytes.
	streamBlockBytes = 64
	// BigRequest is the size from which a request counts toward its client's memory before it runs, and not only while it
	// is blocked.
	BigRequest = 16 << 10
	// clientLimitMin is the lowest effective maxmemory-clients. With less, no client could talk to the server.
	clientLimitMin = 128 << 10
)

// output breaks down a client's unsent output, for limits and CLIENT LIST. buffered is the part that fits the reply
// buffer, which is counted anyway, and beyond is the rest. shared is the replication stream that a replica has yet to
// be sent, and chunks is the number of list nodes (oll).
type output struct{ buffered, beyond, shared, chunks int }

func (f *Front) outputOf(c *Client) output {
	n := c.OutputBytes()
	if n <= c.ReplyCapacity && c.Replica == nil && !f.replies.list {
		return output{buffered: n}
	}
	o := output{buffered: min(n, c.ReplyCapacity)}
	o.beyond = n - o.buffered
	// Valkey counts a reply whose length was written after its elements (c.W.Late) in its list of reply blocks, not in the
	// fixed buffer.
	if n > 0 && (f.replies.list || c.W.Late && o.beyond > 0) {
		o.buffered, o.beyond = 0, max(n, replyBufferMax)
	}
	if o.beyond > 0 {
		o.chunks = 1
		if c.Link != nil {
			o.chunks = max(c.Link.Unsent().Chunks, 1)
		}
	}
	if c.IsReplica() && c.Replica.Stream != nil {
		bytes, blocks := c.Replica.Stream.Behind()
		o.shared = bytes + blocks*streamBlockBytes
		o.chunks += blocks
	}
	return o
}

// memoryOf is the memory that a client holds now.
func (f *Front) memoryOf(c *Client) int {
	if c.SlotLink == SlotExport { // The slot migration counts its queue itself.
		return clientBaseBytes
	}
	n := clientBaseBytes + c.ReplyCapacity + f.outputOf(c).beyond + c.waitingBytes() + f.inputBytesOf(c) +
		c.WatchedBytes + subscriptionBytes*c.Subs.Count()
	if c.Multi != nil {
		n += max(c.QueuedBytes, c.Multi.Queue.bytes)
	}
	if c.Tracking != nil {
		n += c.Tracking.bytes
	}
	return n
}

// inputBytesOf is the memory of a client's query buffer and of its command's arguments.
func (f *Front) inputBytesOf(c *Client) int {
	query := 0
	if c.Link != nil {
		_, query = c.Link.QueryBuffer()
	}
	if f.current == nil || c != f.current.Client {
		return query + c.ArgvBytes
	}
	argv := f.current.Argv
	if f.current.Size == 0 { // A command that was blocked has a copy of its arguments.
		return query + ArgvBytes(argv) + len(argv)*resp.ArgumentBytes
	}
	// The arguments still lie where they were received: in the query buffer, or in the event loop's shared buffer.
	return max(query, ArgvBytes(argv)) + len(argv)*resp.ArgumentBytes
}

func (f *Front) argvBytesOf(c *Client) int {
	if f.current != nil && c == f.current.Client {
		return ArgvBytes(f.current.Argv)
	}
	return c.ArgvBytes
}

// ArgvBytes is the length of all arguments.
func ArgvBytes(argv [][]byte) int {
	n := 0
	for _, a := range argv {
		n += len(a)
	}
	return n
}

// AccountMemory updates a client's Memory and the totals. It runs after the client's commands, after it gets messages,
// and once a second.
func (f *Front) AccountMemory(c *Client) {
	before := c.Memory - c.lent
	c.rests = false
	f.memory.drop(c)
	if c.CloseASAP {
		return
	}
	c.Memory = f.memoryOf(c)
	c.Counted = !c.NoEvict && !c.IsReplica() && !c.Replays && c.absent == nil
	c.lent = c.waitingBytes()
	if c.Link != nil {
		unsent := c.Link.Unsent()
		c.lent += unsent.Offered
		c.output = max(unsent.Bytes-c.ReplyCapacity, 0)
	}
	f.memory.output += c.output
	f.memory.grown += max(c.Memory-c.lent-before, 0)
	f.memory.all += c.Memory
	f.memory.lent += c.lent
	if c.Counted {
		f.memory.evictable += c.Memory
	} else if c.absent != nil {
		f.accountAbsent(c)
	}
}

// RecountSent accounts again the clients that had output when they were last accounted. Key eviction calls it first:
// evicting keys sends clients notifications, so evicting because of output that is already sent would feed on itself.
func (f *Front) RecountSent() {
	for i, c := range f.memory.sending {
		f.memory.sending[i], c.sending = nil, false
		if f.Clients.ByID(c.ID) == c {
			f.AccountMemory(c)
		}
	}
	f.memory.sending = f.memory.sending[:0]
}

func (f *Front) noteSending(c *Client) {
	if c.sending || c.OutputBytes() < sendingMin {
		return
	}
	if len(f.memory.sending) > 2*f.Clients.Len() { // Most entries are for clients that have disconnected.
		f.RecountSent()
	}
	c.sending = true
	f.memory.sending = append(f.memory.sending, c)
}

// sendingMin is the amount of output from which a client is listed for RecountSent.
const sendingMin = 256

// clientLimit is maxmemory-clients in bytes; 0 is no limit.
func (f *Front) clientLimit() int {
	v := f.Config.BytesOf(f.Config.MaxmemoryClients)
	if v == 0 {
		return 0
	}
	return max(v, clientLimitMin)
}

// EvictClients disconnects the largest clients while all together hold more than maxmemory-clients. Sockets drain
// output without the engine's knowledge, so clients are accounted again before any is closed: first the few that are
// likely to have shrunk, and then all.
func (f *Front) EvictClients() {
	limit := f.clientLimit()
	if limit == 0 || !f.memory.mustShrink(limit) {
		return
	}
	f.RecountSent()
	if !f.memory.mustShrink(limit) {
		return
	}
	q := f.memory.queue[:0]
	for c := range f.Clients.All {
		f.noteReturn(c)
		f.AccountMemory(c)
		if (c.Counted || c.absent != nil) && !c.CloseASAP {
			q = append(q, c)
		}
	}
	slices.SortFunc(q, func(a, b *Client) int { return b.Memory - a.Memory })
	for _, c := range q {
		if c.absent == nil && f.memory.mustShrinkPresent(limit) {
			// Matched by operators' tools: "Evicting client: ", with the client's fields after it.
			f.Host.Log(LogNotice, "Evicting client: "+f.ClientForLog(c))
			f.Kill(c)
			f.Stats.EvictedClients++
		}
	}
	// The absent come second, since a client that exceeds the limit without them must not take them along.
	for _, c := range q {
		if c.absent != nil && f.memory.mustShrinkAbsent(limit) {
			f.evictAbsent(c, "maxmemory-clients")
		}
	}
	clear(q)
	f.memory.queue = q[:0]
	if f.memory.all > limit {
		f.Host.Log(LogWarning, "Clients still hold more than maxmemory-clients: none is left that may be evicted")
	}
}

// stuckMax is the number of cron visits (one per second) without progress after which a client's waiting shared output
// counts toward its limits. Valkey never counts shared output behind a full socket, so one stuck subscriber can make it
// keep any number of messages.
const stuckMax = 10

// noteProgress counts in c.stuck the consecutive calls at which the client's backlog of shared output (values and
// Pub/Sub messages that are referenced instead of copied) has not shrunk.
func (c *Client) noteProgress() {
	was := c.waiting
	c.waiting = c.waitingBytes()
	if c.waiting == 0 || c.waiting < was {
		c.stuck = 0
		return
	}
	c.stuck++
}

// Shares reports whether a string of n bytes is sent by reference, instead of being copied for each client.
func (f *Front) Shares(n int) bool {
	least := f.Config.MinStringSizeAvoidCopyReply
	return least > 0 && n >= max(int(least), resp.SharedMin)
}

// waitingBytes returns the size of the shared output (values and messages that are referenced instead of copied) that
// no write has offered to the socket yet. OutputBytes leaves that out.
func (c *Client) waitingBytes() (n int) {
	n = c.W.Len() - c.W.OwnLen()
	if c.Link != nil {
		n += c.Link.Unsent().Waiting
	}
	return n
}

// unauthenticatedOutputMax is the output limit of a client that has never authenticated.
const unauthenticatedOutputMax = 1 << 10

// CheckOutput enforces client-output-buffer-limit on a client that got output. A client that replays the primary's
// stream or the AOF has no limit.
func (f *Front) CheckOutput(c *Client) {
	if c.Replays {
		return
	}
	out := f.outputOf(c)
	used := out.beyond + out.shared
	if k := c.Kept; k != nil {
		k.ExemptBytes = min(k.ExemptBytes, used)
		used -= k.ExemptBytes
	}
	if c.stuck >= stuckMax {
		used += c.waitingBytes()
	}
	if used == 0 || c.CloseASAP {
		c.SoftLimitMs = 0
		return
	}
	if !f.overLimit(c, int64(used)) {
		return
	}
	// Matched by Valkey's tests: "Client * closed * for overcoming of output buffer limits".
	f.Host.Log(LogWarning,
		"Client "+f.ClientForLog(c)+" is closed now for overcoming of output buffer limits.")
	f.Stats.OutputLimitClosed++
	f.memory.drop(c)
	c.Kill() // Not Front.Kill, which unsubscribes: a caller may be iterating over subscribers.
}

// OutputLimit returns the client-output-buffer-limit of a client. A client that replays the primary's stream or the AOF
// has none. The directive cannot be indexed by Class, as there are more classes than limits.
func (f *Front) OutputLimit(c *Client) configs.OutputLimit {
	switch limits := &f.Config.ClientOutputBufferLimit; c.Class() {
	case ClassNormal:
		return limits[configs.OutputNormal]
	case ClassReplica, ClassSlotExport:
		return limits[configs.OutputReplica]
	case ClassPubSub:
		return limits[configs.OutputPubsub]
	default:
		return configs.OutputLimit{}
	}
}

func (f *Front) overLimit(c *Client, used int64) bool {
	if used > unauthenticatedOutputMax && f.MustAuthenticate(c) && !c.EverAuthenticated {
		return true
	}
	l := f.OutputLimit(c)
	// A limit below the backlog's size would disconnect a replica over data that is kept anyway.
	if c.IsReplica() {
		backlog := f.Config.ReplBacklogSize
		l.Hard, l.Soft = atLeast(l.Hard, backlog), atLeast(l.Soft, backlog)
	}
	if l.Hard > 0 && used >= l.Hard {
		return true
	}
	switch {
	case l.Soft == 0 || used < l.Soft:
		c.SoftLimitMs = 0
	case c.SoftLimitMs == 0:
		c.SoftLimitMs = f.Now()
	default:
		return f.Now().SecondsSince(c.SoftLimitMs) > l.SoftSeconds
	}
	return false
}

// atLeast raises limit to least, unless it is 0, which means no limit.
func atLeast(limit, least int64) int64 {
	if limit == 0 {
		return 0
	}
	return max(limit, least)
}

// OutputGrew checks the output limit of a client that got a message or a part of a reply, without waiting for its
// connection to do so. It skips the check below outputCheckBytes, which is under any sensible limit.
func (f *Front) OutputGrew(c *Client) {
	if c.Pending() > outputCheckBytes {
		f.CheckOutput(c)
	}
}

const outputCheckBytes = 16 << 10

// CloseForQuery closes a client whose unexecuted input, in its query buffer or its transaction, exceeds
// client-query-buffer-limit.
func (f *Front) CloseForQuery(c *Client) {
	f.Stats.QueryLimitClosed++
	f.Host.Log(LogWarning, "Closing a client whose input exceeds client-query-buffer-limit",
		LogText("client", f.ClientForLog(c)))
	c.CloseASAP = true
}

// The limits of the reply buffer's adaptive size (rbs in CLIENT LIST). The size doubles when replies have filled the
// buffer, and shrinks to the last period's peak use when that is less than half the size.
const (
	replyBufferMin = 1 << 10
	replyBufferMax = 16 << 10
)

// Replied notes that n bytes of replies were handed to a client's link at once.
func (f *Front) Replied(c *Client, n int) {
	c.BytesOut += uint64(n)
	c.ActiveMs = f.Now()
	c.ReplyPeak = min(max(c.ReplyPeak, n), c.ReplyCapacity)
}

// replySettings holds the reply buffer settings that DEBUG can change, for tests.
type replySettings struct {
	peakMs int64 // REPLYBUFFER PEAK-RESET-TIME; 0 is the default period
	fixed  bool  // REPLYBUFFER RESIZING 0
	list   bool  // CLIENT-ENFORCE-REPLY-LIST
}

// SetReplyResizing turns the adaptive resizing of reply buffers on or off.
func (f *Front) SetReplyResizing(on bool) { f.replies.fixed = !on }

// SetReplyList sets whether all unsent replies count as being beyond the reply buffer (DEBUG
// CLIENT-ENFORCE-REPLY-LIST).
func (f *Front) SetReplyList(on bool) { f.replies.list = on }

// SetReplyPeakPeriod sets how long a reply buffer's peak is remembered, in milliseconds. A negative value means
// forever.
func (f *Front) SetReplyPeakPeriod(ms int64) { f.replies.peakMs = ms }

// replyPeakPeriod is the default for SetReplyPeakPeriod, in milliseconds.
const replyPeakPeriod = 5000

func (f *Front) replyPeakPeriodMs() int64 {
	if f.replies.peakMs == 0 {
		return replyPeakPeriod
	}
	return f.replies.peakMs
}

// MayKeepBuffer reports whether a client's empty reply buffer is small enough to keep: at most twice ReplyCapacity, or
// twice the bytes just sent.
func (c *Client) MayKeepBuffer(sent int) bool { return cap(c.W.Buf) <= 2*max(c.ReplyCapacity, sent) }

// resizeReply adapts the reply buffer's size once a second.
func (f *Front) resizeReply(c *Client) {
	if len(c.W.Buf) == 0 && !c.MayKeepBuffer(0) {
		c.W.Buf = nil
	}
	if f.replies.fixed {
		return
	}
	capacity := c.ReplyCapacity
	switch {
	case capacity/2 >= replyBufferMin && c.ReplyPeak < capacity/2:
		c.ReplyCapacity = max(replyBufferMin, c.ReplyPeak+1)
		f.Stats.ReplyShrinks++
	case capacity < replyBufferMax && c.ReplyPeak == capacity:
		c.ReplyCapacity = min(2*capacity, replyBufferMax)
		f.Stats.ReplyExpands++
	}
	if period := f.replyPeakPeriodMs(); period >= 0 && f.Now().MsSince(c.ReplyPeakMs) >= period {
		c.ReplyPeak = min(c.OutputBytes(), c.ReplyCapacity)
		c.ReplyPeakMs = f.Now()
	}
}
