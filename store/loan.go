package store

import "valkey/store/mem"

// A loan is arena memory into which a request is received, so that its long argument can become a string value without
// being copied. It is implemented as a pinned value that belongs to no entry: it does not count as used, and Unpin
// frees it. If a command stores the argument, the entry takes over the memory, and the pin keeps the request intact
// until it has run.

const (
	// LoanMin is the length in bytes of the shortest argument for which Borrow lends memory.
	LoanMin = 512 << 10
	// loanTail is the minimum space after the long argument in a buffer from Borrow, for the rest of the request.
	loanTail = 1 << 10
)

// Borrow lends a buffer for a request in which an argument of n bytes follows head bytes. The caller may write to the
// Pinned's Bytes until the request runs; Repay ends the loan. Borrow returns nil if the argument is too short, the head
// too long or memory scarce.
func (s *Store) Borrow(head, n int) *Pinned {
	if n < LoanMin || head > mem.LeadBytes || n > s.arena.Reserved()/2-s.freedPins || !s.Ensure(n, SpareForWrites) {
		return nil
	}
	size := mem.Cap(n + loanTail)
	s.lentBytes.Add(int64(size))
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

// Repay is Unpin for a loan. isFilled says that the borrower has written all that it asked for.
func (s *Store) Repay(loan *Pinned, isFilled bool) { s.unpin(loan, isFilled) }

// Lent reports whether text is the long argument of a loan (see Borrow) that no entry has taken over yet.
func (s *Store) Lent(text []byte) bool {
	return len(text) >= LoanMin && s.pins[s.arena.RefOf(text)].lent
}

// adopt makes text, a request argument for which Lent is true, a separately allocated value without copying it.
func (s *Store) adopt(text []byte) outer {
	ref := s.arena.RefOf(text)
	p := s.pins[ref]
	p.freed, p.lent = false, false
	s.pins[ref] = p
	s.freedPins -= p.cap
	s.lentBytes.Add(-int64(p.cap))
	return outer{ref: ref, len: len(text), cap: p.cap}
}

// Lease is arena memory that holds something other than data, such as part of a reply. It does not count as used.
type Lease struct {
	s     *Store
	ref   mem.Ref
	bytes int
}

// Lease allocates n bytes for temporary use, or returns false if memory is scarce. If it needs pages that are not
// resident, it first asks mayGrow for permission. It changes no entry, so it may be called in the middle of a command.
func (s *Store) Lease(n int, mayGrow func(n int) bool) (Lease, bool) {
	if !s.arena.HasResident(n) && (!mayGrow(n) || !s.arena.Ensure(n, SpareForChanges)) {
		return Lease{}, false
	}
	s.leased += mem.Cap(n)
	return Lease{s, s.arena.Alloc(n), n}, true
}

// Leased returns the bytes that Lease has allocated and that are not freed yet.
func (s *Store) Leased() int { return s.leased }

// Bytes returns the memory, which any goroutine may use until End.
func (l Lease) Bytes() []byte { return l.s.arena.Bytes(l.ref, l.bytes) }

// End frees the leased memory.
func (l Lease) End() {
	l.s.leased -= mem.Cap(l.bytes)
	l.s.arena.Free(l.ref, l.bytes)
}
