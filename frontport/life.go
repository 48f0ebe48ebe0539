package frontport

import (
	"context"
	"net"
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

// awaitPrimaries is awaitPrimary for all ports, since the process that this one replaces may serve a shard that the
// sentinels have forgotten. The other ports have been started by the time that the first has its primary.
func (s *service) awaitPrimaries() bool {
	for i := 0; i < len(s.ports()); i++ {
		if !s.ports()[i].awaitPrimary(s.ctx) {
			return false
		}
	}
	return true
}

// awaitPrimary waits until the sentinels have named a primary, or have shown that the port gets none. It returns false
// if ctx ends first. It asks the prober, which learns of a route last, and by which /ready answers.
func (f *port) awaitPrimary(ctx context.Context) bool {
	for !f.prober.hasPrimary() && !f.follower.route.Load().hangsUp {
		select {
		case <-ctx.Done():
			return false
		case <-time.After(core.DialPause):
		}
	}
	return true
}

// live accepts clients until an Order arrives, and returns when the order has been carried out or the front port stops.
func (s *service) live(listeners []net.Listener) {
	httpCtx, stopHTTP := context.WithCancel(s.ctx)
	defer stopHTTP()
	if w := s.options.HTTP; w != nil {
		s.addRoutes(w)
		s.running.Go(func() { w.Serve(httpCtx) }) // The goroutine ends with httpCtx.
	}
	if s.cluster != nil {
		s.cluster.beginAccepting(listeners)
	} else {
		s.ports()[0].beginAccepting(listeners)
	}
	order := s.awaitOrder()
	if s.cluster != nil {
		s.cluster.release()
	}
	for _, f := range s.ports() {
		f.stopping.Store(order == Drain)
		f.isFormer.Store(order == Retire)
	}
	for _, f := range s.ports() {
		f.stopAccepting()
	}
	if w := s.options.HTTP; w != nil && order == Retire {
		// HTTP requests that were already accepted are still answered. Later ones go to the new process.
		w.StopAccepting()
		time.AfterFunc(core.LingerMax, stopHTTP)
		defer func() { <-httpCtx.Done() }()
	}
	s.serveOut(order)
}

// awaitOrder waits for the first Order. If the front port stops first it returns Drain, and the clients get no time to
// finish.
func (s *service) awaitOrder() Order {
	select {
	case <-s.ctx.Done():
		return Drain
	case order := <-s.options.Orders:
		return order
	}
}

// serveOut returns when the last client has left, a drain has run out of time, or the front port stops.
func (s *service) serveOut(order Order) {
	looks := time.NewTicker(vacantEvery)
	defer looks.Stop()
	var overdue <-chan time.Time
	for s.ctx.Err() == nil && s.clients() > 0 {
		if order == Drain && overdue == nil {
			s.beginDrain()
			overdue = time.After(s.options.DrainOver + 2*drainGrace)
		}
		select {
		case <-s.ctx.Done():
		case <-looks.C:
		case order = <-s.options.Orders:
		case <-overdue:
			s.options.Log.Warn().Int64("clients", s.clients()).
				Msg("The drain has run out of time, and closes the remaining connections")
			return
		}
	}
}

func (s *service) beginDrain() {
	over := s.options.DrainOver
	s.options.Log.Info().Int64("clients", s.clients()).Int64("over_ms", over.Milliseconds()).
		Msg("Draining the connections")
	d := &drain{began: time.Now(), over: over}
	for _, f := range s.ports() {
		for _, r := range f.relays {
			r.drain.Store(d)
			r.wake()
		}
		if f.dispatcher != nil {
			f.dispatcher.drain(over)
		}
	}
}

func closeAll(listeners []net.Listener) {
	for _, l := range listeners {
		_ = l.Close() // Nothing is lost with a listener.
	}
}
