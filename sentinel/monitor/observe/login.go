package observe

import (
	"slices"
	"strings"
	"time"
)

// loginCheck is the last try of the password on the present connection. A connection stays logged in when its password
// is withdrawn, and also when a later AUTH fails.
type loginCheck struct {
	at      time.Duration // It is 0 until the first INFO has shown that the login works.
	digest  string        // The server had these users then.
	refused bool
}

func (s *Server) auth() []string {
	if config := &s.Fleet.Config; config.User != "" {
		return []string{"AUTH", config.User, config.Pass}
	}
	return []string{"AUTH", s.Fleet.Config.Pass}
}

// checkLogin follows an INFO, and tries the password again if the users may have changed.
func (s *Server) checkLogin() {
	f, first := s.Fleet, s.login.at == 0
	mayDiffer := s.UsersDigest != s.login.digest || s.UsersDigest == "" && f.Now >= s.login.at+loginPeriod
	if f.Config.Pass == "" || !first && !mayDiffer {
		return
	}
	s.login.at, s.login.digest = f.Now, s.UsersDigest
	if !first {
		s.request(func(r Reply) { s.login.refused = strings.HasPrefix(r.Text, "-WRONGPASS") }, s.auth())
	}
}

// RefusesNewLogin reports whether this sentinel can use the server only for as long as its connection lasts.
func (s *Server) RefusesNewLogin() bool {
	return s.Informed() && (s.login.refused || s.Fleet.Config.Pass == "" && s.Profile.NeedsPassword)
}

// CannotLogInAgain reports whether a replica's primaryauth fails at the primary, or at every other replica that could
// become it. The replica can only try its own users, so theirs have to be the same.
func (s *Server) CannotLogInAgain() bool {
	if s.Role != RoleReplica || !s.Profile.BadPrimaryauth || s.UsersDigest == "" {
		return false
	}
	successors := slices.DeleteFunc(slices.Clone(s.Fleet.Replicas), func(o *Server) bool {
		return o == s || o.Down() || o.Priority == 0
	})
	mayAdmit := func(o *Server) bool { return o.UsersDigest != s.UsersDigest }
	return !mayAdmit(s.Fleet.Primary) || len(successors) > 0 && !slices.ContainsFunc(successors, mayAdmit)
}
