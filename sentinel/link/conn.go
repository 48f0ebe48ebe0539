package link

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strconv"
	"sync"

	"valkey/frontend/resp"
	"valkey/protocol/outlook"
)

var (
	errUnread = errors.New("the peer does not read, or does not answer")
	errExtra  = errors.New("an unsolicited reply")
)

// conn is one connection. Its goroutine opens and reads it; a second one writes while there is something to write.
type conn struct {
	links  *Links
	target Target
	dialer Dialer
	// ctx ends with the connection.
	ctx    context.Context
	cancel context.CancelFunc

	mu struct {
		sync.Mutex
		// net is nil until the connection is open.
		net net.Conn
		// unsent holds the encoded commands that the writer goroutine has not taken yet.
		unsent []byte
		// writing is set while the writer goroutine runs.
		writing bool
		// pending lists the sends that await a reply, oldest first.
		pending []pending
		// why is the first error that ended the connection.
		why error
	}
}

// pending is a send (one command, or a transaction) that awaits its reply.
type pending struct {
	seq uint64
	// left is the number of replies still expected. Only the last one is reported.
	left int
	// mute discards the replies, as for the setup commands.
	mute bool

	// refused collects the errors that a transaction's commands got before EXEC.
	refused []string
}

func newConn(l *Links, t Target) *conn {
	c := &conn{links: l, target: t, dialer: l.dialer}
	c.ctx, c.cancel = context.WithCancel(l.ctx)
	return c
}

// close ends the connection at the owner's request. The owner gets no further event from it.
func (c *conn) close() {
	c.cancel()
	c.fail(nil)
}

// fail closes the socket, and records why as the reason for the Down event.
func (c *conn) fail(why error) {
	c.mu.Lock()
	if c.mu.why == nil {
		c.mu.why = why
	}
	open := c.mu.net
	c.mu.Unlock()
	if open != nil {
		_ = open.Close() // Closing interrupts any blocked read or write.
	}
}

// run opens the connection and reads it to its end.
func (c *conn) run() {
	defer c.cancel()
	open, err := c.connect()
	if err == nil {
		err = c.read(open)
		c.fail(err)
		c.mu.Lock()
		err = c.mu.why
		c.mu.Unlock()
	}
	c.emit(Event{Kind: Down, Text: err.Error()})
}

func (c *conn) connect() (net.Conn, error) {
	ctx, cancel := context.WithTimeout(c.ctx, dialTimeout)
	defer cancel()
	open, err := c.dialer.Dial(ctx, c.target.Host, c.target.Port, c.target.Insist)
	if err != nil {
		return nil, err
	}
	if c.target.LogIn != nil {
		plain := open
		stop := context.AfterFunc(ctx, func() { _ = plain.Close() }) // Closing interrupts a blocked login.
		open, err = c.target.LogIn(plain)
		if !stop() || err != nil {
			_ = plain.Close()
			return nil, errors.Join(ctx.Err(), err)
		}
	}
	c.mu.Lock()
	c.mu.net = open
	c.mu.Unlock()
	if c.ctx.Err() != nil { // close ran before c.mu.net was set, so it could not close the socket.
		_ = open.Close()
		return nil, c.ctx.Err()
	}
	c.send(pending{left: len(c.target.Setup), mute: true}, c.target.Setup)
	local, _, _ := net.SplitHostPort(open.LocalAddr().String())
	c.emit(Event{Kind: Up, Text: local})
	return open, nil
}

// emit sends an event to the owner, blocking while the channel is full. It gives up when the connection is closed.
func (c *conn) emit(e Event) {
	e.Link = c.target.Link
	e.Role = c.target.Role
	e.from = c
	select {
	case c.links.events <- e:
	case <-c.ctx.Done():
	}
}

// send queues commands for writing. It returns false if the connection is not open, or has hit a limit and is being
// closed.
func (c *conn) send(p pending, commands [][]string) bool {
	if len(commands) == 0 {
		return true
	}
	c.mu.Lock()
	open := c.mu.net != nil && c.mu.why == nil
	full := open && (len(c.mu.unsent) > unsentBytesMax || len(c.mu.pending) >= pendingMax)
	start := open && !full && !c.mu.writing
	if open && !full {
		for _, words := range commands {
			c.mu.unsent = resp.AppendCommand(c.mu.unsent, words...)
		}
		c.mu.pending = append(c.mu.pending, p)
		c.mu.writing = true
	}
	c.mu.Unlock()
	switch {
	case full:
		c.fail(errUnread)
	case start:
		c.links.running.Go(c.write) // The goroutine ends when all is written, or the connection ends.
	}
	return open && !full
}

// write is the writer goroutine. It runs until unsent is empty.
func (c *conn) write() {
	for {
		c.mu.Lock()
		out, open := c.mu.unsent, c.mu.net
		c.mu.unsent = nil
		c.mu.writing = len(out) > 0
		c.mu.Unlock()
		if len(out) == 0 {
			return
		}
		if _, err := open.Write(out); err != nil {
			c.fail(err)
			return
		}
	}
}

// read turns incoming replies and messages into events until the connection ends.
func (c *conn) read(open net.Conn) error {
	in := resp.NewReaderSize(open, readerBytes)
	in.Bound(elemsMax, map[Role]int{Commands: replyBytesMax, PubSub: messageBytesMax}[c.target.Role])
	setup := len(c.target.Setup) // setup counts the setup replies that a Pub/Sub connection still expects.
	for {
		v, err := in.Read()
		switch {
		case err != nil:
			return err
		case c.target.Role == PubSub && setup > 0:
			setup--
			if v.IsError() && (setup == 0 || outlook.TurnsAway(v.Str)) {
				return fmt.Errorf("the subscription is refused: %.*s", reasonBytesMax, v.Str)
			}
		case c.target.Role == PubSub:
			if len(v.Elems) == 3 && v.Elems[0].Str == "message" {
				c.emit(Event{Kind: Message, Text: v.Elems[2].Str})
			}
		default:
			if err := c.answered(v); err != nil {
				return err
			}
		}
	}
}

// answered matches a reply to the oldest pending send, and emits a Reply event if that completes the send.
func (c *conn) answered(v resp.Value) error {
	c.mu.Lock()
	if len(c.mu.pending) == 0 {
		c.mu.Unlock()
		return errExtra
	}
	p := &c.mu.pending[0]
	p.left--
	if p.left > 0 && v.IsError() && !p.mute {
		p.refused = append(p.refused, textOf(v))
	}
	done, answered := p.left == 0, *p
	if done {
		c.mu.pending = c.mu.pending[1:]
	}
	c.mu.Unlock()
	if done && !answered.mute {
		e := Event{Kind: Reply, Seq: answered.seq, Text: textOf(v), Items: itemsOf(v)}
		if v.IsError() {
			e.Items = answered.refused
		}
		c.emit(e)
	}
	return nil
}

// itemsOf returns the elements of a reply as text.
func itemsOf(v resp.Value) (items []string) {
	for _, item := range v.Elems {
		items = append(items, textOf(item))
	}
	return items
}

// textOf returns a reply as text, with a leading "-" for an error.
func textOf(v resp.Value) string {
	switch {
	case v.IsError():
		return "-" + v.Str
	case v.Kind == resp.KindInt:
		return strconv.FormatInt(v.Int, 10)
	}
	return v.Str
}
