package ha

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"valkey/testenv"
)

// Flow records the rising numbers that a producer sends through the fleet, and what its consumer receives.
// Any goroutine may use it.
type Flow struct {
	Name string

	mu   sync.Mutex
	sent []int
	// received counts how often each number has arrived.
	received map[int]int
	highest  int
	lastAt   time.Time
	pause    time.Duration
	errors   []string
}

// Outcome is what the producer and the consumer of a Flow have noticed.
type Outcome struct {
	Received int
	// Lost counts the numbers that were acknowledged and have not arrived, although a later number has.
	Lost    int
	Doubled int
	// Pause is the longest time between two arrivals.
	Pause  time.Duration
	Errors []string
}

// Flawless reports whether there was nothing to notice but a pause.
func (o Outcome) Flawless() bool { return o.Lost == 0 && o.Doubled == 0 && len(o.Errors) == 0 }

// Plus returns the outcome of two flows together.
func (o Outcome) Plus(p Outcome) Outcome {
	return Outcome{
		Received: o.Received + p.Received, Lost: o.Lost + p.Lost, Doubled: o.Doubled + p.Doubled,
		Pause: max(o.Pause, p.Pause), Errors: slices.Concat(o.Errors, p.Errors),
	}
}

// NewFlow returns a flow in which nothing has happened.
func NewFlow(name string) *Flow { return &Flow{Name: name, received: map[int]int{}} }

// Sent records that a number was acknowledged to the producer.
func (f *Flow) Sent(n int) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.sent = append(f.sent, n)
}

// Received records that a number has reached the consumer.
func (f *Flow) Received(n int) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if !f.lastAt.IsZero() {
		f.pause = max(f.pause, time.Since(f.lastAt))
	}
	f.lastAt = time.Now()
	f.highest = max(f.highest, n)
	f.received[n]++
}

// Failed records an error that the client library has returned to the producer or the consumer.
func (f *Flow) Failed(message string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.errors = append(f.errors, message)
}

// Await waits until a number that is sent after the call has arrived.
func (f *Flow) Await(ctx context.Context) error {
	f.mu.Lock()
	next := len(f.sent) + 1 // Skip one number, which may already be in flight.
	f.mu.Unlock()
	return testenv.Poll(ctx, awaitMax, func() error {
		if f.hasReached(next) {
			return nil
		}
		errors := f.Outcome().Errors
		return fmt.Errorf("%s is stuck; its last errors: %q", f.Name, errors[max(0, len(errors)-3):])
	})
}

func (f *Flow) hasReached(index int) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return index < len(f.sent) && f.highest >= f.sent[index]
}

// Outcome sums up the flow so far. Call Await first, or a loss of the last numbers could go unnoticed.
func (f *Flow) Outcome() Outcome {
	f.mu.Lock()
	defer f.mu.Unlock()
	o := Outcome{Received: len(f.received), Pause: f.pause, Errors: slices.Clone(f.errors)}
	for _, n := range f.sent {
		if n < f.highest && f.received[n] == 0 {
			o.Lost++
		}
	}
	for _, times := range f.received {
		o.Doubled += times - 1
	}
	return o
}
