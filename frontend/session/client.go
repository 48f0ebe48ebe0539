package session

import (
	"net/netip"

	"valkey/frontend/acl"
	"valkey/frontend/resp"
	"valkey/internal/clock"
	"valkey/internal/hosts"
)

// Link is a client's network connection. All methods may be called from any goroutine.
type Link interface {
	// Notify asks the connection's event loop to service the client, which has replies to send or has changed state.
	Notify()
	// Unsent describes the output that is queued but not yet written to the socket.
	Unsent() resp.Unsent
	// QueryBuffer returns the number of bytes received but not yet parsed, and the capacity of the query buffer.
	QueryBuffer() (used, capacity int)
	// FD is the socket's descriptor, -1 for a link without one.
	FD() int
	// Remote and Local are addresses as CLIENT LIST shows them.
	Remote() string
	Local() string
	// IsUnix is true for a Unix socket.
	IsUnix() bool
}

// IsLocal is true for a peer on this machine, over a Unix socket or loopback.
func IsLocal(l Link) bool {
	if l.IsUnix() {
		return true
	}
	ip, err := netip.ParseAddr(hosts.Of(l.Remote()))
	return err == nil && ip.Unmap().IsLoopback()
}

// ReplyMode is what CLIENT REPLY set.
type ReplyMode uint8

// The reply modes. CLIENT REPLY SKIP sets ReplySkipNext, which becomes ReplySkip for the command that follows.
const (
	ReplyOn ReplyMode = iota
	ReplyOff
	ReplySkipNext
	ReplySkip
)

// Class sorts clients for client-output-buffer-limit and CLIENT LIST TYPE.
type Class uint8

// The client classes of client-output-buffer-limit, in Valkey's order.
const (
	ClassNormal Class = iota
	ClassReplica
	ClassPubSub
	ClassPrimary
	ClassSlotImport
	ClassSlotExport
)

// Client is one connected client.
type Client struct {
	ID uint64
	// Link is nil for a client that the server has created for itself.
	Link Link
	// W holds the replies not yet handed to Link. W.Proto is the protocol version, 2 or 3.
	W resp.Writer

	Name, LibName, LibVersion string
	// User is the user that the client has logged in as, or the default user before a login. It is nil for a client
	// that the server has created for itself, which may do everything.
	User *acl.User
	// Password identifies the password of the last login.
	Password          acl.Fingerprint
	Authenticated     bool
	EverAuthenticated bool
	DB                int
	// LastCommand is the full name of the last command. It is empty before the first command, and after an unknown one.
	LastCommand string

	// CreatedMs is when the client connected.
	CreatedMs clock.Instant
	// ActiveMs is when the client last sent or was sent anything.
	ActiveMs clock.Instant
	BytesIn  uint64
	BytesOut uint64
	// Commands counts the commands executed so far.
	Commands uint64
	// ArgvBytes is the size of the arguments of the executing or blocked command.
	ArgvBytes int
	// QueuedBytes is the size of the arguments queued in the transaction.
	QueuedBytes  int
	WatchedBytes int

	// Memory is the client's memory usage, as of the last AccountMemory. Counted says that it is part of the total that
	// maxmemory-clients may evict.
	Memory  int
	Counted bool
	// lent is the part of Memory that is shared: values of the data set, and messages, that the client is being sent.
	lent int
	// output is the part of Memory that is unsent replies beyond ReplyCapacity.
	output int
	// sending says that the client is listed in clientMemory.sending, because it had unsent output when its memory was
	// last counted; see RecountSent.
	sending bool

	// Multi is the open transaction, or nil outside MULTI.
	Multi   *Transaction
	Watched []*Watch
	// DirtyCAS says that a watched key was touched, so EXEC must fail.
	DirtyCAS bool
	// MultiUsed says that the client has ever sent MULTI or WATCH, which CLIENT LIST shows.
	MultiUsed bool

	Subs Subscriptions
	// Route is the routing state of the current command, in cluster mode.
	Route Route

	// Block is nil unless the client is blocked.
	Block *Block

	// Replica holds the client's REPLCONF settings and its state as a replica. It is nil for other clients.
	Replica *Replica
	// WriteOffset is the replication offset after the client's last write.
	WriteOffset int64
	// WriteMs is when the client's last write ran. It is reset to 0 once the pipeline that contained that write is known
	// to have ended.
	WriteMs clock.Instant
	Held    Held

	// Kept is nil unless a front port (proxy) keeps this client's session alive across failovers.
	Kept *Kept
	// absent is nil unless the server does not hear from that front port; see absent.go.
	absent *absentee

	// Tracking is nil unless CLIENT TRACKING is on.
	Tracking *Tracking
	// tracked says that Trackers.Known counts this client.
	tracked bool

	Reply    ReplyMode
	SlotLink SlotLink
	// Priority says that the client came from priority-subnets, as configured when it connected.
	Priority     bool
	NoEvict      bool
	NoTouch      bool
	ImportSource bool
	ReadOnly     bool
	// Redirect is set by CLIENT CAPA redirect.
	Redirect bool
	// KnowsCluster says that the client has asked which nodes serve the slots.
	KnowsCluster bool
	IsMonitor    bool
	// DenyBlocking keeps blocking commands from waiting, as inside EXEC.
	DenyBlocking bool
	// IsGuest marks a connection beyond maxclients, which may only resume a front port's session or open its link.
	IsGuest bool
	// CloseASAP marks the client to be closed without sending its pending replies.
	CloseASAP bool
	// ClosedForMemory says that the replies in the socket have to go too; see Front.CloseForMemory.
	ClosedForMemory bool
	// CloseAfter marks the client to be closed once its pending replies are sent.
	CloseAfter bool
	// Replays marks a replay client, which applies the primary's stream or the append-only file.
	Replays bool
	// Internal marks a client on which a module library runs commands and reads their replies.
	Internal bool
	// Executing says that one of the client's commands is running. Pushes wait until its reply is complete.
	Executing   bool
	SoftLimitMs clock.Instant
	// waiting is the size of the shared output not yet offered to the socket (waitingBytes) at the cron's last visit.
	waiting int
	// stuck counts the cron's visits since the client's backlog of shared output (the field waiting) last shrank.
	stuck int
	// traffic is the connection's byte count at the cron's last visit, or 0 if it was idle then.
	traffic uint64
	// ReplyPeak is the largest use of the reply buffer since ReplyPeakMs.
	ReplyPeak int
	// ReplyPeakMs is when ReplyPeak was last reset.
	ReplyPeakMs clock.Instant
	// ReplyCapacity is the nominal size of the reply buffer in bytes, which adapts to ReplyPeak.
	ReplyCapacity int
	// rests is set by the cron for a client that holds nothing, and cleared whenever its memory is accounted.
	rests bool

	// pendingPush holds the messages deferred while Executing. pendingInvalid holds the invalidations for the client's own
	// cache, which are sent after them, as in Valkey.
	pendingPush, pendingInvalid []byte

	// prev and next link the Registry's list of clients.
	prev, next *Client
}

