package observe

import (
	"fmt"
	"net/netip"
	"strings"
	"time"

	"valkey/internal/hosts"
	"valkey/sentinel/ledger"
	"valkey/sentinel/monitor/env"
	"valkey/sentinel/warning"
)

// Server is a primary or a replica. Which of the two it is to this sentinel follows from Fleet.Primary; Info.Role is
// what it says itself.
type Server struct {
	Instance
	Info
	Strict

	// Hidden is set while only the ledger or another sentinel knows the server, and for one of another fleet. It is
	// watched, but events, records and the file leave it out, and it gets no order unless it is a deposed primary.
	Hidden   bool
	Named    bool          // an in-sync set names it, so it is watched even if it is hidden; package insync keeps it
	Met      time.Duration // it became known
	ListedAt time.Duration // the primary last listed it as a replica

	InfoText  string
	InfoAt    time.Duration // the last INFO came; Info holds defaults while this is 0
	InfoAsked time.Duration // that INFO was sent: it shows the effect of what happened before then
	InfoSent  time.Duration // the last INFO was sent, answered or not; 0 asks for one at once

	RoleSince     time.Duration // Role has had its value since then
	UpstreamSince time.Duration // the same for Upstream
	FailoverSince time.Duration // the same for InFailover
	StartedAt     time.Duration // the same for RunID
	usersSince    time.Duration // the same for UsersDigest
	settingsSince time.Duration // the same for Profile.Settings

	StartedWithKeys bool // the process had keys, or was loading them, when it was first heard

	DownReason   string        // valid while it is down
	RebootSince  time.Duration // a restarted primary has not answered PONG since then ("master_reboot")
	ScriptKilled bool          // SCRIPT KILL was sent during this outage
	SparedUntil  time.Duration // it is not reported down before then, as its script may end

	OrderedAt        time.Duration // it last got a correction
	RefusedPromotion bool          // the order that it refuses was its promotion
	VouchedRunID     string        // the process for whose data the group has vouched; package classify keeps it

	Avoided Avoidance // Package rehearsal keeps it.

	deposed      bool          // stands in for the list of deposed primaries, which a ledger of level 1 lacks
	refusedAt    time.Duration // of Troubles[Ordering]
	busy         bool          // its last answer to PING was that a script runs
	infosPending int
}

// Avoidance says how far the choice of a candidate avoids a replica that would take no writes after its promotion.
type Avoidance uint8

// The degrees of avoidance.
const (
	NotAvoided         Avoidance = iota
	AvoidedAmongEquals           // Priority and offset come first.
	AvoidedAlways
)

// IsPrimary reports whether this sentinel watches the server as the primary.
func (s *Server) IsPrimary() bool { return s == s.Fleet.Primary }

// Label is how events name the server.
func (s *Server) Label() string {
	if s.IsPrimary() {
		return s.LabelAsPrimary()
	}
	return s.label("slave", s.Fleet.Shown(s.Addr).String())
}

// LabelAsPrimary is how events name the server as the primary.
func (s *Server) LabelAsPrimary() string {
	a := s.Fleet.Shown(s.Addr)
	return fmt.Sprintf("master %s %s %d", s.Fleet.Name, a.Host, a.Port)
}

// Event emits an event about the server, unless it is hidden.
func (s *Server) Event(level env.Level, name, detail string) {
	if !s.Hidden {
		s.Fleet.Emit(level, name, s.Label()+detail)
	}
}

// Reveal makes a hidden server a replica like others.
func (s *Server) Reveal() {
	if s.Hidden {
		s.Hidden = false
		s.Event(env.Notice, "+slave", "")
		s.Fleet.Do(env.Save{})
	}
}

// Informed reports whether Info is from the present connection, and so from the process that an order would reach.
func (s *Server) Informed() bool { return s.conns[env.Commands].informed }

// Identified reports whether the server has answered INFO on the present connection, if only with a refusal.
func (s *Server) Identified() bool { return s.Informed() || s.Troubles[AskingInfo].Found() }

// lastAnswer is when the server last answered PING or INFO.
func (s *Server) lastAnswer() time.Duration { return max(s.LastGood, s.InfoAt) }

// Gone reports whether the server is down, and silent or crashed. One that is down for another reason may take writes.
func (s *Server) Gone() bool {
	return s.Down() && (s.Silence() >= s.Fleet.Config.DownAfter || s.Refusing())
}

// CrashDue is when the server's port will have been refused for crash-after; 0 if it is not refused, or that is off.
func (s *Server) CrashDue() time.Duration {
	if s.RefusedSince == 0 || s.Fleet.Config.CrashAfter == 0 {
		return 0
	}
	return s.RefusedSince + s.Fleet.Config.CrashAfter
}

// Refusing reports whether a dial from that time on was still refused. So a server that is back sooner never is.
func (s *Server) Refusing() bool { return s.CrashDue() != 0 && s.RefusedAt >= s.CrashDue() }

