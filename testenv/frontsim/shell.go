package frontsim

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"time"

	"valkey/frontport/core"
	"valkey/protocol/keep"
)

// This file makes a servicePort a core.Shell.

// dialMax is the timeout of an attempt to connect to a server.
const dialMax = time.Second

// dialLink dials the primary for a link. done is called in a turn of the event loop.
func (r *servicePort) dialLink(how core.Dial, done func(s *socket, answer string, err error)) *dial {
	segmentBytes := fullSegmentBytes
	if how.SmallPackets {
		segmentBytes = smallSegmentBytes
	}
	greeting := fmt.Sprintf(linkGreeting, how.Number|keep.AsksForMigration)
	d := r.dial(r.route, segmentBytes, greeting, dialMax, r.pool.Timeouts.Wait)
	r.dials = append(r.dials, d)
	d.done = func(answer string, err error) {
		r.dials = slices.DeleteFunc(r.dials, func(other *dial) bool { return other == d })
		r.post(func() { done(d.socket, answer, err) })
		if err != nil && !errors.Is(err, errCancelled) && !errors.Is(err, errRouteEnded) {
			r.doubt()
		}
	}
	return d
}

func (r *servicePort) DialLink(k *core.Link, how core.Dial) (cancel func()) {
	d := r.dialLink(how, func(s *socket, answer string, err error) {
		if err != nil {
			k.Fail(err)
			return
		}
		var level keep.LinkLevel
		r.serverLoops, level, _ = keep.ParseLinkAnswer(answer)
		link := &wire{process: r, socket: s, owner: k}
		s.wake = link.wake
		k.Connected(link, level, r.w.Rand.Uint64()|1)
	})
	return func() { d.fail(errCancelled) }
}

func (r *servicePort) NextLinkNumber() uint32 {
	r.turns++
	return uint32(r.turns % r.serverLoops)
}

func (r *servicePort) Refusal(client netip.AddrPort, why error) []byte {
	r.Abandoned(client, why)
	return fmt.Appendf(nil, "-%v\r\n", why)
}

// Abandoned keeps the product's words for the story. No checker decides by them.
func (r *servicePort) Abandoned(client netip.AddrPort, why error) {
	r.w.connections[client].words = why
}

func (r *servicePort) Adapts() bool   { return false }
func (r *servicePort) Random() uint64 { return 0 }

func (r *servicePort) DialOwn(*core.OwnLink, core.Entry) {
	panic("BUG: every simulated server takes links")
}

func (r *servicePort) DoubtSupport()                     { panic("BUG: every simulated server keeps sessions") }
func (r *servicePort) LosesLargePackets()                {}
func (r *servicePort) IsOnThisMachine(a netip.Addr) bool { return a == r.port.machine.ip }
func (r *servicePort) TakesLinks() bool                  { return true }
func (r *servicePort) Count(m core.Metric, delta int64)  { r.metrics[m] += delta }
