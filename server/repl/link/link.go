package link

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"valkey/frontend/resp"
	"valkey/frontend/syncset"
	"valkey/internal/clock"
	"valkey/internal/wake"
)

// Options are what a link needs of the replica. All functions may be called from any goroutine.
type Options struct {
	Dial func(context.Context) (net.Conn, error)
	// Secure, unless nil, puts TLS on top of what Dial has connected. An error closes the connection.
	Secure func(context.Context, net.Conn) (net.Conn, error)
	// Note takes a line for the log.
	Note func(text string)
	// Durable is up to which offset the history is safely on disk, NoOffset if that is nowhere. It is called before
	// each acknowledgement, once the offset to acknowledge is chosen.
	Durable func() int64
	// Paired hears that the primary keeps the stream from a copy on, which is about to be asked for.
	Paired func()
	// Lend, unless nil, is asked for memory for a command whose argument of n bytes begins behind head bytes, so that
	// the argument can be stored without a copy. It may return nil.
	Lend   func(head, n int) (buf []byte, giveBack func())
	Limits *Limits
}

// Limits may change while a link is up.
type Limits struct {
	Timeout atomic.Int64 // nanoseconds that a primary may be silent
	Reserve atomic.Int64 // bytes of the stream that may wait for its copy to be loaded; 0 for no limit
}

// ErrSilent ends a link whose primary has said nothing for Limits.Timeout.
var ErrSilent = errors.New("the primary is silent")

// Link is one connection to a primary, with perhaps a second one for a copy. One goroutine goes through it: Ask,
// perhaps AskBeside, perhaps Copy and Copied, and then Next again and again. An error of any of these ends the link;
// Close does so in any case. Acknowledge, HeardMs and Reserve may be called from any goroutine.
type Link struct {
	o   Options
	ctx context.Context // of the connections
	end context.CancelFunc
	who Introduction

	main   *wire
	stream stream
	ackBuf []byte // of SendSyncAck, kept for reuse
	live   bool   // nothing is read any more that came before the replica could take it

	second  atomic.Pointer[wire] // of the copy; nil while there is none
	payload *Payload
	filling *filling // of the reserve, beside the copy; nil if there is none
	reserve reserve
	offer   Offer
	redis   bool

	phase   atomic.Int32
	applied atomic.Int64  // what is acknowledged; NoOffset for nothing
	heardMs atomic.Int64  // when the primary was last heard of, a clock.Instant
	marked  atomic.Bool   // the copy ended with a mark: the primary streams only after an acknowledgement
	silent  atomic.Bool   // the connections were closed for it
	urgent  chan struct{} // holds one request to acknowledge at once; another one while it waits is the same request
	helpers sync.WaitGroup

	run atomic.Pointer[string] // see Introduce
}

// The phases of the first connection.
const (
	phaseDialogue  int32 = iota // the caller writes, and nobody else
	phaseCopy                   // nobody writes but the dialogue that asks for the stream
	phaseLoading                // keep writes signs of life, too
	phaseStreaming              // keep writes acknowledgements
)

// Dial connects to a primary. The end of ctx ends the link at once.
func Dial(ctx context.Context, o Options) (*Link, error) {
	l := &Link{o: o, urgent: make(chan struct{}, 1)}
	l.ctx, l.end = context.WithCancel(ctx)
	main, err := l.connect()
	if err != nil {
		l.end()
		return nil, err
	}
	l.main, l.stream = main, stream{in: &main.in, lend: o.Lend}
	l.applied.Store(NoOffset)
	l.helpers.Go(l.keep) // the link's, which waits for it in Close; the end of l.ctx ends it
	return l, nil
}

// Close ends the link and waits until nothing of it is left.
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

// Conn is the connection that the stream comes over.
func (l *Link) Conn() net.Conn { return l.main.conn }

// HeardMs is when the primary was last heard of.
func (l *Link) HeardMs() clock.Instant { return clock.Instant(l.heardMs.Load()) }

// SetApplied says how far the history has been executed: what is acknowledged from now on.
func (l *Link) SetApplied(offset int64) { l.applied.Store(offset) }

// Acknowledge tells the primary soon how far the replica is.
func (l *Link) Acknowledge() {
	wake.Up(l.urgent)
}

