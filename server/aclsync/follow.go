package aclsync

import (
	"cmp"
	"slices"
	"strings"

	"valkey/frontend/acl"
	"valkey/frontend/session"
)

// What replicas and sentinels run on a server. The first command of each is one that can cut the server off from its
// primary or copy its users, so a client that poses as one of them gains nothing that its user does not have.
var (
	replicaCommands  = []string{"psync ? -1", "replconf", "ping"}
	sentinelCommands = []string{
		"slaveof no one", "replicaof no one", "failover", "ping", "info", "multi", "exec", "config|rewrite",
		"client|setname name", "client|kill type normal", "client|pause 0", "client|unpause", "script|kill",
		"publish __sentinel__:hello text", "subscribe __sentinel__:hello",
	}
)

// Linked is told what the primary has offered, when its stream begins. An older or stock primary offers no key.
func (s *Sync) Linked(key string, shares bool) {
	if key != "" {
		s.key, s.digest = key, ""
	}
	if !shares {
		s.Receive("")
	}
}

// Receive takes the text of a primary's Message. The users are saved when it returns.
func (s *Sync) Receive(text string) {
	s.wanted = text
	if text == "" && s.Config.ReplicateAcl {
		s.differs = nil
		s.Log.Warn().Msg("This replica keeps its own users: replicate-acl is not on at its primary")
	}
	s.follow()
	s.save()
}

// follow takes over the primary's users, as far as that locks no replica or sentinel out.
func (s *Sync) follow() {
	if s.wanted == "" || !s.Config.ReplicateAcl || !s.isReplica() {
		return
	}
	differs := s.Engine.Front.FollowUsers(s.wanted, s.logins())
	for _, why := range differs {
		if _, told := slices.BinarySearch(s.differs, why); !told {
			s.Log.Warn().Str("reason", why).Msg("A user differs from the primary's")
		}
	}
	if len(differs) == 0 && len(s.differs) > 0 {
		s.Log.Info().Msg("All users are the primary's again")
	}
	s.differs = differs
}

// logins are those that replication and failover depend on. The server's own stands for that of the other replicas,
// which will come to it after its promotion.
func (s *Sync) logins() (list []acl.Login) {
	if c := s.Config; c.Primaryauth != "" {
		list = append(list, acl.Login{
			Owner: "this server's primaryauth", User: cmp.Or(c.Primaryuser, acl.DefaultUser),
			Password: acl.FingerprintOf([]byte(c.Primaryauth)), Commands: replicaCommands,
		})
	}
	for cl := range s.Engine.Front.Clients.All {
		switch {
		case cl.User == nil || !cl.Authenticated:
		case cl.IsReplica() && cl.Password != 0:
			list = append(list, loginOf(cl, "a replica of this server", replicaCommands))
		case strings.HasPrefix(cl.Name, "sentinel-") && strings.HasSuffix(cl.Name, "-cmd"):
			list = append(list, loginOf(cl, "a sentinel", sentinelCommands))
		}
	}
	return list
}

func loginOf(cl *session.Client, owner string, commands []string) acl.Login {
	return acl.Login{Owner: owner, User: cl.User.Name(), Password: cl.Password, Commands: commands}
}
