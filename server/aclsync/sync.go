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
	Config *configs.Config
	Engine *engine.Engine
	Log    *shell.Log
	// Announce schedules the ACL users ([Sync.Message]) to be sent to the replicas, ahead of anything that is appended to
	// the replication stream from now on.
	Announce func()
}

// Sync implements replicate-acl in one server, whether the directive is on or off. All methods need the engine lock.
type Sync struct {
	Options
	on state.Set

	// key is the secret with which the digest of the ACL users is keyed.
	key string
	// digest caches the result of UsersDigest; it is empty when out of date.
	digest string
	sent   messages

	unsaved bool
	// saveFailure is the last save error that was logged.
	saveFailure string
	saver       shell.UsersSaver

	// wanted is the ACL text that the primary sent last, or empty for none.
	wanted string
	// differs lists the reasons, as last logged, why this server's users differ from the primary's (the field wanted).
	differs []string
	// retryMs is when to retry adopting the users that differ, or a save that has failed.
	retryMs clock.Instant
}

// messages caches the two encodings of Message. Each is nil while it is out of date.
type messages struct{ withRoles, withoutRoles []byte }

// retryPeriodMs is the time between two attempts to adopt the primary's users or to save them.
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

// Begin starts watching for changes of users. It is called once the configured users are loaded.
func (s *Sync) Begin() { s.Engine.Front.Users.OnChange(s.changed) }

// configure applies a change of replicate-acl.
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

// admitChange makes a command that changes users wait while writes are paused, since the server may be a replica when
// the pause ends.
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

// SetPassword applies a change of requirepass. On a replica that takes its users from its primary, the directive can
// only be set to a password that the default user already has.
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

// changed is called when users have been set, loaded or removed.
func (s *Sync) changed() {
	s.digest, s.sent = "", messages{}
	if !s.Config.ReplicateAcl {
		return
	}
	e, call := s.Engine, s.Engine.Front.Current()
	// After ACL LOAD the file is current, and saving would lose its comments.
	s.unsaved = call == nil || call.Cmd.FullName != "acl|load"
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

// Step saves changed users at the end of a batch, before its replies and its part of the stream are sent, and retries
// earlier failures. It returns when it has to run next, or 0.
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

// Offer returns, for a replica's handshake, the secret with which the digest of the ACL users is keyed, and whether
// this server shares its users.
func (s *Sync) Offer() (key string, shares bool) { return s.key, s.Config.ReplicateAcl }

// Message returns the REPLCONF USERS command for a replica. Its text is empty if the server does not share its users.
// The returned bytes are never modified.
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

// UsersDigest returns the value by which INFO lets servers' ACL users be compared: a fingerprint of the digest's secret
// key, a dash, and the digest of the users.
func (s *Sync) UsersDigest() string {
	if s.digest == "" {
		name := sha256.Sum256([]byte(s.key))
		s.digest = fmt.Sprintf("%x-%x", name[:4], s.Engine.Front.Users.Digest(s.key)[:8])
	}
	return s.digest
}
