package aclsync

import (
	"crypto/rand"
	"crypto/sha256"
	"fmt"

	"valkey/configs"
	"valkey/frontend/command"
	"valkey/frontend/resp"
	"valkey/frontend/shell"
	"valkey/internal/clock"
	"valkey/server/commands/info"
	"valkey/server/commands/replication"
	"valkey/server/engine"
	"valkey/server/engine/effects"
	"valkey/server/engine/state"
	"valkey/server/engine/waiting"
	"valkey/server/strict/barrier"
)

// Options are what a Sync needs.
type Options struct {
	Config   *configs.Config
	Engine   *engine.Engine
	Log      *shell.Log
	Announce func() // has Message sent to the replicas, before anything that the stream gets from now on
}

// Sync is replicate-acl in one server, be it on or off. The engine lock guards it; all methods want that.
type Sync struct {
	Options
	on state.Set

	key    string // of the digest
	digest string // empty if it is out of date
	sent   messages

	unsaved     bool
	saveFailure string // as last logged
	saver       shell.UsersSaver

	wanted  string        // the users that the primary has sent last; empty for none
	differs []string      // why this server's are not those, as last logged
	retryMs clock.Instant // when to try again what differs or has failed
}

// messages are what replicas are sent. Each is nil while it is out of date.
type messages struct{ withRoles, withoutRoles []byte }

// retryPeriodMs is the time between two tries to take over a user or to save the users.
const retryPeriodMs = 1000

// Open makes a zero Sync ready.
func (s *Sync) Open(o Options) {
	e := o.Engine
	s.Options = o
	s.on = e.States.New()
	s.key = rand.Text()
	e.States.Set(s.on, o.Config.ReplicateAcl)
	engine.Register[info.Users](e, s)
	engine.Register[replication.Users](e, s)
	e.AddCheck(engine.Check{
		Name: "replicated users", Stage: engine.StageDelay, When: s.on, Parallel: engine.PassesReads,
		Client: admitChange, Exec: refuseOnReplica,
	})
	o.Config.OnChange(s.configure, "replicate-acl")
}

// Begin follows the changes of users from now on, once they are configured.
func (s *Sync) Begin() { s.Engine.Front.Users.OnChange(s.changed) }

// configure follows the directive.
func (s *Sync) configure() error {
	on := s.Config.ReplicateAcl
	s.Engine.States.Set(s.on, on)
	s.sent = messages{}
	s.unsaved = on
	s.differs = nil
	s.Announce()
	s.follow()
	return nil
}

func (s *Sync) isReplica() bool { return s.Engine.States.Any(state.Replica) }

func changesUsers(c *engine.Call) bool {
	for cmd := range c.Commands {
		if isChange(cmd) {
			return true
		}
	}
	return false
}

func isChange(cmd *command.Decl) bool {
	switch cmd.FullName {
	case "acl|setuser", "acl|deluser", "acl|setrole", "acl|delrole", "acl|load":
		return true
	}
	return false
}

// admitChange has a change of users wait out a pause of writes, which may end with another primary.
func admitChange(c *engine.Call) engine.Verdict {
	if c.Server.Pauses.Holds(waiting.Writes) && !c.Queueing() && changesUsers(c) {
		return engine.Pause()
	}
	return refuseOnReplica(c)
}

// refuseOnReplica refuses a change that the primary's next message would undo.
func refuseOnReplica(c *engine.Call) engine.Verdict {
	if c.Server.States.Any(state.Replica) && changesUsers(c) {
		return engine.Refuse(errReplica)
	}
	return engine.Proceed()
}

// SetPassword follows requirepass. On a replica that takes its users from its primary, the directive can only be
// brought into line with the default user.
func (s *Sync) SetPassword() error {
	users, password := s.Engine.Front.Users, s.Config.Requirepass
	s.saver.PasswordSet = true
	if !s.Config.ReplicateAcl || !s.isReplica() {
		users.SetPassword(password)
		return nil
	}
	if !users.Default.HasPassword(password) {
		return errPassword
	}
	return nil
}

// changed is told that users have been set, loaded or removed.
func (s *Sync) changed() {
	s.digest, s.sent = "", messages{}
	if !s.Config.ReplicateAcl {
		return
	}
	e, call := s.Engine, s.Engine.Front.Current()
	s.unsaved = call == nil || call.Cmd.FullName != "acl|load" // that file is saved already, with its comments
	s.retryMs = 0
	s.Announce()
	if call == nil || s.isReplica() {
		return
	}
	if !e.States.Any(state.Loading) {
		e.Effects.Record(effects.ToReplicas, effects.AnyDB, [][]byte{[]byte("PING")})
	}
	barrier.Of(&e.Parts).AwaitCommit(call.Client)
}

// Step ends a batch, before its replies and its part of the stream are sent. It returns when it has to run next,
// or 0.
func (s *Sync) Step(nowMs clock.Instant) (nextMs clock.Instant) {
	if s.wanted != "" && !s.isReplica() {
		s.wanted, s.differs = "", nil
	}
	if !s.unsaved && len(s.differs) == 0 {
		return 0
	}
	if nowMs >= s.retryMs {
		if len(s.differs) > 0 {
			s.follow()
		}
		s.save()
		s.retryMs = nowMs + retryPeriodMs
	}
	return s.retryMs
}

// save writes the users to the file that a restart reads them from, if they have changed.
func (s *Sync) save() {
	if !s.unsaved {
		return
	}
	failure := ""
	if err := s.saver.Save(&s.Engine.Front); err != nil {
		failure = err.Error()
	}
	if failure != "" && failure != s.saveFailure {
		s.Log.Warn().Str("reason", failure).Msg("The users are not saved, so a restart brings back the former ones")
	}
	hasFile := s.Config.Aclfile != "" || s.Config.File != ""
	s.saveFailure, s.unsaved = failure, failure != "" && hasFile
}

// Offer returns the key of the digest for a replica's handshake, and whether the server shares its users.
func (s *Sync) Offer() (key string, shares bool) { return s.key, s.Config.ReplicateAcl }

// Message is what a replica is sent: the users, or no text if the server does not share them. It is never changed.
func (s *Sync) Message(knowsRoles bool) []byte {
	users := s.Engine.Front.Users
	message, describe := &s.sent.withRoles, users.Text
	if !knowsRoles {
		message, describe = &s.sent.withoutRoles, users.TextWithoutRoles
	}
	if *message == nil {
		text := ""
		if s.Config.ReplicateAcl {
			text = describe()
		}
		*message = resp.AppendCommand(nil, "REPLCONF", "USERS", text)
	}
	return *message
}

// UsersDigest is the field of INFO: a name of the key, a dash, and the digest.
func (s *Sync) UsersDigest() string {
	if s.digest == "" {
		name := sha256.Sum256([]byte(s.key))
		s.digest = fmt.Sprintf("%x-%x", name[:4], s.Engine.Front.Users.Digest(s.key)[:8])
	}
	return s.digest
}
