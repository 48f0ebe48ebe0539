package sim

import (
	"errors"
	"time"

	"valkey/frontport/core"
)

var (
	errReset = errors.New("connection reset")
	errDial  = errors.New("no connection")
)

// linkFlow is the TCP connection below a link, with the bytes in flight. It implements core.LinkSocket.
type linkFlow struct {
	port     *frontPort
	link     *core.Link
	to       *server
	dialedAt time.Duration
	// host is the process whose kernel has accepted the connection, or nil.
	host *host

	// up goes to the server, and down to the front port.
	up, down []byte
	// isAccepted is set once the server has answered the link's greeting, and isConnected once the link knows that.
	isAccepted, isConnected bool
	// isReset makes the front port's next read fail. What it has sent before may still arrive.
	isReset         bool
	frontHasClosed  bool
	serverHasClosed bool

	hasSmallPackets bool
	loss            loss
	// ackedAt is when the two kernels last reached each other.
	ackedAt time.Duration
}

// loss says in which way a flow has stopped for good.
type loss struct {
	// up and down are the directions that a proxy does not forward. It still acknowledges them.
	up, down bool
	// packets means that a firewall drops them.
	packets bool
}

var losses = []loss{{up: true}, {down: true}, {up: true, down: true}, {packets: true}}

// isOpen reports whether packets pass.
func (w *linkFlow) isOpen() bool { return !w.loss.packets && w.port.reaches(w.to) }

func (w *linkFlow) Unacknowledged() (time.Duration, bool) {
	if w.isOpen() {
		w.ackedAt = w.port.k.f.Now
	}
	return w.port.k.f.Now - max(w.ackedAt, w.dialedAt), true
}

// slowBytes is how many bytes a slow link carries in a tick.
const slowBytes = 5

// shift removes the first n bytes from a queue, and returns them.
func shift(queue *[]byte, n int) []byte {
	first := (*queue)[:n:n]
	*queue = (*queue)[n:]
	return first
}

// arriving removes from a queue the bytes that arrive in this tick.
func (w *linkFlow) arriving(queue *[]byte, limit int) []byte {
	if w.port.k.f.Now < w.port.slowTill {
		limit = slowBytes
	}
	return shift(queue, min(limit, w.port.k.some(len(*queue))))
}

// serveFront passes the events of one tick to the link.
func (w *linkFlow) serveFront() {
	p := w.port
	isOpen := w.isOpen() && !w.loss.down
	if isOpen && w.host != nil && (w.host.hasEnded() || w.serverHasClosed) && p.k.f.Chance(2) {
		w.isReset = true
	}
	switch {
	case w.frontHasClosed:
	case !w.isConnected:
		w.dial(isOpen)
	case w.isReset || isOpen && len(w.down) > 0:
		w.link.Serve(true)
	}
}

func (w *linkFlow) dial(isOpen bool) {
	p := w.port
	isOverdue := w.host == nil && p.k.f.Now-w.dialedAt >= connectTimeout
	switch {
	case w.isReset, isOverdue, w.to != p.named, isOpen && !w.to.up:
		w.Close()
		w.link.Fail(errDial)
	case !isOpen:
	case w.host == nil:
		w.host = p.k.host(w.to)
		w.host.links = append(w.host.links, &hostLink{linkFlow: w})
	case w.isAccepted:
		w.isConnected = true
		w.link.Connected(w, w.host.linkLevel, p.k.f.Rand.Uint64()|1)
	}
}

func (w *linkFlow) Read(limit int) ([]byte, error) {
	if w.isReset {
		return nil, errReset
	}
	return w.arriving(&w.down, limit), nil
}

func (w *linkFlow) Write(b []byte)           { w.up = append(w.up, b...) }
func (w *linkFlow) Close()                   { w.frontHasClosed = true }
func (w *linkFlow) EndOutput()               { panic("BUG: a shared link is half closed") }
func (w *linkFlow) Unsent() int              { return 0 }
func (w *linkFlow) Watch(bool)               {}
func (w *linkFlow) RoundTrip() time.Duration { return moment }
func (w *linkFlow) HasHungUp() bool          { return false }
func (w *linkFlow) SendRate() uint64         { return 0 }
func (w *linkFlow) LimitUnsent(int)          {}
func (w *linkFlow) HasRepeated() bool        { return false }
func (w *linkFlow) CannotSend() bool         { return false }
func (w *linkFlow) DiscardOnClose()          {}
