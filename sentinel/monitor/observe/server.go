package observe

import (
	"fmt"
	"net/netip"
	"strings"
	"time"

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

	// Hidden is set for a server that is known only from the group's records or from another sentinel, and for one that
	// belongs to another primary. A hidden server is watched, but events, SENTINEL replies and the configuration file
	// leave it out, and it is not reconfigured unless it is a deposed primary.
	Hidden bool
	// Named is set if an in-sync set names the server, so that it stays watched even if hidden. Package insync sets it.
	Named bool
	// Met is when this sentinel learned of the server.
	Met time.Duration
	// ListedAt is when the primary's INFO last listed the server as a replica.
	ListedAt time.Duration

	InfoText string
	// InfoAt is when the last INFO reply arrived. Info holds defaults while it is 0.
	InfoAt time.Duration
	// InfoAsked is when the last answered INFO was sent. Info reflects everything that happened before then.
	InfoAsked time.Duration
	// InfoSent is when the last INFO was sent, answered or not. Setting it to 0 requests another at once.
	InfoSent time.Duration

	// RoleSince is when Role last changed.
	RoleSince time.Duration
	// UpstreamSince is when Upstream last changed.
	UpstreamSince time.Duration
	// FailoverSince is when InFailover last changed.
	FailoverSince time.Duration
	// StartedAt is when RunID last changed.
	StartedAt time.Duration
	// usersSince is when UsersDigest last changed.
	usersSince time.Duration
	// settingsSince is when Profile.Settings last changed.
	settingsSince time.Duration

	// StartedWithKeys is set if the process had keys, or was loading them, at its first INFO.
	StartedWithKeys bool

	// DownReason is why the server is marked down; valid only while it is.
	DownReason string
	// RebootSince is when a restart of the primary was noticed, until it answers PONG; else 0 (the flag "master_reboot").
	RebootSince time.Duration
	// ScriptKilled is set if SCRIPT KILL has been sent since the server was marked down.
	ScriptKilled bool
	// SparedUntil delays the report that the server is down, to give a killed script time to end.
	SparedUntil time.Duration

	// OrderedAt is when this sentinel last sent the server an order to correct its role.
	OrderedAt time.Duration
	// RefusedPromotion is set if the last order that the server refused was its promotion.
	RefusedPromotion bool
	// VouchedRunID is the run id of a server process that lacks the primary's replication id, but has its data according
	// to the sentinel group's records. Package classify sets it.
	VouchedRunID string

	// Avoided says whether the server should rank lower as a candidate. Package rehearsal sets it.
	Avoided Avoidance

	// deposed marks a replaced primary while the group still uses the oldest record format (level 1), which cannot list
	// deposed primaries.
	deposed bool
	// unordered is the change by which the server has left its role, until it is back or the sentinels accept that.
	unordered *Replicaof
	// displaced is set if the last INFO from this address was that of another shard's server.
	displaced bool
	// overheard is the last hello of another group that this process has delivered, and overheardAt is when.
	overheard   Hello
	overheardAt time.Duration
	// refusedAt is when Troubles[Ordering] was last set.
	refusedAt time.Duration
	// rejectedUntil is when each kind of rejection stops counting.
	rejectedUntil [rejectionKinds]time.Duration
	// busy is set if the last reply to PING was BUSY, because a script is running.
	busy         bool
	infosPending int
	// liveness is nil without a recovery time, and for a server that cannot show that it lives.
	liveness *liveness
}

// Avoidance is how badly a replica has done in its rehearsal as the successor of a dead primary.
type Avoidance uint8

// The values of Avoidance, from best to worst.
const (
	NotAvoided Avoidance = iota
	Flawed               // The replica refuses a command of its promotion, which strict mode can do without.
	Unfollowed           // The replica would take no writes, because too few others would follow it.
	Unfit                // The replica would take no writes, and has a fault of its own.
)

// IsFaulty reports whether the replica itself has failed, and not only those that would have to follow it.
func (a Avoidance) IsFaulty() bool { return a == Flawed || a == Unfit }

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

// Reveal turns a hidden server into an ordinary replica, which events, replies and the configuration file show.
// The old servers of a move stay hidden.
func (s *Server) Reveal() {
	if s.Hidden && !s.mayBeOld() {
		s.Hidden = false
		s.Event(env.Notice, "+slave", "")
		s.Fleet.Do(env.Save{})
	}
}

