package history

import (
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// Recorder numbers and records the writes of a [Journal]. Any goroutine may use it.
type Recorder struct {
	// Began is the start of the run.
	Began time.Time

	lastNumber atomic.Int64
	mu         sync.Mutex
	writes     []Write
}

// Number returns a number that no other write has.
func (r *Recorder) Number() int64 { return r.lastNumber.Add(1) }

// Begin returns a write that is about to be sent.
func (r *Recorder) Begin() Write {
	return Write{Number: r.Number(), Span: Span{Call: time.Since(r.Began)}}
}

// End records a write with the outcome that its error proves, and returns the record.
func (r *Recorder) End(w Write, err error) Write {
	w.Return, w.Outcome = time.Since(r.Began), OutcomeOf(err)
	r.mu.Lock()
	defer r.mu.Unlock()
	r.writes = append(r.writes, w)
	return w
}

// Writes returns the writes that have ended so far.
func (r *Recorder) Writes() []Write {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.writes)
}
