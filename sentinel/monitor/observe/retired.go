package observe

import (
	"slices"
	"strconv"
	"strings"

	"valkey/sentinel/ledger"
)

// The old server of a move that has ended is retired. Its file still tells it to follow the fleet, so it returns with
// every boot of its machine. A strict fleet then keeps it out, like an old server. Outside strict mode it is an
// ordinary replica, since that is the way back by hand.

// retiredKey is the entry of rename-command that holds the retired server's address. No such command exists. Earlier
// releases and stock sentinels accept and keep that line, whereas a directive of its own would stop their start.
const retiredKey = "MOVED-FROM"

// Retired returns the address of the retired server. ok is false if no server is retired.
func (f *Fleet) Retired() (a ledger.Addr, ok bool) {
	host, digits, hasPort := strings.CutLast(f.Config.Renamed[retiredKey], ":")
	if !hasPort {
		return a, false
	}
	port, err := strconv.Atoi(digits)
	return ledger.Addr{Host: strings.Trim(host, "[]"), Port: port}, err == nil
}

// Retire remembers a as the retired server's address.
func (f *Fleet) Retire(a ledger.Addr) { f.Config.Renamed[retiredKey] = a.String() }

// ForgetRetired makes the retired server's address an ordinary one.
func (f *Fleet) ForgetRetired() { delete(f.Config.Renamed, retiredKey) }

// HasRetiredAddress reports whether s is where the retired server was.
func (s *Server) HasRetiredAddress() bool {
	a, ok := s.Fleet.Retired()
	return ok && s.Fleet.Same(a, s.Addr)
}

// IsRetired reports whether s is kept out as the retired server.
func (s *Server) IsRetired() bool {
	f := s.Fleet
	isStrict := func(o *Server) bool { return o.MinSync > 0 }
	return s.HasRetiredAddress() && s != f.Current() && !isStrict(s) &&
		(isStrict(f.Primary) || slices.ContainsFunc(f.Replicas, isStrict))
}
