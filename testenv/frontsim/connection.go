package frontsim

import (
	"bytes"
	"fmt"
	"math"
	"net/netip"
	"time"

	"valkey/frontport/core"
)

// connection is a client's connection to a front port, and what the checkers know of it.
type connection struct {
	w      *world
	client *client
	port   *frontPort
	socket *socket
	// pending lists the requests that await their replies.
	pending      []*request
	partial      []byte
	isSubscribed bool
	// waitsSince is since when the client has waited for a reply or a message, or 0.
	waitsSince time.Duration
	hasTimer   bool

	// via has accepted the connection, as the socket far. Both are nil until then.
	via *servicePort
	far *socket
	// delayedAt is when its own packets were last seen to be held up.
	delayedAt time.Duration
	// servedAt is when the client has last had a reply, and severedAt when its session last had to give way, or 0.
	servedAt, severedAt time.Duration
	// isHandedOver is set from a server's hand-over of the session until the next has accepted it.
	isHandedOver bool
	// wasDismissed is set once a server has refused or ended the session for a reason of its own.
	wasDismissed bool
	// shard is the one that has last accepted the session, or nil. isDisplaced is set once another has refused it,
	// because it cannot know which requests have run.
	shard       *shard
	isDisplaced bool
	// wasEnded is set once the front port has ended its output, and words is its reason, if it has given one.
	wasEnded bool
	words    error
}

func newConnection(client *client, port *frontPort) *connection {
	w := client.w
	c := &connection{w: w, client: client, port: port}
	c.socket = client.machine.connect(port.machine, portNumber(client.distance), fullSegmentBytes, c.connected)
	c.socket.wake = c.read
	w.connections[c.socket.address] = c
	w.After(connectMax, func() {
		if c.socket.peer == nil {
			c.leave()
		}
	})
	return c
}

func (c *connection) String() string {
	return fmt.Sprintf("%s %d on %v", c.client.kind, c.client.number, c.client.machine)
}

// destination is the address that the client has connected to.
func (c *connection) destination() netip.AddrPort {
	host := c.port.machine.ip
	if c.client.machine == c.port.machine && c.client.usesLoopback {
		host = netip.IPv6Loopback()
	}
	return netip.AddrPortFrom(host, portNumber(c.client.distance))
}

func (c *connection) accepted(r *servicePort, far *socket) {
	c.via, c.far = r, far
	r.standing.clients = append(r.standing.clients, c)
}

func (c *connection) connected(err error) {
	if err != nil {
		c.leave()
		return
	}
	c.speak()
	if c.client.kind == sender {
		c.w.expectService(c.pending[0])
		c.leave()
	}
}

// speak sends the client's next requests.
func (c *connection) speak() {
	if c.socket.isClosed {
		return
	}
	switch c.client.kind {
	case worker:
		c.send(verbPop)
	case subscriber:
		c.send(verbSubscribe)
	case writer:
		for range 1 + c.w.Rand.IntN(3) {
			c.send(verbWrite)
		}
	default:
		c.send(verbWrite)
	}
	c.wait()
}

func (c *connection) send(v verb) {
	w := c.w
	r := &request{number: len(w.requests), connection: c, sentAt: w.Now}
	w.requests, c.pending = append(w.requests, r), append(c.pending, r)
	c.socket.write(r.line(v, w.Rand.IntN(c.client.paddingMax+1)))
}

// wait restarts the client's timeout.
func (c *connection) wait() {
	c.waitsSince = c.w.Now
	if c.client.timeout != 0 && !c.hasTimer {
		c.hasTimer = true
		c.w.After(c.client.timeout, c.expire)
	}
}

func (c *connection) expire() {
	switch left := c.waitsSince + c.client.timeout - c.w.Now; {
	case c.waitsSince == 0 || c.socket.isClosed:
		c.hasTimer = false
	case left > 0:
		c.w.After(left, c.expire)
	default:
		c.w.count(timedOut)
		c.w.noteDeparture(c)
		c.w.judgeDelay(c)
		c.socket.discardsOnClose = c.client.leavesWithReset
		c.leave()
	}
}

func (c *connection) read() {
	for !c.socket.isClosed && c.socket.isReadable() {
		b, err := c.socket.read(math.MaxInt)
		if err != nil {
			c.leave()
		}
		c.partial = append(c.partial, b...)
		for end := bytes.IndexByte(c.partial, '\n'); end >= 0; end = bytes.IndexByte(c.partial, '\n') {
			c.take(shift(&c.partial, end+1))
		}
	}
}

func (c *connection) take(line []byte) {
	switch {
	case c.socket.isClosed:
	case line[0] == '-':
		c.leave()
	case c.isSubscribed && bytes.Equal(line, c.w.message):
		c.wait()
	case c.w.judgeReply(c, line):
		c.takeReply()
	default:
		c.leave()
	}
}

func (c *connection) takeReply() {
	w := c.w
	w.judgeDelay(c)
	c.pending = c.pending[1:]
	c.servedAt, c.client.failures = w.Now, 0
	c.isSubscribed = c.client.kind == subscriber
	if len(c.pending) > 0 || c.isSubscribed {
		c.wait()
		return
	}
	c.waitsSince = 0
	w.After(w.Between(0, c.client.pauseMax), c.speak)
}

func (c *connection) leave() {
	if !c.socket.isClosed {
		c.socket.close()
		c.client.moveOn()
	}
}

// waitsOutOutages reports whether the contract lets the client wait for as long as an outage lasts.
func (c *connection) waitsOutOutages() bool {
	return c.port.waiters == core.AllWaiters || c.port.waiters == core.LocalWaiters && c.client.machine == c.port.machine
}
