package observe

import (
	"slices"
	"strings"
)

// usersMismatch reports whether the last INFO of a replica and of the primary show different users. Only digests under
// one key can be compared, and stock servers show none.
func (s *Server) usersMismatch() bool {
	key, digest, _ := strings.Cut(s.UsersDigest, "-")
	primaryKey, primaryDigest, _ := strings.Cut(s.Fleet.Primary.UsersDigest, "-")
	return key != "" && key == primaryKey && digest != primaryDigest
}

// UsersInDoubt reports whether the server is one side of a mismatch of users, so that its INFO is wanted soon.
func (s *Server) UsersInDoubt() bool {
	if s.IsPrimary() {
		return slices.ContainsFunc(s.Fleet.Replicas, (*Server).usersMismatch)
	}
	return s.usersMismatch()
}

// HasOtherUsers reports whether a replica is known to have other users than the primary. A change that has reached both
// looks like a mismatch until both have answered, so each has to repeat its digest after the other's was seen.
func (s *Server) HasOtherUsers() bool {
	p := s.Fleet.Primary
	return s.usersMismatch() && min(s.InfoAsked, p.InfoAsked) > max(s.usersSince, p.usersSince)
}
