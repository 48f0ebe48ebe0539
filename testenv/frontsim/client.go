package frontsim

import (
	"time"

	"valkey/internal/backoff"
)

// client is an application with one connection at a time. When that ends, it goes on to its next front port.
type client struct {
	w       *world
	number  int
	kind    kind
	machine *machine
	ports   []*frontPort
	turn    int
	// distance says which port of a cluster it uses. It stays there, even if its shard is removed.
	distance int
	// timeout is how long it waits for a reply or a message, or 0 for ever.
	timeout time.Duration
	// pauseMax is the longest time between a reply and the next request.
	pauseMax time.Duration
	// paddingMax is the size of its largest values.
	paddingMax int
	// leavesWithReset makes it reset a connection that it gives up.
	leavesWithReset bool
	// usesLoopback says how it connects to a front port on its own machine.
	usesLoopback bool
	// failures counts the connections in a row that have brought no reply.
	failures int
	current  *connection
}

// kind is what a client does.
type kind string

const (
	counter    kind = "counter"    // one short write at a time
	writer     kind = "writer"     // pipelines of writes, some of them large
	worker     kind = "worker"     // blocks for jobs
	subscriber kind = "subscriber" // only listens
	idler      kind = "idler"      // a pooled connection that is rarely used
	sender     kind = "sender"     // connects, sends a write, and closes at once
)

var kinds = []kind{counter, counter, writer, writer, worker, worker, subscriber, subscriber, idler, sender}

const (
	connectMax = 2 * time.Second
	// The pause before a client connects again doubles with each failure.
	reconnectPauseMin = 100 * time.Millisecond
	reconnectPauseMax = 10 * time.Second
)

// newClient draws a client. One that has a front port on its machine mostly uses only that.
func (w *world) newClient(k kind, m *machine, ports []*frontPort, distance int) {
	c := &client{
		w: w, number: len(w.clients), kind: k, machine: m, ports: ports, pauseMax: w.Between(time.Second/5, 2*time.Second),
		leavesWithReset: w.Chance(4), usesLoopback: !w.Chance(4), distance: distance,
	}
	if !w.Chance(3) {
		c.timeout = w.Between(time.Second/4, pick(w, []time.Duration{time.Second, 3 * time.Second, 6 * time.Second}))
	}
	switch k {
	case writer:
		c.paddingMax = pick(w, []int{100, 3000, 6000})
	case worker, subscriber:
		c.timeout = 0
		if w.Chance(4) {
			c.timeout = 2*w.shape.feedEvery + w.Between(time.Second, 6*time.Second)
		}
	case idler:
		c.pauseMax = w.Between(30*time.Second, 10*time.Minute)
	case sender:
		c.pauseMax *= 3
	}
	w.clients = append(w.clients, c)
	w.After(w.Between(0, 2*time.Second), c.connect)
}

func (c *client) connect() {
	if !c.machine.isUp {
		c.w.After(c.w.Between(time.Second, 3*time.Second), c.connect)
		return
	}
	c.current = newConnection(c, c.ports[c.turn%len(c.ports)])
}

// moveOn is called when the client's connection has ended.
func (c *client) moveOn() {
	pause := backoff.After(c.failures, reconnectPauseMin, reconnectPauseMax)
	if c.kind == sender {
		pause = c.pauseMax
	}
	c.turn++
	c.failures++
	c.w.After(c.w.Between(0, pause), c.connect)
}
