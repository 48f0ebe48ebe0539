package netloop

// Offline stands in for a loop in benchmarks that drive a Handler without sockets. Production code does not use it.
type Offline struct {
	loop    Loop
	handler Handler
}

// NewOffline returns an Offline whose Loop has the given index.
func NewOffline(h Handler, index int) *Offline { return &Offline{loop: Loop{Index: index}, handler: h} }

// Open gives the handler a new connection that looks like one from a Unix socket. It returns nil if the handler rejects
// it.
func (o *Offline) Open() *Conn {
	c := &Conn{loop: &o.loop, fd: -1, bufferPos: -1, unix: true}
	if o.handler.Open(c) != nil {
		return nil
	}
	return c
}

// Run makes the handler execute commands as one batch (a [Round]). It discards the replies, and returns their length.
func (o *Offline) Run(commands []Command) (replyBytes int) {
	l := &o.loop
	l.notified = l.inbox.takeNotified(l.notified[:0])
	l.round = Round{Loop: l, Commands: commands, Notified: l.notified}
	o.handler.Run(&l.round)
	for _, c := range l.flushes {
		replyBytes += c.out.bytes
		c.lists.remove(inFlush)
		c.out.drop(l.recycle)
		c.publishUnsent()
	}
	l.flushes = l.flushes[:0]
	l.endShared()
	return replyBytes
}
