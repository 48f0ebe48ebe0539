package sessions

import (
	"math"

	"valkey/frontend/session"
)

// redeliver sends cl the published and local messages from offset onward that match its subscriptions, in the order in
// which their primaries delivered them.
func (c *Protector) redeliver(cl *session.Client, offset int64) {
	send := func(m message) { c.Engine.Front.Redeliver(cl, m.kind, m.channel, m.payload) }
	next := c.backlog.search(offset)
	sendPublished := func(end int) {
		for ; next < end; next++ {
			send(c.backlog.at(next))
		}
	}
	if cl.Subs.Sources()&c.local.coverage.sources != 0 {
		c.relay.placeLoose()
		for _, g := range c.local.generations() {
			g.candidates(&cl.Subs, offset, func(m message) {
				sendPublished(c.backlog.search(m.offset) - int(m.ahead))
				send(m)
			})
		}
	}
	sendPublished(c.backlog.search(math.MaxInt64))
}
