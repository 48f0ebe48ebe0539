package link

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"valkey/frontend/resp"
	"valkey/internal/clock"
	"valkey/internal/wake"
	"valkey/protocol/syncset"
)

// Options are the callbacks and limits that a Link needs from the replica. The functions may be called from any
// goroutine.
type Options struct {
	Dial func(context.Context) (net.Conn, error)
	// Secure, unless nil, puts TLS on top of what Dial has connected. An error closes the connection.
	Secure func(context.Context, net.Conn) (net.Conn, error)
	// DialMax, unless 0, replaces Limits.Timeout while the main connection is dialed and secured.
	DialMax time.Duration
	// Note writes a line to the log.
	Note func(text string)
	// Durable returns the replication offset up to which the data is safely on disk, or NoOffset. It is called before each
	// acknowledgement, after the offset to acknowledge has been chosen.
	Durable func() int64
	// Paired is called in a dual-channel sync once the primary has paired the two connections, just before the stream is
	// requested.
	Paired func()
	// Lend, unless nil, provides a buffer for a command whose n-byte argument starts head bytes into it, so that the
	// argument can be stored without a copy. It may return nil.
	Lend   func(head, n int) (buf []byte, giveBack func())
	Limits *Limits
}

// Limits holds the settings that may change while a link is up.
type Limits struct {
	// Timeout is how long the primary may be silent, in nanoseconds.
	Timeout atomic.Int64
	// Reserve is how many bytes of the stream may be buffered while the snapshot of a dual-channel sync loads; 0 means no
	// limit.
	Reserve atomic.Int64
}

// ErrSilent ends a link whose primary has said nothing for Limits.Timeout, or that has been found dead.
var ErrSilent = errors.New("the primary is silent")

// Link is one connection to a primary, plus a second one for the snapshot of a dual-channel sync. One goroutine drives
// it: Ask, perhaps AskBeside, perhaps Copy and Copied, and then Next in a loop. An error from any of these ends the
// link; Close does so in any case. Acknowledge, HeardMs and Reserve may be called from any goroutine.
type Link struct {
	o Options
	// ctx closes the link's connections when it ends.
	ctx context.Context
	end context.CancelFunc
	who Introduction

	main   *wire
	stream stream
	// ackBuf is SendSyncAck's buffer, kept for reuse.
	ackBuf []byte
	// live is set once Next has returned all of the stream that was buffered during the full sync.
	live bool

	// second is the snapshot connection of a dual-channel sync, or nil.
	second  atomic.Pointer[wire]
	payload *Payload
	// filling reads the replication stream into l.reserve while a dual-channel sync loads its snapshot. It is nil for any
	// other sync.
	filling *filling
	reserve reserve
	offer   Offer
	redis   bool

	phase atomic.Int32
	// applied is the offset that acknowledgements report, or NoOffset.
	applied atomic.Int64
	// acked is the offset in the last acknowledgement of strict mode.
	acked atomic.Int64
	// heardMs is when bytes last arrived from the primary, as a clock.Instant.
	heardMs atomic.Int64
	// marked is set if the snapshot ends with an EOF mark. The primary then starts the stream only after an
	// acknowledgement.
	marked atomic.Bool
	// silent is set if the connections were closed because the primary timed out.
	silent atomic.Bool
	// urgent requests an immediate acknowledgement. It has capacity 1, so pending requests are merged.
	urgent  chan struct{}
	helpers sync.WaitGroup

	// run is the run id that [Link.Introduce] has scheduled to be sent to the primary.
	run atomic.Pointer[string]
}

// The phases of the main connection, which determine who may write to it.
const (
	phaseDialogue  int32 = iota // Only the caller writes, for the handshake.
	phaseCopy                   // Only a dual-channel sync's handshake writes, to ask for the stream.
	phaseLoading                // Link.keep, the background goroutine, also writes keepalives.
	phaseStreaming              // Link.keep, the background goroutine, writes acknowledgements.
)

// Dial connects to a primary. The end of ctx ends the link at once.
func Dial(ctx context.Context, o Options) (*Link, error) {
	l := &Link{o: o, urgent: make(chan struct{}, 1)}
	l.ctx, l.end = context.WithCancel(ctx)
	main, err := l.connect(cmp.Or(o.DialMax, l.timeout()))
	if err != nil {
		l.end()
		return nil, err
	}
	l.main, l.stream = main, stream{in: &main.in, lend: o.Lend}
	l.applied.Store(NoOffset)
	l.helpers.Go(l.keep) // Close waits for this goroutine, which ends with l.ctx.
	return l, nil
}

// Close ends the link, and waits for its goroutines to exit.
func (l *Link) Close() {
	l.end()
	l.main.close()
	if second := l.second.Load(); second != nil {
		second.close()
	}
	l.helpers.Wait()
	l.main.in.close()
}

// HangUp tells the primary at once that the link is over. It does not block, and any goroutine may call it.
func (l *Link) HangUp() {
	if s := l.main.socket; s != nil {
		_ = s.CloseWrite() // fails only if the primary has gone already
	}
}

