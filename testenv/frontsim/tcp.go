package frontsim

import (
	"errors"
	"io"
	"net/netip"
	"syscall"
	"time"
)

// The numbers are Linux's.
const (
	firstTimeout = 200 * time.Millisecond
	timeoutMax   = 2 * time.Minute
	// repetitionsMax is how often a packet is repeated, and orphanRepetitionsMax how often once its socket is closed.
	repetitionsMax       = 15
	orphanRepetitionsMax = 8
	firstSynTimeout      = time.Second

	fullSegmentBytes  = 1448
	smallSegmentBytes = 536
	// tunnelBytes is the largest segment that passes a path that drops full-sized packets.
	tunnelBytes = 1200

	loopbackLatency = 20 * time.Microsecond
)

var (
	errReset    = syscall.ECONNRESET
	errRefused  = syscall.ECONNREFUSED
	errTimedOut = errors.New("i/o timeout")
)

// flow is what the two ends of a connection, and the firewalls between them, have in common.
type flow struct {
	segmentBytes int
	// isForgotten makes a firewall drop the flow's packets for good.
	isForgotten bool
	// dialer is the port that has opened a flow to a server.
	dialer *servicePort
}

// socket is one end of a TCP connection.
type socket struct {
	*flow
	machine *machine
	boot    int
	address netip.AddrPort
	// peer is nil until the connection is established.
	peer *socket
	// wake tells the owner that it can read, or that buffered output has left.
	wake func()
	// tap, unless it is nil, sees the bytes as they arrive at the kernel.
	tap func([]byte)

	// queue has the bytes that are not acknowledged. It begins at the sequence number acknowledged, and the first
	// inFlight of them have been sent.
	queue        []byte
	acknowledged int
	inFlight     int
	// unsentMax is how many unsent bytes the kernel takes, or 0 for any number. The rest counts as the owner's.
	unsentMax int
	// isEnding is set once a FIN follows the queue, and hasEnded once the peer has acknowledged that.
	isEnding, hasEnded bool
	// waitsSince is when the oldest packet in flight was first sent, and repeatAt when it is sent again, or 0.
	waitsSince, repeatAt time.Duration
	repetitions          int
	hasRepeated          bool
	hasTimer             bool

	input    []byte
	received int
	// heardAt is when data has last arrived, and hungUpAt when a FIN or a reset did.
	heardAt, hungUpAt time.Duration
	// failure is set once the kernel has given the connection up. It answers further packets with a reset.
	failure error

	openedAt        time.Duration
	isClosed        bool
	discardsOnClose bool
}

func (m *machine) newSocket(f *flow, number uint16) *socket {
	return &socket{
		flow: f, machine: m, boot: m.boots, address: netip.AddrPortFrom(m.ip, number), wake: func() {}, openedAt: m.w.Now,
	}
}

// connect dials, and later calls done unless the socket is closed first. The caller limits the time.
func (m *machine) connect(to *machine, number uint16, segmentBytes int, done func(error)) *socket {
	m.lastPort++
	s := m.newSocket(&flow{segmentBytes: segmentBytes}, m.lastPort)
	s.sendSyn(to, number, firstSynTimeout, done)
	return s
}

func (s *socket) sendSyn(to *machine, number uint16, timeout time.Duration, done func(error)) {
	w, latency := s.machine.w, s.machine.latencyTo(to)
	whileOpen := func(d time.Duration, f func()) {
		w.After(d, func() {
			if !s.isClosed && !s.isGone() {
				f()
			}
		})
	}
	whileOpen(2*latency, func() {
		switch accept := to.listeners[number]; {
		case !s.machine.talksTo(to):
			s.hasRepeated = true
			whileOpen(timeout, func() { s.sendSyn(to, number, 2*timeout, done) })
		case accept == nil:
			done(errRefused)
		default:
			s.peer = to.newSocket(s.flow, number)
			s.peer.peer, s.peer.heardAt = s, w.Now
			accept(s.peer)
			done(nil)
		}
	})
}

// isGone reports whether the kernel has no connection for this socket.
func (s *socket) isGone() bool { return s.failure != nil || s.boot != s.machine.boots }

// passes reports whether a small packet gets to the peer.
func (s *socket) passes() bool { return !s.isForgotten && s.machine.sendsTo(s.peer.machine) }

func (s *socket) write(b []byte) {
	if s.isGone() || s.isEnding {
		return
	}
	s.queue = append(s.queue, b...)
	s.sendNew()
}

func (s *socket) endOutput() {
	if !s.isEnding && !s.isGone() {
		s.isEnding = true
		s.sendNew()
	}
}

// sendNew sends what has not been sent yet. After a timeout, the congestion window has room only for the repetition.
func (s *socket) sendNew() {
	if s.repetitions > 0 {
		return
	}
	from := s.inFlight
	s.inFlight = len(s.queue)
	if s.repeatAt == 0 {
		s.waitsSince = s.machine.w.Now
		s.repeatAfter(firstTimeout)
	}
	s.transmit(from, len(s.queue))
}

// transmit sends a part of the queue, and the FIN if that is next.
func (s *socket) transmit(from, to int) {
	isLarge := min(to-from, s.segmentBytes) > tunnelBytes
	if !s.passes() || isLarge && s.machine.largeCuts[s.peer.machine] > 0 {
		return
	}
	sequence, data := s.acknowledged+from, s.queue[from:to:to]
	hasFin := s.isEnding && to == len(s.queue)
	s.machine.w.After(s.machine.latencyTo(s.peer.machine), func() { s.peer.receive(sequence, data, hasFin) })
}

