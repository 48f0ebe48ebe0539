package netloop

import (
	"errors"

	"valkey/frontend/netloop/flow"
	"valkey/internal/clock"
	"valkey/internal/invariant"
	"valkey/protocol/mux"
)

// Handler executes the requests that the loops receive. With several loops its methods are called from several
// goroutines at once, though never concurrently for one connection.
type Handler interface {
	// Open is called for a new connection, on its loop, and sets c.State. If reject is not nil, it is written and the
	// connection is closed, without a call of Closed.
	Open(c *Conn) (reject []byte)

	// Run executes r.Commands in order, calling r.Take before each, and queues the replies with Conn.Send. It is also
	// called without commands when connections were notified or their query buffers have grown.
	Run(r *Round)

	// Closed is called exactly once, on c's loop, when c is gone. Unsent output is lost.
	Closed(c *Conn)

	// Tick runs timers, on loop 0 only. It returns the time at which it wants the next call, or 0 for at once. The next
	// call comes within 100 ms in any case.
	Tick() clock.Instant
}

// NoteHandler is a Handler that also receives mux.KindNote frames, which a multiplexed link addresses to the server
// itself rather than to a stream. Any client can send such a frame.
type NoteHandler interface {
	Note(note [mux.NoteBytes]byte)
}

// ErrQueryBuffer is the Err of a Command whose connection has exceeded the query buffer limit.
var ErrQueryBuffer = errors.New("query buffer limit reached")

// ErrNoMemory is the Err of a Command that was discarded as it arrived, for lack of memory. The connection stays open.
var ErrNoMemory = errors.New("no memory for the request")

// Command is one request. Args are slices of a read buffer that is reused after the round, so the handler must copy
// what it keeps.
type Command struct {
	Conn *Conn
	Args [][]byte
	Size int // bytes on the wire

	// Err is ErrNoMemory, ErrQueryBuffer, a *resp.ProtocolError, or nil. A protocol error must be replied to, and Args
	// then has one element: the unparsable input. After any error but ErrNoMemory, the loop closes the connection once the
	// replies are written.
	Err error
}

// Round is the batch of work for one call of Handler.Run: requests, and connections that were notified. It is valid
// until Run returns.
type Round struct {
	Loop     *Loop
	Commands []Command
	Notified []*Conn
	// Grown lists the connections whose query buffers have grown, for a handler that limits its clients' memory.
	Grown []*Conn

	// Synced is set by a handler that ends each round with an fsync. The next round then collects more requests.
	Synced bool
	// BeforeReplies, if the handler sets it, is called after the Sources have been written, and before any reply is.
	BeforeReplies func()
}

// Take reports whether command i may be executed now and, if so, counts it as executed. The handler must call it
// exactly once for each command that it executes, in order. It returns false if the connection is suspended or closing,
// or if an earlier command of the connection was refused in this Round. The command is then delivered again in a later
// Round, or never.
func (r *Round) Take(i int) bool {
	cmd := &r.Commands[i]
	c := cmd.Conn
	// ErrQueryBuffer is reported even while the connection is suspended, since that is when query buffers overflow.
	if !c.flow.Runs() && !errors.Is(cmd.Err, ErrQueryBuffer) {
		c.flow.Refuse()
		return false
	}
	c.taken += cmd.Size
	switch {
	case cmd.Err == nil:
	case errors.Is(cmd.Err, ErrNoMemory):
		c.skipping = false
	default:
		c.CloseAfterFlush()
	}
	return true
}

// Ready reports whether Take would accept command i, assuming that it has no Err. It changes nothing.
func (r *Round) Ready(i int) bool { return r.Commands[i].Conn.flow.Runs() }

// Last reports whether command i is the last one of its connection, whose replies can then be sent.
func (r *Round) Last(i int) bool {
	return i+1 == len(r.Commands) || r.Commands[i+1].Conn != r.Commands[i].Conn
}

// Postpone undoes Take for command i, which must be the last one taken from its connection, and suspends the connection
// for the reason why. The command is delivered again when the connection resumes.
func (r *Round) Postpone(i int, why flow.Hold) {
	cmd := &r.Commands[i]
	c := cmd.Conn
	c.taken -= cmd.Size
	invariant.Check(c.taken >= 0, "netloop: a command is postponed that was not taken")
	c.flow.Refuse()
	c.Hold(why)
}

// TakeNotified returns the connections of this loop that were notified since the round began, so that Run can send
// their replies in the same round. The slice is valid until the next call.
func (r *Round) TakeNotified() []*Conn {
	l := r.Loop
	l.late = l.inbox.takeNotified(l.late[:0])
	return l.late
}