// Abandon ends the link with ErrSilent. Any goroutine may call it.
func (l *Link) Abandon() {
	l.silent.Store(true)
	l.main.close()
}

// Conn returns the main connection, which carries the stream.
func (l *Link) Conn() net.Conn { return l.main.conn }

// HeardMs returns when bytes last arrived from the primary.
func (l *Link) HeardMs() clock.Instant { return clock.Instant(l.heardMs.Load()) }

// SetApplied sets the offset up to which the stream has been executed. Later acknowledgements report it.
func (l *Link) SetApplied(offset int64) { l.applied.Store(offset) }

// Acknowledge schedules an immediate REPLCONF ACK, without waiting for it to be sent.
func (l *Link) Acknowledge() {
	wake.Up(l.urgent)
}

// SendSyncAck acknowledges offset as a member of an in-sync set: the process with the run id run has the stream up to
// there, as durably as it has promised, and grants the primary a lease. Only the goroutine that drives the link may
// call it. It writes directly, which saves the primary's clients the time that another goroutine takes to wake up.
func (l *Link) SendSyncAck(run string, offset int64, lease time.Duration) error {
	if l.phase.Load() != phaseStreaming {
		return nil
	}
	l.ackBuf = appendSyncAck(l.ackBuf[:0], run, offset, lease)
	if _, err := l.main.conn.Write(l.ackBuf); breaksLink(err) {
		return l.cause(err)
	}
	l.acked.Store(offset)
	if s := l.main.socket; s != nil {
		s.in.MayBeBrisk = true // Clients wait for each batch, and for its write to the AOF.
	}
	return nil
}

// Offsets returns the last offsets given to SetApplied and to SendSyncAck. Any goroutine may call it.
func (l *Link) Offsets() (applied, acked int64) { return l.applied.Load(), l.acked.Load() }

// Introduce schedules a message that tells the primary that the replica, with the run id run, has entered strict mode.
// The message acknowledges no data. Any goroutine may call it.
func (l *Link) Introduce(run string) {
	l.run.Store(&run)
	l.Acknowledge()
}

// appendSyncAck appends REPLCONF ACK <offset> SYNC <run>, and LEASE <ms> unless the lease has its full length. A
// primary without strict mode takes it for a plain ACK.
func appendSyncAck(b []byte, run string, offset int64, lease time.Duration) []byte {
	head := "*5\r\n$8\r\nREPLCONF\r\n$3\r\nACK\r\n"
	if lease != syncset.Lease {
		head = "*7\r\n$8\r\nREPLCONF\r\n$3\r\nACK\r\n"
	}
	w := resp.Writer{Buf: append(b, head...)}
	w.BulkInt(offset)
	w.BulkString("SYNC")
	w.BulkString(run)
	if lease != syncset.Lease {
		w.BulkString("LEASE")
		w.BulkInt(lease.Milliseconds())
	}
	return w.Buf
}

// breaksLink reports whether a write error must end the link at once. A connection reset need not: the reader ends by
// itself, after it has executed what is left in the socket.
func breaksLink(err error) bool {
	return err != nil && !errors.Is(err, syscall.EPIPE) && !errors.Is(err, syscall.ECONNRESET)
}

// cause returns ErrSilent in place of err if the link was closed because of a timeout.
func (l *Link) cause(err error) error {
	if err != nil && l.silent.Load() {
		return ErrSilent
	}
	return err
}

// connect opens a connection to the primary, which is closed when the link ends.
func (l *Link) connect(limit time.Duration) (*wire, error) {
	l.heardMs.Store(int64(clock.Now()))
	timeout, stop := context.WithTimeout(l.ctx, limit)
	defer stop()
	w := &wire{heardMs: &l.heardMs}
	if err := w.dial(timeout, &l.o); err != nil {
		if timeout.Err() != nil && l.ctx.Err() == nil {
			err = ErrSilent
		}
		return nil, fmt.Errorf("connect: %w", err)
	}
	w.in.from = w
	w.forget = context.AfterFunc(l.ctx, func() { _ = w.conn.Close() }) // Closing interrupts every read and write.
	return w, nil
}

func (l *Link) timeout() time.Duration { return time.Duration(l.o.Limits.Timeout.Load()) }

// Ask performs the handshake, and returns the primary's answer to PSYNC. The caller continues with AskBeside after
// DualChannel, with Copy after FullSync or Legacy, and with Next after Continue.
func (l *Link) Ask(who Introduction) (Answer, error) {
	l.who, l.stream.mayBePacked = who, len(who.Codecs) > 0
	h := NewHandshake(who)
	a, err := l.talk(l.main, h)
	l.offer, l.redis = h.offer, h.redis
	if a.Goal != 0 {
		l.phase.Store(phaseLoading)
	}
	return a, l.cause(err)
}

// Offer is what the primary said during Ask about its ACL users and its lease.
func (l *Link) Offer() Offer { return l.offer }

// IsRedis reports whether the primary has answered Ask as a Redis does.
func (l *Link) IsRedis() bool { return l.redis }