// SendSyncAck acknowledges an offset as a member of a set: the process with a run id has the stream up to there, as
// durably as it has promised, and grants a lease. It is for the goroutine that goes through the link, and writes at
// once, which saves the primary's clients the time that another goroutine takes to wake up.
func (l *Link) SendSyncAck(run string, offset int64, lease time.Duration) error {
	if l.phase.Load() != phaseStreaming {
		return nil
	}
	l.ackBuf = appendSyncAck(l.ackBuf[:0], run, offset, lease)
	if _, err := l.main.conn.Write(l.ackBuf); breaksLink(err) {
		return l.cause(err)
	}
	return nil
}

// Introduce tells the primary soon that the replica is in strict mode now, and acknowledges no data. Any goroutine may
// call it.
func (l *Link) Introduce(run string) {
	l.run.Store(&run)
	l.Acknowledge()
}

// appendSyncAck adds REPLCONF ACK <offset> SYNC <run>, and LEASE <ms> unless that is of full length. A primary that
// knows no sets takes it for a plain ACK.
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

// breaksLink reports whether the error of a write ends the link at once. After a reset the reader ends by itself, once
// it has executed what the socket holds.
func breaksLink(err error) bool {
	return err != nil && !errors.Is(err, syscall.EPIPE) && !errors.Is(err, syscall.ECONNRESET)
}

// cause is why the link has ended, given the error that came of it.
func (l *Link) cause(err error) error {
	if err != nil && l.silent.Load() {
		return ErrSilent
	}
	return err
}

// connect makes a connection, which ends with the link.
func (l *Link) connect() (*wire, error) {
	l.heardMs.Store(int64(clock.Now()))
	timeout, stop := context.WithTimeout(l.ctx, l.timeout())
	defer stop()
	w := &wire{heardMs: &l.heardMs}
	if err := w.dial(timeout, &l.o); err != nil {
		if timeout.Err() != nil && l.ctx.Err() == nil {
			err = ErrSilent
		}
		return nil, fmt.Errorf("connect: %w", err)
	}
	w.in.from = w
	w.forget = context.AfterFunc(l.ctx, func() { _ = w.conn.Close() }) // which ends every read and write
	return w, nil
}

func (l *Link) timeout() time.Duration { return time.Duration(l.o.Limits.Timeout.Load()) }

// Ask introduces the replica and returns what the primary decides. DualChannel is followed by AskBeside, FullSync and
// Legacy by Copy, Continue by Next.
func (l *Link) Ask(who Introduction) (Answer, error) {
	l.who, l.stream.mayBePacked = who, len(who.Codecs) > 0
	h := NewHandshake(who)
	a, err := l.talk(l.main, h)
	l.offer, l.redis = h.offer, h.redis
	return a, l.cause(err)
}

// Offer is what the primary has said about its users during Ask.
func (l *Link) Offer() Offer { return l.offer }

// IsRedis reports whether the primary has answered Ask as a Redis does.
func (l *Link) IsRedis() bool { return l.redis }

// Copy begins to receive the copy that the primary has announced. Copied follows.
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

// Copied ends the copy: it is loaded or, with an error, is not. It returns why the link has to end, if it does.
func (l *Link) Copied(err error) error {
	if err == nil {
		err = l.payload.Finish()
	}
	if l.filling != nil {
		err = l.filling.end(err)
	}
	return l.cause(err)
}

// Next waits for commands of the stream, which are valid until it is called again. It gives none, once, when all has
// been given that came before the replica could take it: from then on the stream is live, and Live says that the
// replica has noted that.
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
	}
	return b, l.cause(err)
}

// Live begins to acknowledge: a primary waits for that before it streams.
func (l *Link) Live() {
	l.phase.Store(phaseStreaming)
	l.Acknowledge()
}

// talk leads a dialogue up to the verdict.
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

// keep tells the primary from time to time that the replica lives and how far it is, and closes the connection when
// nothing is heard of the primary.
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
			l.silent.Store(true)
			l.main.close()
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
			l.main.close() // the next read says why
			return
		}
	}
}

// awaitReader delays a periodic acknowledgement until the stream is executed, by catchUpMax at most. If the primary's
// process has died, its kernel still sends what was written, but discards that as soon as anything arrives.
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

// acknowledge writes how far the replica is.
func (l *Link) acknowledge() error {
	applied, durable := l.applied.Load(), l.o.Durable()
	if applied == NoOffset { // after SYNC
		if !l.marked.Load() {
			return nil // a primary may be too old to know the command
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
