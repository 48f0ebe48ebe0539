package search

import (
	"context"
	"runtime"
	"sync"
	"sync/atomic"

	"valkey/internal/wake"
	"valkey/server/search/plan"
)

// worker is the part of an index that lies outside the engine lock. Its goroutine owns the indexes of the fields: it
// alone changes them, and between two changes it lends them to any number of queries. It never takes the engine lock,
// so a command may wait for it under that lock.
type worker struct {
	fields  *plan.Fields
	applied uint64         // the number of the last batch in fields
	linking bool           // vectors may be waiting for their graphs
	counted int            // the share of fields in bytes
	readers sync.WaitGroup // that have fields on loan

	batches chan *plan.Batch
	spare   chan *plan.Batch // applied ones, for reuse
	bytes   atomic.Int64     // of fields and batches
	loans   chan loan
	wake    chan struct{}
	quit    chan struct{} // closed when the index is dropped
	ended   chan struct{} // closed when the goroutine lends no more

	alone bool // there is no goroutine: callers do its work, under the engine lock
}

// loan asks for the fields, once they have a batch that has been offered. It is granted with the last one they have.
type loan struct {
	batch   uint64
	granted chan uint64
}

func newWorker(fields *plan.Fields, alone bool) *worker {
	return &worker{
		fields: fields, batches: make(chan *plan.Batch, batchesMax), spare: make(chan *plan.Batch, 1),
		loans: make(chan loan), wake: make(chan struct{}, 1), quit: make(chan struct{}), ended: make(chan struct{}),
		alone: alone,
	}
}

// offer takes a batch if there is room. The engine lock is held.
func (w *worker) offer(b *plan.Batch) bool {
	if len(w.batches) == cap(w.batches) {
		return false
	}
	w.bytes.Add(int64(b.Bytes()))
	w.batches <- b
	wake.Up(w.wake)
	for w.alone && w.hasWork() {
		w.step()
	}
	return true
}

// read calls f with the fields, once they have a batch, and returns the number of the last one that they have.
func (w *worker) read(ctx context.Context, batch uint64, f func(*plan.Fields)) (seen uint64, err error) {
	if w.alone {
		f(w.fields)
		return w.applied, nil
	}
	l := loan{batch, make(chan uint64, 1)}
	select {
	case w.loans <- l:
	case <-w.ended:
		return 0, errDropped
	case <-ctx.Done():
		return 0, ErrTimeout
	}
	seen = <-l.granted
	defer w.readers.Done()
	f(w.fields)
	return seen, nil
}

// run is the goroutine. It reports whether it has ended because the index was dropped. Work that no query waits for
// needs a seat among the writers.
func (w *worker) run(ctx context.Context, writers *pool) (dropped bool) {
	defer w.readers.Wait()
	defer close(w.ended)
	for {
		var seats chan struct{}
		if w.hasWork() {
			seats = *writers.seats.Load()
		}
		select {
		case <-w.quit:
			return true
		case <-ctx.Done():
			return false
		case <-w.wake:
		case l := <-w.loans:
			w.lend(l)
			w.lendToWaiting()
		case seats <- struct{}{}:
			w.step()
			<-seats
			runtime.Gosched() // or a query could wait 10 ms for a processor
			w.lendToWaiting()
		}
	}
}

func (w *worker) lend(l loan) {
	for w.applied < l.batch {
		w.step()
	}
	w.readers.Add(1)
	l.granted <- w.applied
}

// lendToWaiting lets the queries that have gathered run beside each other, before the next change.
func (w *worker) lendToWaiting() {
	for range loansPerTurn {
		select {
		case l := <-w.loans:
			w.lend(l)
		default:
			return
		}
	}
}

func (w *worker) hasWork() bool { return w.linking || len(w.batches) > 0 }

// step applies the oldest batch or, without one, inserts a vector into its graph.
func (w *worker) step() {
	w.readers.Wait()
	if len(w.batches) > 0 {
		w.apply(<-w.batches)
	} else {
		w.linking = w.fields.Link()
	}
	n := w.fields.Bytes()
	w.bytes.Add(int64(n - w.counted))
	w.counted = n
}

func (w *worker) apply(b *plan.Batch) {
	w.fields.Apply(b)
	w.applied++
	w.linking = w.fields.Unlinked() > 0
	w.bytes.Add(-int64(b.Bytes()))
	if b.Bytes() <= bufferKept && len(w.spare) == 0 {
		b.Reset()
		w.spare <- b
	}
}

// pool bounds how many goroutines work at once. Each puts a token into seats, and takes one out when it is done.
type pool struct{ seats atomic.Pointer[chan struct{}] }

// resize sets that number. Goroutines that are at work, or wait already, do not count against the new one.
func (p *pool) resize(n int) {
	if seats := p.seats.Load(); seats == nil || cap(*seats) != n {
		p.seats.Store(new(make(chan struct{}, n)))
	}
}

// enter waits for a seat, or for the end of ctx.
func (p *pool) enter(ctx context.Context) (leave func(), err error) {
	seats := *p.seats.Load()
	select {
	case seats <- struct{}{}:
		return func() { <-seats }, nil
	case <-ctx.Done():
		return nil, ErrTimeout
	}
}