// Informed reports whether Info has come over the current connection, and so from the process that an order would
// reach.
func (s *Server) Informed() bool { return s.conns[env.Commands].informed }

// Identified reports whether the server has answered INFO on the current connection, even if only with an error.
func (s *Server) Identified() bool { return s.Informed() || s.Troubles[AskingInfo].Found() }

// lastAnswer is when the server last answered PING or INFO.
func (s *Server) lastAnswer() time.Duration { return max(s.LastGood, s.InfoAt) }

// Gone reports whether the server is down because it is silent or has crashed. A server that is down for another reason
// may still take writes.
func (s *Server) Gone() bool {
	return s.Down() && (s.Silence() >= s.Fleet.Config.DownAfter || s.lifeless() || s.Refusing() || s.displaced)
}

// MayReturn reports whether the server is gone, and nothing shows that its process has ended.
func (s *Server) MayReturn() bool { return s.Gone() && s.RefusedSince == 0 }

// CrashDue returns when the server's port will have refused connections for crash-after. It returns 0 if the port is
// not refusing them, or crash-after is off.
func (s *Server) CrashDue() time.Duration {
	if s.RefusedSince == 0 || s.Fleet.Config.Timers().Crash() == 0 {
		return 0
	}
	return s.RefusedSince + s.Fleet.Config.Timers().Crash()
}

// Refusing reports whether a dial that began at or after CrashDue was still refused. So it is never true for a server
// that restarts within crash-after.
func (s *Server) Refusing() bool { return s.CrashDue() != 0 && s.RefusedAt >= s.CrashDue() }

// Judge sets the sdown flag, with the reason if the server is down. It reports whether that is a change.
func (s *Server) Judge(down bool, reason string) bool {
	if !down && s.Down() && !s.IsPrimary() {
		// A replica that answers again may be missing from the configuration file; see Fleet.superseded.
		s.Fleet.saver.Touch()
	}
	if !s.mark(down, s.Event) {
		return false
	}
	s.DownReason, s.ScriptKilled = reason, false
	s.killScript()
	return true
}

// Ask sends INFO if period has passed since the last one. While an INFO is unanswered it waits at least a PING period,
// unless that INFO was sent before Fleet.FreshAfter, so that its reply will not count.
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

// Order sends commands that reconfigure the server. Only the next INFO shows whether it has obeyed. then, if not nil,
// is called with the server's refusal, or "" if there was none.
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

// Inquire sends a command that changes no role. then is not called if the connection breaks first.
func (s *Server) Inquire(command []string, then func(Reply)) { s.request(then, command) }

// NoteRefusal records why the server has refused an order. An empty why records that it has accepted one.
func (s *Server) NoteRefusal(why string, wasPromotion bool) {
	s.note(Ordering, why)
	s.refusedAt, s.RefusedPromotion = s.Fleet.Now, wasPromotion
}

// Refuses reports whether the server has refused a reconfiguration command within the last refusedFor. After that time
// the sentinel tries again, since a rehearsal does not show the end of every kind of refusal.
func (s *Server) Refuses() bool {
	return s.Troubles[Ordering].Found() && s.Fleet.Now < s.refusedAt+refusedFor
}

// informed handles the reply r to the INFO that was sent at asked.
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
	text := r.Text
	if len(text) > infoBytesMax {
		text = strings.Clone(text[:infoBytesMax])
	}
	s.read(text)
	if home := f.otherShardOf(s); home != nil {
		s.Info = before
		s.handTo(home)
		return
	}
	s.InfoText, s.displaced = text, false
	s.InfoAt = f.Now
	s.InfoAsked = asked
	s.trackAcks(before.acks)
	s.trackReplicaof(&before)
	s.trackRejections(&before)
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

// started handles a new run id in the server's INFO. isRestart is false for the first run id that is seen.
func (s *Server) started(isRestart bool) {
	f := s.Fleet
	s.StartedAt, s.StartedWithKeys = f.Now, s.Keys > 0 || s.Loading
	if isRestart {
		s.overheardAt = 0
		s.Event(env.Notice, "+reboot", "")
	}
	if isRestart && s.IsPrimary() && f.Config.RebootDownAfter != 0 {
		s.RebootSince = f.Now
	}
	if s.IsPrimary() && f.PrimaryRestarted() {
		// The replicas are asked for INFO at once, since they may have data that the primary has lost.
		f.FreshAfter = f.Now
	}
}