// Class is the client's class for output limits.
func (c *Client) Class() Class {
	switch {
	case c.SlotLink == SlotImport:
		return ClassSlotImport
	case c.SlotLink == SlotExport:
		return ClassSlotExport
	case c.Replays:
		return ClassPrimary
	case c.IsReplica():
		return ClassReplica
	}
	if c.Subs.Count() > 0 {
		return ClassPubSub
	}
	return ClassNormal
}

// Push appends an out-of-band message, already encoded for the client's protocol version. While one of this client's
// commands is executing the message is deferred, so that it never lands inside the command's reply.
func (c *Client) Push(message []byte) {
	switch {
	case c.CloseASAP:
	case c.Executing:
		c.pendingPush = append(c.pendingPush, message...)
	default:
		c.W.Raw(message)
		if c.Link != nil {
			c.Link.Notify()
		}
	}
}

// Silenced reports whether CLIENT REPLY currently suppresses replies and MONITOR lines. Push messages are still sent.
func (c *Client) Silenced() bool { return c.Reply == ReplyOff || c.Reply == ReplySkip }

// pushPart is Push for a message whose bytes are shared with other clients. It reports whether the client keeps a
// reference to the bytes; otherwise it has copied or dropped them.
func (c *Client) pushPart(message resp.Shared) (refers bool) {
	if c.CloseASAP || c.Executing || c.Link == nil {
		c.Push(message.Bytes)
		return false
	}
	message.At = len(c.W.Buf)
	c.W.Share(message)
	c.Link.Notify()
	return true
}

// pendingKept is the largest capacity at which a client's buffers for deferred messages are kept for reuse.
const pendingKept = 4 << 10

// FlushPushes appends the messages that Push has deferred. The engine calls it when the reply of the outermost command
// is complete.
func (c *Client) FlushPushes() {
	if len(c.pendingPush)+len(c.pendingInvalid) == 0 {
		return
	}
	for _, kept := range [...]*[]byte{&c.pendingPush, &c.pendingInvalid} {
		c.W.Raw(*kept)
		if *kept = (*kept)[:0]; cap(*kept) > pendingKept {
			*kept = nil
		}
	}
	if c.Link != nil {
		c.Link.Notify()
	}
}

// Pending returns the length of the output not yet handed to the connection, without shared values.
func (c *Client) Pending() int { return c.W.OwnLen() + len(c.pendingPush) + len(c.pendingInvalid) }

// chunkBytes is the connection's overhead for each chunk of output after the first.
const chunkBytes = 40

// OutputBytes returns the size of the client's unsent output, here and in its connection, as output limits count it. As
// in Valkey, shared values and messages count only once a write has offered them to the socket.
func (c *Client) OutputBytes() int {
	n := c.Pending()
	if c.Link != nil {
		u := c.Link.Unsent()
		n += u.Bytes + u.Offered + max(u.Chunks-1, 0)*chunkBytes
	}
	return n
}

// Wake makes the client's connection send new output, and resume the requests that arrived while the client was
// blocked.
func (c *Client) Wake() {
	if c.Link != nil {
		c.Link.Notify()
	}
}

// Kill marks the client to be closed without waiting for its output, and wakes its link.
func (c *Client) Kill() {
	if c.CloseASAP {
		return
	}
	c.CloseASAP = true
	if c.Link != nil {
		c.Link.Notify()
	}
}
