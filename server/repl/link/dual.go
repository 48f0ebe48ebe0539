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

// AskBeside opens a second connection for the copy, as the primary wants it, and returns the place in the history at
// which that is made. Copy follows.
func (l *Link) AskBeside() (Answer, error) {
	second, err := l.connect()
	if err != nil {
		return Answer{}, err
	}
	l.second.Store(second)
	at, err := l.talk(second, NewSecond(l.who))
	l.filling = &filling{l: l, at: at, streaming: make(chan struct{}), ended: make(chan error, 1)}
	return at, l.cause(err)
}

// filling takes the stream that goes on from a copy into the reserve, for as long as that comes over the second
// connection.
type filling struct {
	l         *Link
	at        Answer
	streaming chan struct{} // closed when the stream comes
	resting   atomic.Bool   // the reserve is to be filled no further
	ended     chan error    // nil if the reserve is full, or at rest
}

// fill begins that.
func (l *Link) fill() {
	f := l.filling
	l.helpers.Go(func() { // the link's, which waits for it in Close; it ends with the first connection, or at rest
		err := f.run()
		if err != nil {
			l.second.Load().close() // no copy is of use without its stream
		}
		f.ended <- err
	})
}

// end stops it when the copy is loaded or, with an error, is not. What has come of the stream is read next.
func (f *filling) end(err error) error {
	l := f.l
	defer l.second.Store(nil)
	defer l.second.Load().close()
	if err != nil {
		l.main.close()
		if broken := <-f.ended; broken != nil && !errors.Is(broken, net.ErrClosed) && !errors.Is(broken, io.ErrClosedPipe) {
			return broken // the cause; the copy ended because of it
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

// run asks for the stream and takes it into the reserve, as far as that goes: then the primary has to hold it.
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

// errNoStream ends an attempt with a copy whose stream the primary does not have any more.
var errNoStream = errors.New("the primary does not continue from its copy")

// errDrained says that the reserve is empty, which means that all whole commands of it have been executed.
var errDrained = errors.New("the reserve is empty")

// Reserve is how much of the stream waits for its copy to be loaded, and the most that it has been.
func (l *Link) Reserve() (held, peak int64) { return l.reserve.held.Load(), l.reserve.peak.Load() }
