package netloop

import (
	"math"
	"net/netip"
)

// The client streams of a multiplexed link would all share the link's address, and CLIENT KILL of that address would
// end them all. So each gets a made-up port that no other stream from its host has. Ports below Linux's ephemeral range
// are used first, to avoid clashes with real connections.
const (
	streamPortMin    = 1024
	ephemeralPortMin = 32768
)

// noPortText turns a stream away if its host has used up all ports.
const noPortText = "-ERR max number of clients reached\r\n"

// streamPorts tracks the made-up ports of all streams, by host.
type streamPorts struct {
	used map[netip.Addr]map[uint16]struct{}
	// last is the port assigned last. Ports rotate, so that an address is reused as late as possible.
	last int
}

// takePort returns a port for a new stream from a host.
func (s *Server) takePort(host netip.Addr) (port uint16, found bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.mu.ports.take(host)
}

// givePort frees the port of a stream that has ended.
func (s *Server) givePort(host netip.Addr, port uint16) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.mu.ports.give(host, port)
}

// spareLinksMin and spareLinksMax bound a result of SpareLinks that is not 0. The former leaves room for links that
// have just been replaced, and fits among the reserved file descriptors.
const spareLinksMin, spareLinksMax = 8, 256

// SpareLinks returns how many sockets beyond the limit on connections c's host may open to replace its links. It is 0
// for a host without streams. Any goroutine may call it.
func (c *Conn) SpareLinks() int {
	peer, err := netip.ParseAddrPort(c.remote)
	if err != nil {
		return 0
	}
	s := c.loop.server
	s.mu.Lock()
	defer s.mu.Unlock()
	streams := len(s.mu.ports.used[peer.Addr()])
	if streams == 0 {
		return 0
	}
	return min(spareLinksMin+streams, spareLinksMax)
}

func (p *streamPorts) take(host netip.Addr) (port uint16, found bool) {
	if p.used == nil {
		p.used = map[netip.Addr]map[uint16]struct{}{}
	}
	if p.used[host] == nil {
		p.used[host] = map[uint16]struct{}{}
	}
	used, end := p.used[host], ephemeralPortMin
	if len(used) >= end-streamPortMin {
		end = math.MaxUint16 + 1
	}
	for len(used) < end-streamPortMin {
		p.last++
		if p.last < streamPortMin || p.last >= end {
			p.last = streamPortMin
		}
		if _, taken := used[uint16(p.last)]; !taken {
			used[uint16(p.last)] = struct{}{}
			return uint16(p.last), true
		}
	}
	return 0, false
}

func (p *streamPorts) give(host netip.Addr, port uint16) {
	delete(p.used[host], port)
	if len(p.used[host]) == 0 {
		delete(p.used, host)
	}
}
