package search

import (
	"context"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"valkey/internal/wake"
	"valkey/server/search/plan"
	"valkey/server/search/text"
)

// worker is the part of an index that runs outside the engine lock. Its goroutine owns the per-field indexes: it alone
// changes them, and between two changes it lends them to any number of queries for reading. It never takes the engine
// lock, so a command may wait for the worker while holding that lock.
type worker struct {
	fields *plan.Fields
	// applied is the number of the last batch applied to fields. Only the worker's goroutine uses it and the next two
	// fields.
	applied uint64
	// linking is true while vectors may be waiting to be inserted into their graphs.
	linking bool
	// documents is the number of documents in the index as of the last applied batch (see Index.held).
	documents int
	// readers counts the queries that are reading the per-field indexes. Every change waits for it to reach zero.
	readers sync.WaitGroup

	batches chan delivery
	// spare passes an applied batch, emptied, back to the index for reuse.
	spare chan *plan.Batch
	usage atomic.Pointer[usage]
	// lentNs is the total time that queries have blocked the worker since the last catchUp, which spends as long on
	// inserting vectors into graphs.
	lentNs atomic.Int64
	loans  chan loan
	wake   chan struct{}
	// quit is closed when the index is dropped.
	quit chan struct{}
	// ended is closed when the goroutine exits, after which no query can read the per-field indexes.
	ended chan struct{}

	// alone is true if there is no goroutine. Callers then do its work, under the engine lock.
	alone bool
}

// delivery is a batch of document changes for the worker, with the number of documents that the index has once the
// batch is applied.
type delivery struct {
	*plan.Batch
	documents int
}

// usage is a snapshot of the per-field indexes that the worker publishes after each step: their size, and the ways in
// which they have split text differently from RediSearch.
type usage struct {
	bytes, documents int
	splits           text.Splits
}

// loan is a query's request to read worker.fields once the changes up to number batch, which are already submitted,
// have been applied. The worker answers on granted with the number of the last batch applied.
type loan struct {
	batch   uint64
	granted chan uint64
}

func newWorker(fields *plan.Fields, alone bool) *worker {
	w := &worker{
		fields: fields, batches: make(chan delivery, batchesMax), spare: make(chan *plan.Batch, 1),
		loans: make(chan loan), wake: make(chan struct{}, 1), quit: make(chan struct{}), ended: make(chan struct{}),
		alone: alone,
	}
	w.usage.Store(new(usage))
	return w
}

// offer queues a batch for the worker, and reports false if the queue is full. The caller holds the engine lock.
func (w *worker) offer(b delivery) bool {
	if len(w.batches) == cap(w.batches) {
		return false
	}
	w.batches <- b
	wake.Up(w.wake)
	for w.alone && w.hasWork() {
		w.step()
	}
	return true
}

// read waits until the given batch has been applied, and then calls f with the per-field indexes. It returns the number
// of the last batch that had been applied at that point.
func (w *worker) read(ctx context.Context, batch uint64, f func(*plan.Fields)) (seen uint64, err error) {
	if w.alone {
		f(w.fields)
		return w.applied, nil
	}
	l := loan{batch, make(chan uint64, 1)}
	select {
	case w.loans <- l:
	case <-w.ended:
		return 0, ErrDropped
	case <-ctx.Done():
		return 0, ErrTimeout
	}
	seen = <-l.granted
	defer w.readers.Done()
	start := time.Now()
	f(w.fields)
	w.lentNs.Add(int64(time.Since(start)))
	return seen, nil
}

// run is the worker's goroutine. It reports whether it ended because the index was dropped. Work that no query waits
// for first acquires the writers semaphore.
func (w *worker) run(ctx context.Context, writers *pool) (dropped bool) {
	defer w.readers.Wait()
	defer close(w.ended)
	for {
		var tokens chan struct{}
		if w.hasWork() {
			w.readers.Wait() // Wait for the queries before acquiring the semaphore, so that other indexes can use it meanwhile.
			tokens = *writers.tokens.Load()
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
		case tokens <- struct{}{}:
			w.catchUp()
			<-tokens
			runtime.Gosched() // Without a yield, a query could wait 10 ms for a processor.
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

// lendToWaiting admits the waiting queries, up to loansPerTurn, so that they run concurrently before the next change.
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

// step applies the oldest batch of document changes or, if there is none, inserts one vector into its graph.
func (w *worker) step() {
	w.readers.Wait()
	if len(w.batches) > 0 {
		w.apply(<-w.batches)
	} else {
		w.linking = w.fields.Link()
	}
	w.usage.Store(&usage{w.fields.Bytes(), w.documents, w.fields.Splits()})
}

// catchUp does one step, and then keeps inserting vectors into their graphs for as long as queries have blocked the
// worker since the last call. Each query scans all vectors that are not inserted yet, so with only one step between two
// queries, building a graph would take quadratic time.
func (w *worker) catchUp() {
	w.step()
	owed := min(time.Duration(w.lentNs.Swap(0)), linkingMax)
	for start := time.Now(); w.linking && time.Since(start) < owed; {
		w.step()
	}
}

func (w *worker) apply(b delivery) {
	if !w.linking {
		w.lentNs.Store(0) // No vectors awaited insertion into a graph, so queries have delayed none.
	}
	w.fields.Apply(b.Batch)
	w.applied++
	w.documents, w.linking = b.documents, w.fields.Unlinked() > 0
	if b.Bytes() <= bufferKept && len(w.spare) == 0 {
		b.Reset()
		w.spare <- b.Batch
	}
}

// pool is a semaphore that bounds how many goroutines work at once. Each sends to tokens before its work and receives
// from it afterwards.
type pool struct{ tokens atomic.Pointer[chan struct{}] }

// resize sets the semaphore's limit to n. Goroutines that already hold it or wait for it do not count against the new
// limit.
func (p *pool) resize(n int) {
	if tokens := p.tokens.Load(); tokens == nil || cap(*tokens) != n {
		p.tokens.Store(new(make(chan struct{}, n)))
	}
}

// enter takes the semaphore, unless ctx ends first.
func (p *pool) enter(ctx context.Context) (leave func(), err error) {
	tokens := *p.tokens.Load()
	select {
	case tokens <- struct{}{}:
		return func() { <-tokens }, nil
	case <-ctx.Done():
		return nil, ErrTimeout
	}
}
