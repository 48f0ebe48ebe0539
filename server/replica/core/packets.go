package core

import "time"

const (
	// stallsForAnother is how many links must end at one offset before the next gets small packets, if it comes from
	// another primary. stallsForSame is higher, so that a primary whose own machine is at fault is replaced first.
	stallsForAnother = 2
	stallsForSame    = 3
	// smallPacketsLast is how long a replica waits before it tries large packets again, and also how long they are then on
	// trial.
	smallPacketsLast = 10 * time.Minute
	// suspectDialMax bounds a dial while the path is suspected of dropping large packets, which a TLS handshake has too.
	suspectDialMax = 500 * time.Millisecond
)

// PacketSize decides when a strict replica asks for small packets. On a path that drops the large ones, one large write
// would otherwise stall every stream, and with it all of the primary's clients. It outlasts a change of the primary.
type PacketSize struct {
	// stalls counts the links that have ended at offset, from the first whose stream was found dead.
	stalls  int
	offset  int64
	primary string
	// smallUntil is when the last period of small packets ends, or 0.
	smallUntil time.Duration
}

// Lost records that a link to primary has ended with the replica at offset.
func (p *PacketSize) Lost(ev Lost, primary string, offset int64) {
	if offset != p.offset {
		p.stalls = 0
	}
	isDeadStream, wasRefused := ev.Followed && ev.Silent, !ev.Followed && !ev.Silent
	if isDeadStream || p.IsSuspect() && !wasRefused {
		p.stalls++
	}
	p.primary, p.offset = primary, offset
}

// IsSuspect reports whether the replica has got no further since a stream was found dead.
func (p *PacketSize) IsSuspect() bool { return p.stalls > 0 }

// HandshakeMax returns the limit for a dial with TLS, or 0 for the usual one. Outside strict mode no link's end is
// recorded, so a suspicion would stay for good, and keep a distant primary out of reach.
func (p *PacketSize) HandshakeMax(isStrict bool) time.Duration {
	if isStrict && p.IsSuspect() {
		return suspectDialMax
	}
	return 0
}

// Choose reports whether the next link to primary gets small packets.
func (p *PacketSize) Choose(primary string, now time.Duration) (small bool) {
	needed := stallsForSame
	switch {
	case p.smallUntil != 0 && now < p.smallUntil+smallPacketsLast:
		needed = 1
	case primary != p.primary:
		needed = stallsForAnother
	}
	if p.stalls >= needed {
		p.stalls, p.smallUntil = 0, now+smallPacketsLast
	}
	return p.IsSmall(now)
}

// IsSmall reports whether a link with small packets should keep them.
func (p *PacketSize) IsSmall(now time.Duration) bool { return now < p.smallUntil }