// Judge sets the sdown flag, with the reason if the server is down. It reports whether that is a change.
func (s *Server) Judge(down bool, reason string) bool {
	if !down && s.Down() && !s.IsPrimary() {
		s.Fleet.saver.Touch() // the file may have left it out as superseded
	}
	if !s.mark(down, s.Event) {
		return false
	}
	s.DownReason, s.ScriptKilled = reason, false
	s.killScript()
	return true
}

// Ask sends INFO if the last one is a period ago. One without a reply is waited for, unless it was sent before
// Fleet.FreshAfter, so that its reply cannot count.
func (s *Server) Ask(period time.Duration) {
	f := s.Fleet
	if !s.Up() || s.Full() {
		return
	}
	next := max(s.InfoSent, s.InfoAt) + period
	if s.InfoSent >= f.FreshAfter && s.infosPending > 0 {
		next = s.InfoSent + max(period, f.Timings.PingPeriod)
	}
	if s.InfoSent != 0 && !f.Timer.Due(next) {
		return
	}
	asked := f.Now
	s.InfoSent, s.infosPending = asked, s.infosPending+1
	s.request(func(r Reply) { s.informed(r, asked) }, []string{"INFO"})
	f.Timer.At(asked + period)
}

// Order sends commands that reconfigure the server. Only the next INFO shows whether it has obeyed; then, if not nil,
// learns of a refusal early.
func (s *Server) Order(then func(refusal string), commands ...[]string) {
	s.request(func(r Reply) {
		why := r.Refusal()
		if why == "" || Forbidden(why) {
			s.NoteRefusal(why, false)
		}
		if then != nil {
			then(why)
		}
	}, commands...)
}

// Inquire sends a command that changes nothing. then is not called if the connection breaks first.
func (s *Server) Inquire(command []string, then func(Reply)) { s.request(then, command) }

// NoteRefusal records why the server has refused an order; "" if it has taken one.
func (s *Server) NoteRefusal(why string, wasPromotion bool) {
	s.note(Ordering, why)
	s.refusedAt, s.RefusedPromotion = s.Fleet.Now, wasPromotion
}

// Refuses reports whether the server has just refused an order. After a while it is tried again, as nothing else
// would show that an operator has permitted it.
func (s *Server) Refuses() bool {
	return s.Troubles[Ordering].Found() && s.Fleet.Now < s.refusedAt+refusedFor
}

// informed takes in the reply to an INFO.
func (s *Server) informed(r Reply, asked time.Duration) {
	f := s.Fleet
	before := s.Info
	previous := s.InfoAt
	s.infosPending--
	s.note(AskingInfo, "")
	if r.Failed() {
		s.note(AskingInfo, r.Text)
		return
	}
	s.InfoText = r.Text
	if len(r.Text) > infoBytesMax {
		s.InfoText = strings.Clone(r.Text[:infoBytesMax])
	}
	s.read(s.InfoText)
	s.InfoAt = f.Now
	s.InfoAsked = asked
	s.conns[env.Commands].informed = true
	f.Answered = s
	if s.RunID != before.RunID {
		s.started(before.RunID != "")
	}
	if s.InFailover != before.InFailover || s.HasFailover != before.HasFailover {
		s.FailoverSince = f.Now
	}
	if s.UsersDigest != before.UsersDigest {
		s.usersSince = f.Now
	}
	if s.Profile.Settings != before.Profile.Settings {
		s.settingsSince = f.Now
	}
	if s.Role == RoleReplica {
		s.sawUpstream(&before)
		s.deposed = s.deposed && !s.LinkUp
	}
	if s.IsPrimary() {
		f.discover(previous)
	}
	if s.Role != before.Role {
		name := "-role-change"
		s.RoleSince = f.Now
		if (s.Role == RolePrimary) == s.IsPrimary() {
			name = "+role-change"
		}
		s.Event(env.Verbose, name, " new reported role is "+s.Role.String())
	}
}

// started notes a process that was not seen before.
func (s *Server) started(isRestart bool) {
	f := s.Fleet
	s.StartedAt, s.StartedWithKeys = f.Now, s.Keys > 0 || s.Loading
	if isRestart {
		s.Event(env.Notice, "+reboot", "")
	}
	if isRestart && s.IsPrimary() && f.Config.RebootDownAfter != 0 {
		s.RebootSince = f.Now
	}
	if s.IsPrimary() && f.PrimaryRestarted() {
		f.FreshAfter = f.Now // its replicas may have what it has lost
	}
}

// sawUpstream notes which primary a replica names.
func (s *Server) sawUpstream(before *Info) {
	f, host := s.Fleet, s.Upstream.Host
	if before.Role != RoleReplica || !f.Same(s.Upstream, before.Upstream) {
		s.UpstreamSince = f.Now
	}
	if f.Global.ResolveHostnames && hosts.IsName(host) && !strings.EqualFold(host, f.Address().Host) {
		f.Do(env.Resolve{Host: host}) // it may be another name for the primary
	}
}

