package core

import (
	"net/netip"
	"time"
)

// Shell is what a Pool needs from the event loop around it. No method blocks, or calls the pool before it returns.
type Shell interface {
	// TakesLinks reports whether the primary may support shared links.
	TakesLinks() bool
	// NextLinkNumber returns the number of the link for the next session. It selects an event loop of the server.
	NextLinkNumber() uint32
	// DialLink begins to connect to the primary, and later calls k.Connected or k.Fail.
	DialLink(k *Link, how Dial) (cancel func())
	// DialOwn is DialLink for a server without shared links.
	DialOwn(o *OwnLink, from Entry)
	// Adapts reports whether the primary is the old server of a move, whose connections need an adapter.
	Adapts() bool
	// Random returns a number that nobody can predict.
	Random() uint64
	// DoubtSupport says that the primary has refused a session as an older release would.
	DoubtSupport()
	// IsOnThisMachine reports whether an address belongs to this machine, or to one of its containers.
	IsOnThisMachine(netip.Addr) bool

	// Count adds delta to a metric.
	Count(m Metric, delta int64)
	// Refusal records that a new client is turned away, and returns the reply that tells it why.
	Refusal(client netip.AddrPort, why error) []byte
	// Abandoned records why a session cannot continue.
	Abandoned(client netip.AddrPort, why error)
	// LosesLargePackets records that a link with small packets works, while one with full-sized packets does not.
	LosesLargePackets()
}

// Dial describes a link that is to be made.
type Dial struct {
	From   Entry
	Number uint32
	// IsSpare is set if the link is to replace another, and has no session yet.
	IsSpare bool
	// SmallPackets asks for packets, in both directions, that pass any tunnel.
	SmallPackets bool
}

// Socket is a connection that never blocks.
type Socket interface {
	// Read returns up to limit bytes, or none if none have arrived. They are valid until any socket is read again.
	Read(limit int) ([]byte, error)
	// Write takes all of b, and buffers what cannot be sent yet.
	Write(b []byte)
	// Unsent is the number of buffered bytes.
	Unsent() int
	// Watch asks for calls of Owner.Serve: when buffered bytes have left, and for input if reads is set.
	Watch(reads bool)
	// EndOutput closes the sending side behind the buffered bytes.
	EndOutput()
	// Close discards the buffered bytes. The owner is not called again.
	Close()
}

// Client is the socket to a client.
type Client interface {
	Socket
	// Fail discards all present and future output.
	Fail()
	HasFailed() bool
	// HasHungUp reports whether the client has ended its input, even if unread requests precede that end.
	HasHungUp() bool
	// WidenWindow lets more unread input arrive, so that HasHungUp sees an end behind it.
	WidenWindow()
}

// LinkSocket is the socket to a server.
type LinkSocket interface {
	Socket
	// Unacknowledged returns for how long TCP has repeated a packet in vain, and whether any bytes are undelivered.
	Unacknowledged() (silence time.Duration, isPending bool)
	// HasHungUp reports whether the server has closed the connection, even if unread bytes precede that end.
	HasHungUp() bool
	// CannotSend reports whether packets do not even leave this machine. Unacknowledged may not show that.
	CannotSend() bool
	// HasRepeated reports whether TCP has ever had to repeat a packet, including the first.
	HasRepeated() bool
	// DiscardOnClose keeps the undelivered bytes from arriving after Close.
	DiscardOnClose()
	RoundTrip() time.Duration
	// SendRate is in bytes per second.
	SendRate() uint64
	// LimitUnsent bounds the queue below the socket, in which streams cannot take turns.
	LimitUnsent(bytes int)
}

// Owner handles the events of a socket. It is a Session, a Link or an OwnLink.
type Owner interface {
	// Serve is called when the socket may have input, or has sent buffered output. A spurious call is harmless.
	Serve(readable bool)
}

// Entry describes how a client connected to the front port. It determines how the front port connects to the server
// (source address, certificate), so only clients with equal entries may share a link.
type Entry struct {
	Local netip.AddrPort
	// IsRemote is set if the client's address is not a loopback address.
	IsRemote bool
	// Certified is set if the client presented a valid TLS certificate.
	Certified bool
}

// Metric names a gauge or a counter.
type Metric int

// The metrics of a pool.
const (
	Sessions     Metric = iota // sessions that a server has accepted, and that have not ended
	Detached                   // those of them that have no server now
	Links                      // open shared links
	Moved                      // times that a session has resumed
	Recovered                  // times that it has done so from a recovery point, with requests outstanding
	Closed                     // sessions that could not continue
	SilentLinks                // links to the primary that have been silent for Timeouts.Link
	ServingLinks               // links to the primary that work, and take new sessions
	DeadLinks                  // links that were given up for their silence
	Anonymous                  // clients that use the old server of a move without a login
	MetricCount
)
