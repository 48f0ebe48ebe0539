package observe

import (
	"slices"
	"time"

	"valkey/sentinel/ledger"
)

// A server's data names the members of its last in-sync set, and so does every copy of that data. An address from there
// is only mentioned. Its server is asked for INFO and listened to, but is not in Fleet.Replicas, so no stage can give
// it an order, publish on it, or name it to a client.

// otherGroupLasts is how long another group counts as living after its last hello. It outlasts a restart of that group.
const otherGroupLasts = time.Minute

// Mention makes the servers at addresses the mentioned ones, and asks them for INFO when that is due.
func (f *Fleet) Mention(addresses []ledger.Addr) {
	f.Mentioned = slices.DeleteFunc(f.Mentioned, func(s *Server) bool {
		if !slices.Contains(addresses, s.Addr) {
			f.DropServer(s)
		}
		return s.Closed()
	})
	for _, a := range addresses {
		s := f.MentionedAt(a)
		if s == nil {
			s = f.NewServer(a, RoleReplica)
			s.Hidden = true
			f.Mentioned = append(f.Mentioned, s)
		}
		s.Ask(f.Timings.PingPeriod)
	}
}

// MentionedAt returns the mentioned server at a, or nil.
func (f *Fleet) MentionedAt(a ledger.Addr) *Server {
	return find(f.Mentioned, func(s *Server) bool { return s.Addr == a })
}

// IsMentioned reports whether s is known only from a server's data.
func (s *Server) IsMentioned() bool { return slices.Contains(s.Fleet.Mentioned, s) }

// Overhear notes the hello h, which s has delivered, if it may be another group's. On a server of the fleet, a hello
// with the fleet's name introduces a peer instead.
func (s *Server) Overhear(h Hello) {
	if f := s.Fleet; (s.IsMentioned() || h.Name != f.Name) && !f.knowsSender(h) {
		s.overheard, s.overheardAt = h, f.Now
	}
}

func (f *Fleet) knowsSender(h Hello) bool { return h.ID == f.ID || f.Peer(h.ID) != nil }

// OtherPrimary returns the primary that another living group announces on s. ok is false if no such group is heard.
func (s *Server) OtherPrimary() (a ledger.Addr, ok bool) {
	f := s.Fleet
	return s.overheard.Primary, s.overheardAt != 0 && f.Now < s.overheardAt+otherGroupLasts && !f.knowsSender(s.overheard)
}

// AwaitsHellos reports whether the connection to s is too new to tell that no other group publishes there. That group
// may have to dial first.
func (s *Server) AwaitsHellos() bool {
	f := s.Fleet
	return s.Up() && !f.Timer.Due(s.UpSince()+f.Timings.PublishPeriod+f.Timings.PingPeriod/2)
}
