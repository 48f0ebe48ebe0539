package frontsim

import (
	"time"

	"valkey/frontport/core"
)

// wire is a socket of a front port's event loop. It implements core.Client and core.LinkSocket.
type wire struct {
	process *servicePort
	socket  *socket
	owner   core.Owner
	// connection is only for the checkers. It is nil for a link.
	connection *connection
	// acceptedAt and hasRetried describe a client's time in the lobby.
	acceptedAt time.Duration
	hasRetried bool

	reads, isReady, hasFailed bool
}

func (w *wire) wake() {
	r := w.process
	if !w.isReady {
		w.isReady = true
		r.ready = append(r.ready, w)
		r.turnWithin(turnTime)
	}
}

// serve passes an event on. As with epoll, a failure is reported even if input is not watched.
func (w *wire) serve() {
	s := w.socket
	w.isReady = false
	if s.isClosed {
		return
	}
	w.hasFailed = w.hasFailed || s.failure != nil
	w.owner.Serve(w.reads && s.isReadable() || s.failure != nil)
}

func (w *wire) Watch(reads bool) {
	w.reads = reads
	if reads && w.socket.isReadable() {
		w.wake()
	}
}

func (w *wire) Write(b []byte) {
	if !w.hasFailed {
		w.socket.write(b)
	}
}

func (w *wire) EndOutput() {
	w.noteEnd()
	w.socket.endOutput()
}

func (w *wire) Close() {
	w.noteEnd()
	w.socket.close()
}

func (w *wire) noteEnd() {
	if c := w.connection; c != nil && !c.wasEnded {
		c.wasEnded = true
		w.process.w.judgeEnd(c)
	}
}

func (w *wire) Read(limit int) ([]byte, error)        { return w.socket.read(limit) }
func (w *wire) Unsent() int                           { return w.socket.unsent() }
func (w *wire) Fail()                                 { w.hasFailed = true }
func (w *wire) HasFailed() bool                       { return w.hasFailed }
func (w *wire) HasHungUp() bool                       { return w.socket.hungUpAt != 0 }
func (w *wire) WidenWindow()                          {}
func (w *wire) Unacknowledged() (time.Duration, bool) { return w.socket.unacknowledged() }
func (w *wire) HasRepeated() bool                     { return w.socket.hasRepeated }
func (w *wire) CannotSend() bool                      { return false }
func (w *wire) DiscardOnClose()                       { w.socket.discardsOnClose = true }
func (w *wire) RoundTrip() time.Duration              { return 2 * w.process.w.shape.latency }
func (w *wire) SendRate() uint64                      { return 0 }
func (w *wire) LimitUnsent(bytes int)                 { w.socket.unsentMax = bytes }