// Copy starts receiving the snapshot that the primary has announced. The caller reads the Payload, and then calls
// Copied.
func (l *Link) Copy() (*Payload, error) {
	from := l.main
	if second := l.second.Load(); second != nil {
		from = second
		l.fill()
	}
	l.phase.Store(phaseCopy)
	p, err := payloadHeader(&from.in)
	if err != nil {
		return nil, l.Copied(err)
	}
	p.loading = func() { l.phase.Store(phaseLoading) }
	l.payload = p
	l.marked.Store(p.mark != nil)
	return p, nil
}

// Copied ends the transfer of the snapshot. err is nil if the snapshot has been loaded, and otherwise why not. An error
// result ends the link.
func (l *Link) Copied(err error) error {
	if err == nil {
		err = l.payload.Finish()
	}
	if l.filling != nil {
		err = l.filling.end(err)
	}
	return l.cause(err)
}

// Next waits for commands of the stream, which are valid until the next call. Exactly once it returns an empty batch,
// when it has returned all that was buffered during the full sync. The replica has then caught up, and must call Live.
func (l *Link) Next() (*Batch, error) {
	if !l.live && l.filling == nil {
		l.live = true
		return &Batch{}, nil
	}
	b, err := l.stream.next()
	if errors.Is(err, errDrained) {
		l.o.Note("Dual channel sync: applied the stream that was buffered during the load")
		l.live, l.main.in.from = true, l.main
		return &Batch{}, nil
	}
	if s := l.main.socket; err == nil && s != nil && l.main.in.from == l.main {
		b.Waited, s.waited = s.waited, false
		s.in.MayBeBrisk = false // until SendSyncAck, since strict mode may have ended
	}
	return b, l.cause(err)
}

// Live starts the acknowledgements. After a diskless full sync, the primary waits for the first one before it sends the
// stream.
func (l *Link) Live() {
	l.phase.Store(phaseStreaming)
	l.Acknowledge()
}

// talk runs the dialogue h on w until it yields a verdict.
func (l *Link) talk(w *wire, h *Handshake) (Answer, error) {
	if _, err := w.conn.Write(h.Hello()); err != nil {
		return Answer{}, err
	}
	for {
		line, err := w.in.line()
		if err != nil {
			return Answer{}, err
		}
		step, err := h.Line(line)
		if err != nil {
			return Answer{}, err
		}
		if step.Note != "" {
			l.o.Note(step.Note)
		}
		if _, err := w.conn.Write(step.Send); err != nil {
			return Answer{}, err
		}
		if step.Answer.Verdict != Undecided {
			return step.Answer, nil
		}
	}
}

// keep is the link's background goroutine. It sends keepalives and acknowledgements, and closes the connections when
// the primary has been silent for too long.
func (l *Link) keep() {
	t := time.NewTicker(lifePeriod)
	defer t.Stop()
	for {
		periodic := false
		select {
		case <-l.ctx.Done():
			return
		case <-l.urgent:
		case <-t.C:
			periodic = true
			l.awaitReader()
		}
		now := clock.Now()
		phase := l.phase.Load()
		timeout := l.timeout()
		if second := l.second.Load(); l.main.isSilent(now, timeout) || second != nil && second.isSilent(now, timeout) {
			l.Abandon()
			if second != nil {
				second.close()
			}
			return
		}
		err := l.main.conn.SetWriteDeadline(time.Now().Add(timeout))
		switch {
		case err != nil:
		case phase == phaseStreaming:
			err = l.acknowledge()
		case phase == phaseLoading && periodic:
			_, err = l.main.conn.Write([]byte("\n"))
		}
		if breaksLink(err) {
			l.main.close() // The next read reports the error.
			return
		}
	}
}

// awaitReader delays a periodic acknowledgement until the received stream has been executed, by catchUpMax at most. If
// the primary's process has died, its kernel still sends what was written, but discards that as soon as anything
// arrives from the replica.
func (l *Link) awaitReader() {
	for end := time.Now().Add(catchUpMax); l.phase.Load() == phaseStreaming && time.Now().Before(end); {
		if executed, came := l.Progress(); executed == came {
			return
		}
		select {
		case <-time.After(catchUpPoll):
		case <-l.urgent:
			return
		case <-l.ctx.Done():
			return
		}
	}
}

// acknowledge sends REPLCONF ACK with the applied and the durable offset.
func (l *Link) acknowledge() error {
	applied, durable := l.applied.Load(), l.o.Durable()
	if applied == NoOffset { // The primary was synced with SYNC, and counts no offsets.
		if !l.marked.Load() {
			return nil // Such a primary may be too old to know REPLCONF ACK.
		}
		applied, durable = 0, NoOffset
	}
	words := []string{"REPLCONF", "ACK", fmt.Sprint(applied)}
	if durable != NoOffset {
		words = append(words, "FACK", fmt.Sprint(durable))
	}
	b := command(nil, words...)
	if run := l.run.Swap(nil); run != nil {
		b = appendSyncAck(b, *run, 0, syncset.Lease)
	}
	_, err := l.main.conn.Write(b)
	return err
}