// sawUpstream handles the primary's address in a replica's INFO. before is the previous INFO.
func (s *Server) sawUpstream(before *Info) {
	f, host := s.Fleet, s.Upstream.Host
	if before.Role != RoleReplica || !f.Same(s.Upstream, before.Upstream) {
		s.UpstreamSince = f.Now
	}
	if !strings.EqualFold(host, f.Address().Host) {
		f.LookUp(host) // The host may be another name for the fleet's primary.
	}
}

// killScript sends SCRIPT KILL to a server that is marked down because a script keeps it busy. While that may still
// help, the server is not reported to the group. Stock sentinels need no such delay, since they take longer to agree
// than the script takes to end.
func (s *Server) killScript() {
	if !s.busy || !s.Up() || !s.Down() || s.ScriptKilled || s.IsOld() {
		return
	}
	s.ScriptKilled, s.SparedUntil = true, s.Fleet.Now+scriptEnd
	s.request(func(r Reply) {
		// The script cannot be killed: it has written, is a function, or this user lacks the permission.
		if r.Failed() {
			s.SparedUntil = 0
		} else {
			s.ping()
		}
	}, []string{"SCRIPT", "KILL"})
}

// Login returns the AUTH command that this sentinel sends to the server, or nil if no auth-pass is set.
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

// Cause is the function [Cause] for an error that this sentinel has received from s.
func (s *Server) Cause(why string) (kind *warning.Kind, text string) {
	return Cause(why, s.authProblem())
}

// AddressFor returns the address of s to use in a REPLICAOF or FAILOVER sent to follower. If follower is the primary,
// it is the address exactly as s announced it to the primary, since FAILOVER TO compares it as text.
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

// The methods below implement endpoint.

// Users returns how many watched primaries share the connection to s. That is always 1, as only connections to
// sentinels are shared.
func (s *Server) Users() int { return 1 }

func (s *Server) touch() { s.Fleet.Timer.Touch() }

func (s *Server) connected() {
	s.InfoSent = 0
	s.infosPending = 0
	s.sentAt = 0
	s.WithholdsReport = false
	s.redialLiveness()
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

// Renamed returns command with its name replaced as rename-command says.
func (s *Server) Renamed(command []string) []string {
	if to, ok := s.Fleet.Config.Renamed[command[0]]; ok {
		return append([]string{to}, command[1:]...)
	}
	return command
}

func (s *Server) question() []string { return []string{"PING"} }

func (s *Server) authProblem() *warning.Kind {
	if s.Fleet.Config.Pass == "" {
		return warning.AuthPassMissing
	}
	return warning.AuthPassWrong
}

// pace returns how urgently to redial and PING the server. Redials are urgent if a server that comes back could take
// writes that would be lost: a primary whose connection broke, until it is marked down, and a deposed primary. When a
// partition ends, a new connection gets through at once, whereas TCP takes seconds to retry the old one.
//
// Silence is counted from a PING, so the PING period adds to the time of every failover. In strict mode a failover
// loses nothing and costs only time, so the primary gets frequent PINGs once an operator has lowered down-after. With a
// recovery time it gets them in any mode.
func (s *Server) pace() pace {
	f := s.Fleet
	p := pace{downAfter: f.Config.DownAfter, urgent: s.IsPrimary() && !s.Down() && s.InfoAt != 0, crashDue: s.CrashDue()}
	p.recoverWithin = f.Config.RecoverWithin
	isHasty := p.recoverWithin != 0 || s.MinSync > 0 && p.downAfter < f.Timings.DefaultDownAfter
	if isHasty && s == f.Current() {
		p.pingEvery = max(f.Config.Timers().Silence()/strictPings, strictPingMin)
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
		// The server may have changed in any way while it was silent, so INFO is requested at once.
		s.InfoSent = 0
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

// SharesMachine reports whether the server runs on this sentinel's machine: its IP address is the local address of the
// connection to it. Loopback does not count, since it would match for every sentinel.
func (s *Server) SharesMachine() bool {
	ip, err := netip.ParseAddr(s.localIP)
	return err == nil && !ip.IsLoopback() && s.Fleet.Same(s.Addr, ledger.Addr{Host: s.localIP, Port: s.Addr.Port})
}
