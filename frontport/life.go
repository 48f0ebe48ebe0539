package frontport

import (
	"context"
	"net"
	"sync"
	"time"

	"valkey/frontport/core"
)

// Order makes a front port stop accepting clients. Serve returns when the last one has left.
type Order int

// The orders. Drain may follow Retire, and repeating one changes nothing.
const (
	// Retire means that another process has taken over the listeners. Clients stay for as long as they like.
	Retire Order = iota
	// Drain ends each connection between two requests, within Options.DrainOver.
	Drain
)

const (
	// drainGrace is how long a connection may stay busy after Options.DrainOver before its input is cut off. Its last
	// replies then get another drainGrace.
	drainGrace = time.Second / 2
	// vacantEvery is the interval between checks whether the last client has left.
	vacantEvery = 50 * time.Millisecond
)

// awaitPrimary waits until the sentinels have named a primary. It returns false if ctx ends first.
func (f *port) awaitPrimary(ctx context.Context) bool {
	for f.follower.route.Load().primary == "" {
		select {
		case <-ctx.Done():
			return false
		case <-time.After(core.DialPause):
		}
	}
	return true
}

// live accepts clients until an Order arrives, and returns when the order has been carried out or ctx has ended.
func (f *port) live(ctx context.Context, listeners []net.Listener) {
	httpCtx, stopHTTP := context.WithCancel(ctx)
	defer stopHTTP()
	if w := f.options.HTTP; w != nil {
		f.addRoutes(w)
		f.running.Go(func() { w.Serve(httpCtx) }) // The goroutine ends with httpCtx.
	}
	var accepting sync.WaitGroup
	for _, l := range listeners {
		if f.dispatcher == nil || !f.dispatcher.openAcceptor(l) {
			accepting.Go(func() { f.accept(ctx, l) }) // The goroutine ends when its listener is closed.
		}
	}
	order := f.awaitOrder(ctx)
	f.stopping.Store(order == Drain)
	f.isFormer.Store(order == Retire)
	closeAll(listeners)
	if f.dispatcher != nil {
		f.dispatcher.closeAcceptors()
	}
	accepting.Wait() // From here on the number of clients only falls.
	if w := f.options.HTTP; w != nil && order == Retire {
		// HTTP requests that were already accepted are still answered. Later ones go to the new process.
		w.StopAccepting()
		time.AfterFunc(core.LingerMax, stopHTTP)
		defer func() { <-httpCtx.Done() }()
	}
	f.serveOut(ctx, order)
}

// awaitOrder waits for the first Order. If ctx ends first it returns Drain, and the clients get no time to finish.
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
