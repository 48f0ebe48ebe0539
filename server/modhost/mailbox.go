//go:build cgo

package modhost

import (
	"context"
	"slices"
	"sync/atomic"

	"valkey/server/engine"
)

// mailbox accepts work from any thread, and runs it in order under the engine lock, between two commands.
type mailbox struct {
	newest  atomic.Pointer[letter]
	wake    chan struct{}
	started bool
	// closed is true once the server has shut down. No work runs after that.
	closed bool
}

type letter struct {
	work  func()
	older *letter
}

func (m *mailbox) open() { m.wake = make(chan struct{}, 1) }

// start starts the goroutine that runs posted work as a batch of its own. The first step calls it, once the server
// runs.
func (m *mailbox) start(workers engine.Workers) {
	if m.started {
		return
	}
	m.started = true
	workers.Go(func(ctx context.Context) {
		for {
			select {
			case <-ctx.Done():
				return
			case <-m.wake:
				workers.Locked(m.run)
			}
		}
	})
}

// post queues f. It needs no lock.
func (m *mailbox) post(f func()) {
	l := &letter{work: f, older: m.newest.Load()}
	for !m.newest.CompareAndSwap(l.older, l) {
		l.older = m.newest.Load()
	}
	select {
	case m.wake <- struct{}{}:
	default:
	}
}

func (m *mailbox) hasWork() bool { return m.newest.Load() != nil }

// run does the work that has been posted so far.
func (m *mailbox) run() {
	if m.closed || !m.hasWork() {
		return
	}
	var all []func()
	for l := m.newest.Swap(nil); l != nil; l = l.older {
		all = append(all, l.work)
	}
	for _, f := range slices.Backward(all) {
		f()
	}
}
