package repl

import (
	"errors"
	"sync"
	"sync/atomic"

	"valkey/internal/wake"
)

// ErrNobody is the error of Write when a transfer has no reader left.
var ErrNobody = errors.New("repl: no replica is left to send to")

// transferAhead is how many bytes the writer of a transfer may be ahead of its slowest reader.
const transferAhead = 1 << 20

// Transfer pipes a snapshot to the replicas of a diskless full sync while it is being made, at the pace of the slowest.
// A snapshot job writes to it, and the replicas' connections read from it as they do from the stream.
type Transfer struct {
	mu struct {
		sync.Mutex // held while a piece is copied, never while waiting
		h          *History
		readers    []*TransferReader
		err        error
	}
	// end is the number of bytes written so far.
	end atomic.Int64
	// waiting is set while the writer may be waiting for readers to advance.
	waiting atomic.Bool
	// room wakes the waiting writer when it may be able to continue. It has capacity 1.
	room chan struct{}
	// over is set once the whole snapshot has been written.
	over atomic.Bool
	wake func()
}

// TransferReader is one replica's cursor in a Transfer.
type TransferReader struct {
	*Reader
	t    *Transfer
	pull func()
}

// NewTransfer makes an empty transfer. wake is called, from any goroutine, when a reader has sent the last of it.
func NewTransfer(wake func()) *Transfer {
	t := &Transfer{room: make(chan struct{}, 1), wake: wake}
	t.mu.h = New("", transferAhead)
	t.mu.h.Activate()
	return t
}

// Read adds a reader. It must be called before anything is written. pull is called whenever the reader has new bytes to
// send.
func (t *Transfer) Read(pull func()) *TransferReader {
	t.mu.Lock()
	defer t.mu.Unlock()
	r := &TransferReader{Reader: t.mu.h.Read(0), t: t, pull: pull}
	t.mu.readers = append(t.mu.readers, r)
	return r
}

// Sent advances the reader by n bytes, which may unblock the writer.
func (r *TransferReader) Sent(n int) {
	r.Reader.Sent(n)
	if r.t.waiting.Load() {
		r.t.poke()
	}
	if r.Done() {
		r.t.wake()
	}
}

// Done reports whether the reader has sent everything that there will be.
func (r *TransferReader) Done() bool { return r.t.over.Load() && r.Offset() == r.t.end.Load() }

// Waits reports whether there is something that the reader has not sent yet.
func (r *TransferReader) Waits() bool { return r.Offset() < r.t.end.Load() }

func (t *Transfer) poke() {
	wake.Up(t.room)
}

// End removes r, and returns how many readers are left.
func (t *Transfer) End(r *TransferReader) (left int) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.mu.h.End(r.Reader)
	for i, o := range t.mu.readers {
		if o == r {
			t.mu.readers = append(t.mu.readers[:i:i], t.mu.readers[i+1:]...)
			break
		}
	}
	t.poke()
	return len(t.mu.readers)
}

// Write appends p. It blocks while the slowest reader is transferAhead bytes behind.
func (t *Transfer) Write(p []byte) (int, error) {
	written := 0
	for len(p) > 0 {
		n, err := t.put(p)
		if err != nil {
			return written, err
		}
		if n == 0 {
			<-t.room
			continue
		}
		written += n
		p = p[n:]
	}
	return written, nil
}

// put appends as much of p as the slowest reader allows, without blocking.
func (t *Transfer) put(p []byte) (int, error) {
	// Set before the readers' offsets are loaded, so that a reader that advances later wakes the writer.
	t.waiting.Store(true)
	t.mu.Lock()
	defer t.mu.Unlock()
	switch {
	case t.mu.err != nil:
		return 0, t.mu.err
	case len(t.mu.readers) == 0:
		return 0, ErrNobody
	}
	slowest := t.mu.readers[0].Offset()
	for _, r := range t.mu.readers[1:] {
		slowest = min(slowest, r.Offset())
	}
	n := min(int64(len(p)), slowest+transferAhead-t.mu.h.Offset())
	if n <= 0 {
		return 0, nil
	}
	t.waiting.Store(false)
	t.mu.h.AppendRaw(p[:n], AnyDB)
	t.end.Store(t.mu.h.Offset())
	for _, r := range t.mu.readers {
		r.pull()
	}
	return int(n), nil
}

// Finish marks the snapshot as completely written.
func (t *Transfer) Finish() {
	t.over.Store(true)
	t.wake()
}

// Abort fails the transfer: a blocked or later Write returns err.
func (t *Transfer) Abort(err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.mu.err == nil {
		t.mu.err = err
	}
	t.poke()
}
