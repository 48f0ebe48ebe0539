package store

import "valkey/store/mem"

// A loan is memory of the arena that a request is received into, so that its long argument can become a string without
// being copied. It is a pinned value that no entry has: it does not count as used, and Unpin frees it. If a command
// stores the argument, the entry takes the memory over, and the pin keeps the request intact until it has been run.

const (
	// LoanMin is the shortest argument that is worth a loan.
	LoanMin = 512 << 10
	// loanTail is the least room behind the argument, for the rest of the request.
	loanTail = 1 << 10
)

// Borrow lends memory for a request whose argument of n bytes begins behind head bytes. The Pinned's Bytes are the
// borrower's to write to until the request is run; Unpin ends the loan. It returns nil if the argument is too short,
// the head too long or memory scarce.
func (s *Store) Borrow(head, n int) *Pinned {
	if n < LoanMin || head > mem.LeadBytes || n > s.arena.Reserved()/2-s.freedPins || !s.Ensure(n, SpareForWrites) {
		return nil
	}
	size := mem.Cap(n + loanTail)
	ref, all := s.arena.AllocLed(size)
	loan := &Pinned{ref: ref, text: all[mem.LeadBytes-head:]}
	if s.pins == nil {
		s.pins = make(map[mem.Ref]pin)
	}
	s.pins[ref] = pin{cap: size, holders: []*Pinned{loan}, freed: true, lent: true}
	s.pinnedBytes += size
	s.freedPins += size
	return loan
}

// Lent reports whether text is the argument of a loan, which no entry has taken yet.
func (s *Store) Lent(text []byte) bool {
	return len(text) >= LoanMin && s.pins[s.arena.RefOf(text)].lent
}

// adopt makes a value of such an argument.
func (s *Store) adopt(text []byte) outer {
	ref := s.arena.RefOf(text)
	p := s.pins[ref]
	p.freed, p.lent = false, false
	s.pins[ref] = p
	s.freedPins -= p.cap
	return outer{ref: ref, len: len(text), cap: p.cap}
}

// Lease is memory of the arena that holds something other than data, and does not count as used.
type Lease struct {
	s     *Store
	ref   mem.Ref
	bytes int
}

// Lease takes n bytes, and reports false if memory is scarce. Before it takes pages that are not resident it asks
// mayGrow. It changes no entry, so it may be called in the middle of a command.
func (s *Store) Lease(n int, mayGrow func(n int) bool) (Lease, bool) {
	if !s.arena.HasResident(n) && (!mayGrow(n) || !s.arena.Ensure(n, SpareForChanges)) {
		return Lease{}, false
	}
	s.leased += mem.Cap(n)
	return Lease{s, s.arena.Alloc(n), n}, true
}

// Leased returns the bytes of all leases.
func (s *Store) Leased() int { return s.leased }

// Bytes returns the memory, which any goroutine may use until End.
func (l Lease) Bytes() []byte { return l.s.arena.Bytes(l.ref, l.bytes) }

// End frees it.
func (l Lease) End() {
	l.s.leased -= mem.Cap(l.bytes)
	l.s.arena.Free(l.ref, l.bytes)
}
