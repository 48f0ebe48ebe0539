package netloop

// CutOffLinks is the number of links whose streams were cut off (see Conn.IsCutOff) at their loops' last sweeps. Any
// goroutine may call it.
func (l *Loop) CutOffLinks() int { return int(l.server.cutOffLinks.Load()) }

// countCutOffLinks updates this loop's part of CutOffLinks.
func (l *Loop) countCutOffLinks() {
	n := 0
	for _, k := range l.links {
		if k.isCutOff.Load() && len(k.streams) > 0 {
			n++
		}
	}
	if n != l.cutOffLinks {
		l.server.cutOffLinks.Add(int64(n - l.cutOffLinks))
		l.cutOffLinks = n
	}
}

// Forsake is CloseNow for a stream, which its front port then takes for lost, as if its link had failed. It may
// recover the session, whereas it closes the client of a stream that was killed. A link that is left without streams
// is closed too, or it would count as a client.
func (c *Conn) Forsake() {
	if c.flow.Killed() || c.flow.Closed() {
		return
	}
	k, l := c.stream.link.Load(), c.loop
	k.outbox.Refuse(c.stream.account.ID()) // The front port ignores the stream's later frames.
	c.CloseNow()
	l.done = append(l.done, func() {
		if len(k.streams) == 0 && !k.conn.flow.Closed() {
			k.conn.CloseNow()
		}
	})
}
