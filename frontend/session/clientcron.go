package session

import (
	"cmp"

	"valkey/frontend/resp"
)

// ClientsCron runs hz times a second, and visits enough clients each time to see each about once a second. It closes
// idle clients (timeout), accounts memory, and resizes reply buffers.
func (f *Front) ClientsCron(hz int64) {
	n := f.Clients.Len()
	share := max(min(n, clientsPerTickMin), n/int(hz))
	if f.next != nil && f.Clients.ByID(f.next.ID) != f.next { // A visit removes no client, so one check is enough.
		f.next = nil
	}
	for ; share > 0 && n > 0; share-- {
		c := cmp.Or(f.next, f.Clients.First())
		f.next = f.Clients.After(c)
		if !f.stillRests(c) {
			f.clientCron(c)
		}
	}
	f.guardAtRest()
}

const clientsPerTickMin = 5

func (f *Front) clientCron(c *Client) {
	now := f.Now()
	f.noteReturn(c)
	// A just-unblocked client is not idle, though its reply may be unsent. Nor is one whose reply may be stuck on a link,
	// so that one never times out. An absent one still shows its true idle time until it returns.
	if c.transfers() || c.Pending() > 0 || c.IsCutOff() && !f.mayBeAbsent(c) {
		c.ActiveMs = now
	}
	if t := f.Config.Timeout; t > 0 && c.Block == nil && c.Class() == ClassNormal && !c.IsMonitor && !c.CloseASAP &&
		now.MsSince(c.ActiveMs) > t*1000 && c.absent == nil && !c.IsCutOff() {
		f.Host.Log(LogVerbose, "A client has been idle for longer than timeout, and is disconnected")
		c.Kill()
		return
	}
	if b := c.Block; b != nil && b.DroppableAt != 0 && now >= b.DroppableAt {
		b.Droppable, b.DroppableAt = true, 0
		c.Wake()
	}
	if c.CrashProtected() {
		c.Kept.Protection.Tend()
	}
	c.noteProgress()
	f.CheckOutput(c)
	f.resizeReply(c)
	f.AccountMemory(c)
	c.rests = c.Memory == clientBaseBytes+replyBufferMin && c.ReplyPeak < replyBufferMin && c.OutputBytes() == 0 &&
		c.Link != nil && c.Block == nil && c.Kept == nil && c.Replica == nil
}

// stillRests does a visit's work for a client that has held nothing since the last one, and reports whether c is such a
// client. It touches few cache lines, whose misses are what thousands of idle clients cost.
func (f *Front) stillRests(c *Client) bool {
	if t := f.Config.Timeout; !c.rests || t > 0 && f.Now().MsSince(c.ActiveMs) > t*1000 {
		return false
	}
	if _, query := c.Link.QueryBuffer(); query > 0 {
		return false
	}
	f.resizeReply(c) // This only ages the peak, as the buffer has its least size.
	return true
}

// meter is a Link that counts the bytes that it has received and sent.
type meter interface{ Traffic() uint64 }

// transfers reports whether a slow request or reply has made progress since the cron's last visit. That keeps a long
// transfer from counting as idle time, since commands and replies update ActiveMs only once.
func (c *Client) transfers() bool {
	m, ok := c.Link.(meter)
	if !ok {
		return false
	}
	was := c.traffic
	c.traffic = 0
	if query, _ := c.Link.QueryBuffer(); query > 0 || c.Link.Unsent() != (resp.Unsent{}) {
		c.traffic = m.Traffic()
	}
	return c.traffic != was
}
