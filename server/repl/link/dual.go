package link

import (
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"sync/atomic"
	"time"
)

// AskBeside opens the second connection of a dual-channel sync, after the primary has asked for one. It returns the
// replication id and offset at which the snapshot is taken. The caller then receives the snapshot with Copy.
func (l *Link) AskBeside() (Answer, error) {
	second, err := l.connect(l.timeout())
	if err != nil {
		return Answer{}, err
	}
	l.second.Store(second)
	at, err := l.talk(second, NewSecond(l.who))
	l.filling = &filling{l: l, at: at, streaming: make(chan struct{}), ended: make(chan error, 1)}
	return at, l.cause(err)
}

// filling buffers the replication stream in Link.reserve during a dual-channel sync, while the snapshot arrives over
// the second connection and is loaded.
type filling struct {
	l  *Link
	at Answer
	// streaming is closed once the primary has agreed to send the stream.
	streaming chan struct{}
	// resting tells run to stop buffering the stream.
	resting atomic.Bool
	// ended receives the result of run, which is nil if the buffer (Link.reserve) is full or resting was set.
	ended chan error
}

// fill starts the goroutine that buffers the replication stream in l.reserve while the snapshot loads.
func (l *Link) fill() {
	f := l.filling
	// Close waits for this goroutine. It ends when the main connection does, or when f.resting tells it to stop.
	l.helpers.Go(func() {
		err := f.run()
		if err != nil {
			l.second.Load().close() // The snapshot is useless without the stream that follows it.
		}
		f.ended <- err
	})
}

// end stops the buffering of the stream when the snapshot has been loaded, or its load has failed with err. After a
// successful load, the buffered bytes are read before any more from the connection.
func (f *filling) end(err error) error {
	l := f.l
	defer l.second.Store(nil)
	defer l.second.Load().close()
	if err != nil {
		l.main.close()
		if broken := <-f.ended; broken != nil && !errors.Is(broken, net.ErrClosed) && !errors.Is(broken, io.ErrClosedPipe) {
			return broken // The stream's failure is what ended the load.
		}
		return err
	}
	select {
	case err = <-f.ended:
	case <-f.streaming:
		f.resting.Store(true)
		if l.main.conn.SetReadDeadline(time.Now()) != nil {
			l.main.close()
		}
		err = <-f.ended
	}
	if err != nil {
		return err
	}
	l.main.in.from = &l.reserve
	return l.main.conn.SetReadDeadline(time.Time{})
}

// run asks for the replication stream, and buffers it in Link.reserve. Once that buffer is full it returns, and the
// primary has to hold the rest.
func (f *filling) run() error {
	l := f.l
	if _, err := l.talk(l.main, NewPairing(f.at)); err != nil {
		return err
	}
	l.o.Paired()
	l.o.Note(fmt.Sprintf("Dual channel sync: asking for the stream of %s from offset %d", f.at.ID, f.at.Offset+1))
	a, err := l.talk(l.main, NewStream(f.at))
	if err != nil {
		return err
	}
	if a.Verdict != Continue {
		return errNoStream
	}
	l.o.Note("Full sync: buffering the stream while the snapshot loads")
	close(f.streaming)
	for {
		limit := l.o.Limits.Reserve.Load()
		full, err := l.reserve.fill(l.main, limit)
		switch {
		case full:
			// Matched by Valkey's tests: "Replication buffer limit reached (*), stopping buffering".
			l.o.Note(fmt.Sprintf("Dual channel sync: Replication buffer limit reached (%d bytes), stopping "+
				"buffering; the primary keeps the rest", limit))
			return nil
		case err == nil:
		case f.resting.Load() && errors.Is(err, os.ErrDeadlineExceeded):
			return nil
		case errors.Is(err, io.EOF):
			return io.ErrUnexpectedEOF
		default:
			return err
		}
	}
}

// errNoStream ends a dual-channel sync in which the primary no longer has the stream from the snapshot's offset.
var errNoStream = errors.New("the primary does not continue from its copy")

// errDrained says that the stream buffered during a dual-channel sync is used up: all its complete commands have been
// executed.
var errDrained = errors.New("the reserve is empty")

// Reserve returns how many bytes of the stream are buffered while the snapshot of a dual-channel sync loads, and the
// peak of that number.
func (l *Link) Reserve() (held, peak int64) { return l.reserve.held.Load(), l.reserve.peak.Load() }
