package front

import (
	"context"
	"net"
	"sync"
	"time"
)

// Order makes a front port stop accepting clients. Serve returns when the last one has left.
type Order int

// The orders. Drain may follow Retire, and repeating one changes nothing.
const (
	Retire Order = iota // Another process has the listeners. The clients stay for as long as they like.
	Drain               // Each connection ends between two requests, within Options.DrainOver.
)

const (
	// drainGrace is how long a connection may stay busy after a drain's time, before its input is ended. Its last
	// replies then have as long again.
	drainGrace = time.Second / 2
	// vacantEvery is the time between two looks at whether the last client has left.
	vacantEvery = 50 * time.Millisecond
)

// awaitPrimary reports false if ctx ends before the sentinels have named a primary.
func (f *port) awaitPrimary(ctx context.Context) bool {
	for f.follower.route.Load().primary == "" {
		select {
		case <-ctx.Done():
			return false
		case <-time.After(dialPause):
		}
	}
	return true
}

// live accepts clients until an order comes, and returns when that is carried out or ctx has ended.
func (f *port) live(ctx context.Context, listeners []net.Listener) {
	httpCtx, stopHTTP := context.WithCancel(ctx)
	defer stopHTTP()
	if w := f.options.HTTP; w != nil {
		f.addRoutes(w)
		f.running.Go(func() { w.Serve(httpCtx) }) // It ends with httpCtx.
	}
	var accepting sync.WaitGroup
	for _, l := range listeners {
		accepting.Go(func() { f.accept(ctx, l) }) // It ends with its listener.
	}
	order := f.awaitOrder(ctx)
	f.stopping.Store(order == Drain)
	closeAll(listeners)
	accepting.Wait() // From here on the number of clients only falls.
	if w := f.options.HTTP; w != nil && order == Retire {
		// Requests that have been accepted get their answers. Later ones belong to the other process.
		w.StopAccepting()
		time.AfterFunc(lingerMax, stopHTTP)
		defer func() { <-httpCtx.Done() }()
	}
	f.serveOut(ctx, order)
}

// awaitOrder returns the first order. The end of ctx counts as a drain that has no time.
func (f *port) awaitOrder(ctx context.Context) Order {
	select {
	case <-ctx.Done():
		return Drain
	case order := <-f.options.Orders:
		return order
	}
}

// serveOut returns when the last client has left, a drain has run out of time, or ctx has ended.
func (f *port) serveOut(ctx context.Context, order Order) {
	looks := time.NewTicker(vacantEvery)
	defer looks.Stop()
	var overdue <-chan time.Time
	for ctx.Err() == nil && f.stats.clients.Load() > 0 {
		if order == Drain && overdue == nil {
			f.beginDrain()
			overdue = time.After(f.options.DrainOver + 2*drainGrace)
		}
		select {
		case <-ctx.Done():
		case <-looks.C:
		case order = <-f.options.Orders:
		case <-overdue:
			f.options.Log.Warn().Int64("clients", f.stats.clients.Load()).
				Msg("The drain has run out of time, and closes the remaining connections")
			return
		}
	}
}

func (f *port) beginDrain() {
	over := f.options.DrainOver
	f.options.Log.Info().Int64("clients", f.stats.clients.Load()).Int64("over_ms", over.Milliseconds()).
		Msg("Draining the connections")
	d := &drain{began: time.Now(), over: over}
	for _, r := range f.relays {
		r.drain.Store(d)
		r.wake()
	}
	if f.dispatcher != nil {
		f.dispatcher.drain(over)
	}
}

func closeAll(listeners []net.Listener) {
	for _, l := range listeners {
		_ = l.Close() // Nothing is lost with a listener.
	}
}