// killScript ends the script that has made a server go down. While that may help the server is not reported: stock
// sentinels take longer to agree than the script takes to end.
func (s *Server) killScript() {
	if !s.busy || !s.Up() || !s.Down() || s.ScriptKilled {
		return
	}
	s.ScriptKilled, s.SparedUntil = true, s.Fleet.Now+scriptEnd
	s.request(func(r Reply) {
		if r.Failed() { // it has written, is a function, or may not be killed by this user
			s.SparedUntil = 0
		} else {
			s.ping()
		}
	}, []string{"SCRIPT", "KILL"})
}

// Login is this sentinel's AUTH, or nil if it has no password.
func (s *Server) Login() []string {
	switch config := &s.Fleet.Config; {
	case config.Pass == "":
		return nil
	case config.User != "":
		return []string{"AUTH", config.User, config.Pass}
	default:
		return []string{"AUTH", config.Pass}
	}
}

// Cause finds the kind of an error that this sentinel has got from the server.
func (s *Server) Cause(why string) (kind *warning.Kind, text string) {
	return Cause(why, s.authProblem())
}

// AddressFor is the address under which another server would be told to follow this one. For the primary that is the
// text which the replica has announced to it, since FAILOVER TO compares that text.
func (s *Server) AddressFor(follower *Server) ledger.Addr {
	f := s.Fleet
	if !follower.IsPrimary() {
		return f.Shown(s.Addr)
	}
	for _, listed := range follower.Downstream {
		if f.Same(listed, s.Addr) {
			return listed
		}
	}
	return s.Addr
}

// The methods of endpoint.

// Users is 1: primaries do not share the links to servers.
func (s *Server) Users() int { return 1 }

func (s *Server) touch() { s.Fleet.Timer.Touch() }

func (s *Server) connected() {
	s.InfoSent = 0
	s.infosPending = 0
	s.sentAt = 0
}

func (s *Server) setup(c env.Conn) (out [][]string) {
	if login := s.Login(); login != nil {
		out = append(out, s.Renamed(login))
	}
	out = append(out, s.Renamed(setName(s.Fleet.ID, c)))
	if c == env.PubSub {
		out = append(out, s.Renamed([]string{"SUBSCRIBE", HelloChannel}))
	}
	return out
}

// Renamed puts in the name by which the server knows a command.
func (s *Server) Renamed(command []string) []string {
	if to, ok := s.Fleet.Config.Renamed[command[0]]; ok {
		return append([]string{to}, command[1:]...)
	}
	return command
}

func (s *Server) authProblem() *warning.Kind {
	if s.Fleet.Config.Pass == "" {
		return warning.AuthPassMissing
	}
	return warning.AuthPassWrong
}

// pace is urgent where every write to a returning server would be lost: for a primary whose connection broke, until it
// is found down, and for a deposed one. When a partition ends, a new connection reaches that at once, where TCP takes
// seconds to try the old one again.
//
// Silence begins with a PING, so the period of those adds to every failover. In strict mode a failover loses nothing
// and costs only time, so its primary gets PINGs often once an operator has lowered down-after.
func (s *Server) pace() pace {
	f := s.Fleet
	p := pace{downAfter: f.Config.DownAfter, urgent: s.IsPrimary() && !s.Down() && s.InfoAt != 0, crashDue: s.CrashDue()}
	if s.MinSync > 0 && s == f.Current() && p.downAfter < f.Timings.DefaultDownAfter {
		p.pingEvery = max(p.downAfter/strictPings, strictPingMin)
	}
	if f.HasDeposed(s) {
		p.deposedAt, p.urgent = f.MovedAt, p.urgent || f.Now < f.MovedAt+deposedUrgentFor
	}
	return p
}

func (s *Server) ponged(text string, gap time.Duration) {
	s.busy = strings.HasPrefix(text, "BUSY")
	away := gap > 2*s.Fleet.Timings.PingPeriod && s.infosPending == 0
	if away {
		s.InfoSent = 0 // anything may have happened to it meanwhile
	}
	booted := s.RebootSince != 0 && strings.HasPrefix(text, "PONG")
	if booted {
		s.RebootSince = 0
	}
	s.killScript()
	if away || booted || gap != 0 && s.Down() {
		s.touch()
	}
}

// SharesMachine reports whether the server has the address from which this sentinel reaches it. On loopback every
// sentinel's has, which singles none out.
func (s *Server) SharesMachine() bool {
	ip, err := netip.ParseAddr(s.localIP)
	return err == nil && !ip.IsLoopback() && s.Fleet.Same(s.Addr, ledger.Addr{Host: s.localIP, Port: s.Addr.Port})
}
