package core

import (
	"fmt"
	"net/netip"
)

// Waiters says which clients wait out an outage of their front port. Any other may have another front port to go to,
// and so waits no longer than a new client would.
type Waiters uint8

// The values of --wait-out-outages.
const (
	LocalWaiters Waiters = iota // clients on the front port's machine, which share its network
	AllWaiters
	NoWaiters
)

// ParseWaiters reads the option's value. "" is the default.
func ParseWaiters(text string) (Waiters, error) {
	switch text {
	case "", "local":
		return LocalWaiters, nil
	case "all":
		return AllWaiters, nil
	case "none":
		return NoWaiters, nil
	}
	return 0, fmt.Errorf("%q is not local, all or none", text)
}

// Include reports whether the client that has connected from one address to another is among them. isHere is
// Shell.IsOnThisMachine, and is called only if that decides.
func (w Waiters) Include(from, to netip.Addr, isHere func(netip.Addr) bool) bool {
	if w != LocalWaiters {
		return w == AllWaiters
	}
	return from.IsLoopback() || from == to || isHere(from)
}

// waitsOutOutages may cost system calls the first time, so it is asked only once a wait has run out.
func (s *Session) waitsOutOutages() bool {
	if !s.knowsIfItWaits {
		s.knowsIfItWaits = true
		s.waits = s.pool.Waiters.Include(s.address.Addr(), s.entry.Local.Addr(), s.pool.shell.IsOnThisMachine)
	}
	return s.waits
}
