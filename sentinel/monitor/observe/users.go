package observe

import (
	"slices"
	"strings"
)

// usersMismatch reports whether the last INFO of the replica s and of the primary show different ACL users. Only
// digests made with the same hash key can be compared, and stock servers show none.
func (s *Server) usersMismatch() bool {
	key, digest, _ := strings.Cut(s.UsersDigest, "-")
	primaryKey, primaryDigest, _ := strings.Cut(s.Fleet.Primary.UsersDigest, "-")
	return key != "" && key == primaryKey && digest != primaryDigest
}

// UsersInDoubt reports whether s is a replica or the primary whose ACL users seem to differ from the other's, so that
// its next INFO is needed soon.
func (s *Server) UsersInDoubt() bool {
	if s.IsPrimary() {
		return slices.ContainsFunc(s.Fleet.Replicas, (*Server).usersMismatch)
	}
	return s.usersMismatch()
}

// HasOtherUsers reports whether the replica s is known to have other ACL users than the primary. A change that has
// reached both looks like a mismatch until both have answered, so each must answer INFO again after the last change of
// either digest.
func (s *Server) HasOtherUsers() bool {
	p := s.Fleet.Primary
	return s.usersMismatch() && min(s.InfoAsked, p.InfoAsked) > max(s.usersSince, p.usersSince)
}