// repeatAfter sets the timer. Most timers never expire, so one event serves for all that are set before it.
func (s *socket) repeatAfter(timeout time.Duration) {
	w := s.machine.w
	s.repeatAt = w.Now + timeout
	if s.hasTimer && timeout == firstTimeout {
		return
	}
	s.hasTimer = timeout == firstTimeout
	if s.hasTimer {
		w.After(timeout, s.expireFirst)
	} else {
		w.After(timeout, s.expire)
	}
}

func (s *socket) expireFirst() {
	w := s.machine.w
	if s.repetitions == 0 && s.repeatAt > w.Now {
		w.After(s.repeatAt-w.Now, s.expireFirst)
		return
	}
	s.hasTimer = false
	s.expire()
}

func (s *socket) expire() {
	if s.repeatAt != s.machine.w.Now || s.isGone() {
		return
	}
	if s.repetitions == repetitionsMax || s.isClosed && s.repetitions >= orphanRepetitionsMax {
		s.fail(errTimedOut)
		return
	}
	s.repetitions++
	s.hasRepeated = true
	s.repeatAfter(min(firstTimeout<<s.repetitions, timeoutMax))
	s.transmit(0, min(s.inFlight, s.segmentBytes))
}

// receive takes a packet. One that follows a gap is dropped.
func (s *socket) receive(sequence int, data []byte, hasFin bool) {
	w := s.machine.w
	isNew := sequence+len(data) > s.received
	switch {
	case !s.machine.isUp:
		return
	case s.isGone() || s.isClosed && isNew:
		s.abort()
		return
	case sequence > s.received:
		return
	case isNew:
		data = data[s.received-sequence:]
		s.input = append(s.input, data...)
		s.received += len(data)
		s.heardAt = w.Now
		if s.tap != nil {
			s.tap(data)
		}
	}
	if hasFin && s.hungUpAt == 0 {
		s.hungUpAt = w.Now
	}
	if s.passes() { // An acknowledgement takes no time, which halves the events.
		s.peer.takeAcknowledgement(s.received, s.hungUpAt != 0)
	}
	if !s.isClosed && (isNew || hasFin) {
		s.wake()
	}
}

func (s *socket) takeAcknowledgement(sequence int, coversFin bool) {
	if s.isGone() {
		s.abort()
		return
	}
	n := sequence - s.acknowledged
	if n == 0 && coversFin == s.hasEnded {
		return
	}
	wasRepeating, wasBehind := s.repetitions > 0, s.unsent() > 0
	s.queue, s.acknowledged = s.queue[n:], sequence
	s.inFlight = max(s.inFlight-n, 0)
	s.hasEnded = coversFin
	s.repetitions, s.repeatAt = 0, 0
	switch {
	case len(s.queue) == 0 && s.isEnding == s.hasEnded:
	case wasRepeating:
		s.inFlight = 0
		s.sendNew()
	default:
		s.waitsSince = s.machine.w.Now
		s.repeatAfter(firstTimeout)
	}
	if wasBehind && !s.isClosed {
		s.wake()
	}
}

// abort ends the connection with a reset, which is sent only once.
func (s *socket) abort() {
	s.fail(errReset)
	if s.peer != nil && s.passes() {
		s.machine.w.After(s.machine.latencyTo(s.peer.machine), func() { s.peer.fail(errReset) })
	}
}

// fail discards the output. Input that has arrived can still be read.
func (s *socket) fail(why error) {
	if s.isGone() {
		return
	}
	s.failure = why
	s.queue, s.inFlight = nil, 0
	if s.hungUpAt == 0 {
		s.hungUpAt = s.machine.w.Now
	}
	if !s.isClosed {
		s.wake()
	}
}

// close leaves it to the kernel to deliver what that has taken, however late.
func (s *socket) close() {
	if s.isClosed {
		return
	}
	s.isClosed = true
	switch {
	case s.peer == nil || s.isGone():
	case s.discardsOnClose || len(s.input) > 0:
		s.abort()
	default:
		s.queue = s.queue[:len(s.queue)-s.unsent()]
		s.endOutput()
	}
}

func (s *socket) read(limit int) ([]byte, error) {
	switch {
	case len(s.input) > 0:
		return shift(&s.input, min(limit, len(s.input))), nil
	case s.failure != nil:
		return nil, s.failure
	case s.hungUpAt != 0:
		return nil, io.EOF
	}
	return nil, nil
}

func (s *socket) isReadable() bool { return len(s.input) > 0 || s.hungUpAt != 0 }

// unsent is the number of written bytes that the kernel would not have taken yet.
func (s *socket) unsent() int {
	if s.unsentMax == 0 {
		return 0
	}
	return max(len(s.queue)-s.inFlight-s.unsentMax, 0)
}

// unacknowledged is sockets.Unacknowledged: the silence shows only from the first repetition on.
func (s *socket) unacknowledged() (silence time.Duration, isPending bool) {
	if s.repetitions > 0 && !s.isGone() {
		silence = s.machine.w.Now - s.waitsSince
	}
	return silence, len(s.queue) > 0
}

// shift removes the first n bytes from a queue, and returns them.
func shift(queue *[]byte, n int) []byte {
	first := (*queue)[:n:n]
	*queue = (*queue)[n:]
	return first
}
