package observe

import (
	"cmp"
	"math"
	"slices"
	"strings"
	"time"

	"valkey/frontend/timers"
	"valkey/protocol/outlook"
	"valkey/sentinel/ledger"
	"valkey/sentinel/monitor/env"
	"valkey/sentinel/warning"
)

// Sentinel is another sentinel's process. All primaries share it and its link; each has a Peer for it.
//
// A hello only states an id and an address. Each new connection asks who really answers there (SENTINEL MYID), and
// whether it is a stock sentinel or in which group (SENTINEL QUORUM STATUS).
type Sentinel struct {
	ID string
	Identity
	// Level is the newest format level of ledger records that the sentinel can read; 0 until it has said so.
	Level int

	// These fields are from the sentinel's last status reply. Unlike Identity, they are kept across connections.
	Zone      string
	Expiry    outlook.Expiry
	Reach     outlook.Reach
	Readiness outlook.Readiness

	link *Link
	// peers has one Peer for each primary that the sentinel watches with this one. It is never empty.
	peers []*Peer
	// proven is the address at which the sentinel last answered SENTINEL MYID with ID.
	proven ledger.Addr
	// namedAt is when the sentinel last announced, in a hello, the address that link connects to.
	namedAt time.Duration
	// verifying is set while the sentinel is being asked for its address; see Fleet.verify.
	verifying bool
}

// Identity is what a sentinel has said about itself on the current connection.
type Identity struct {
	// MyID is the reply to SENTINEL MYID, which may be an error; "" until it has arrived.
	MyID string
	// Ours is set if the sentinel supports SENTINEL QUORUM, and so is this implementation and not a stock one.
	Ours bool
	// Group is the id of the sentinel's group; valid only if Ours is set.
	Group string
	// InContact is set if the sentinel's group can decide; valid only if Ours is set.
	InContact bool
	// Status is the error reply to SENTINEL QUORUM STATUS, if there was one.
	Status string

	// StatusAsked is when the status was last asked for, and StatusHeard when it last arrived.
	StatusAsked, StatusHeard time.Duration
	// refreshAt is when to ask for the status again. It is 0 if the sentinel sends no outlook, or is being asked.
	refreshAt time.Duration
}

// Peer is another sentinel in its role as a watcher of one primary. A sentinel that watches several has a Peer for
// each.
type Peer struct {
	Instance
	*Sentinel
	// Hello is the peer's last hello; zero for a sentinel that is known only from the configuration file.
	Hello Hello
	// LastHello is when Hello arrived, or else when the peer was added.
	LastHello time.Duration
	// ReportedAt is when the peer's last Report about the primary was applied here.
	ReportedAt time.Duration
	// View is how the peer sees the primary. A member of the group is asked for it only while this sentinel disagrees with
	// the group about the primary's address.
	View View
	// Shared is set once the peer has been seen to watch this fleet's primary.
	Shared bool
	// RegisterBy is the time from which the ledger should list the peer as a watcher; 0 if it cannot be expected to.
	// Package rollcall sets it.
	RegisterBy time.Duration

	opinion opinion
}

// View is how another sentinel sees the primary, by its reply to SENTINEL PRIMARY.
type View struct {
	Asked, Heard time.Duration
	// Addr is the primary's address according to the peer; zero if it does not watch the name.
	Addr        ledger.Addr
	ConfigEpoch ledger.Epoch
	Quorum      int
	// Known is how many sentinels the peer knows for the primary, itself included.
	Known int
	// Down is set if the peer finds the primary down (sdown).
	Down bool
	// Disconnected is set if the peer has no connection to the primary.
	Disconnected bool
	// FailingSince is when the peer was first seen with its current failover in progress; 0 if it has none.
	FailingSince time.Duration
}

// Stock reports whether s is a stock Valkey or Redis sentinel, which rejects SENTINEL QUORUM as unknown.
func (s *Sentinel) Stock() bool { return unknownCommand(s.Status) }

// Replaced reports whether a sentinel with another id answers at the address.
func (s *Sentinel) Replaced() bool { return s.MyID != "" && s.MyID[0] != '-' && s.MyID != s.ID }

// Genuine reports whether s answers, and has confirmed the id that its hellos announce. Very old sentinels lack
// SENTINEL MYID, and are believed.
func (s *Sentinel) Genuine() bool {
	return s.link.Answers() && (s.MyID == s.ID || unknownCommand(s.MyID))
}

// Address returns where the sentinel is dialled.
func (s *Sentinel) Address() ledger.Addr { return s.link.Addr }

// Tells reports whether the sentinel is in direct contact, so that its Readiness is kept up to date.
func (s *Sentinel) Tells() bool { return s.peers[0].Current(s.link.LastPong) }

// Users returns the number of watched primaries that share the connection to this sentinel.
func (s *Sentinel) Users() int { return len(s.peers) }

// Event emits an event about the sentinel. An event names one primary, so it uses the first of those that both
// sentinels watch.
func (s *Sentinel) Event(level env.Level, name, detail string) { s.peers[0].Event(level, name, detail) }

func unknownCommand(reply string) bool {
	return strings.HasPrefix(reply, "-ERR unknown") || strings.HasPrefix(reply, "-ERR Unknown")
}

// Member reports whether the peer belongs to this sentinel's Raft group, and is not a stock sentinel that was started
// in a member's place.
func (p *Peer) Member() bool { return p.Fleet.Standing.Has(p.ID) && !p.Stock() }

// Announcing reports whether the peer's hellos are being heard.
func (p *Peer) Announcing() bool { return p.Hello.ID != "" && p.Fleet.recent(p.LastHello) }

// Current reports whether an opinion that the peer gave at the time given is recent enough to count.
func (p *Peer) Current(given time.Duration) bool {
	return given != 0 && p.Fleet.Now-given < reportFresh*p.Fleet.Timings.AskPeriod
}

// Label is how events name the peer.
func (p *Peer) Label() string { return p.label("sentinel", p.ID) }

// Event emits an event about the peer.
func (p *Peer) Event(level env.Level, name, detail string) {
	p.Fleet.Emit(level, name, p.Label()+detail)
}

// Judge sets the sdown flag by the peer's silence.
func (p *Peer) Judge() { p.mark(p.Silent(), p.Event) }

// AskView asks how the peer sees the primary.
func (p *Peer) AskView() {
	p.View.Asked = p.Fleet.Now
	if p.Ours {
		p.AskStatus() // The peer may have changed groups since it was last asked.
	}
	p.request(p.viewed, []string{"SENTINEL", "MASTER", p.Fleet.Name})
}

// AskStatus asks whether the peer is a stock sentinel, or in which group.
func (p *Peer) AskStatus() {
	p.StatusAsked, p.refreshAt = p.Fleet.Now, 0
	p.request(func(r Reply) {
		fields := r.fields()
		p.Group, p.Ours = fields["group-id"]
		p.InContact, p.Status = fields["in-contact"] == "yes", excerpt(r.Text)
		p.Level = max(1, int(min(unsigned(fields["ledger-level"]), ledger.LevelMax)))
		told := outlook.Parse(fields["outlook"])
		p.Zone = excerpt(fields["availability-zone"])
		p.Expiry, p.Reach = told.Expiry, told.Reach
		p.Readiness, p.StatusHeard = outlook.ParseReadiness(fields["readiness"]), p.Fleet.Now
		if fields["outlook"] != "" {
			p.refreshAt = p.Fleet.Now + p.Fleet.Timings.InfoPeriod
		}
		p.Fleet.LevelHeard()
	}, []string{"SENTINEL", "QUORUM", "STATUS"})
}

// OwesStatus reports whether a sentinel that sends an outlook has yet to answer AskStatus.
func (s *Sentinel) OwesStatus() bool { return s.refreshAt == 0 }

// HastenStatus has the status asked for every second or so, so that the end of a fault is seen soon.
func (p *Peer) HastenStatus() {
	p.refreshAt = min(p.refreshAt, p.StatusHeard+p.Fleet.Timings.AskPeriod/2)
}

// RefreshOutlook asks for the peer's status again when that is due. It sets no timer, since it is soon enough to ask
// when the fleet is next examined anyway.
func (p *Peer) RefreshOutlook() {
	if p.refreshAt != 0 && p.Fleet.Now >= p.refreshAt && p.Up() && !p.Full() {
		p.AskStatus()
	}
}

// viewed parses the peer's reply to AskView into p.View. A peer that refuses the question, as for a missing permission,
// is assumed to have this sentinel's address and quorum.
func (p *Peer) viewed(r Reply) {
	f := p.Fleet
	v := &p.View
	failingSince := p.View.FailingSince
	*v = (View{Asked: v.Asked, Heard: f.Now})
	if r.Failed() {
		if !strings.HasPrefix(r.Text, "-ERR") {
			v.Addr = f.Address()
			v.Quorum = f.Config.Quorum
			v.Known = len(f.Peers) + 1
		}
		return
	}
	fields := r.fields()
	number := func(name string) int { return int(min(unsigned(fields[name]), math.MaxInt-1)) }
	flags := strings.Split(fields["flags"], ",")
	v.Addr, v.ConfigEpoch = ledger.Addr{Host: fields["ip"], Port: number("port")}, ledger.Epoch(number("config-epoch"))
	v.Quorum = number("quorum")
	v.Known = number("num-other-sentinels") + 1
	v.Down = slices.Contains(flags, "s_down")
	v.Disconnected, p.Shared = slices.Contains(flags, "disconnected"), p.Shared || f.Same(v.Addr, f.Address())
	if !slices.Contains(flags, "failover_in_progress") {
		return
	}
	v.FailingSince = cmp.Or(failingSince, f.Now)
	if v.ConfigEpoch > f.Config.ConfigEpoch && v.ConfigEpoch == p.Hello.ConfigEpoch {
		// The sentinel that drives a failover shows the old primary until all replicas follow, but its hellos name the new
		// one.
		v.Addr = p.Hello.Primary
	}
}

// The methods below implement the interface [endpoint], through which a link sees the process at its other end.

func (s *Sentinel) setup(c env.Conn) [][]string { return [][]string{setName(s.link.env.ID, c)} }

// Renamed returns command unchanged, since rename-command does not apply to sentinels.
func (s *Sentinel) Renamed(command []string) []string { return command }

func (s *Sentinel) question() []string { return []string{"PING"} }

func (s *Sentinel) authProblem() *warning.Kind { return warning.SentinelPass }

func (s *Sentinel) touch() {
	for _, p := range s.peers {
		p.Fleet.Timer.Touch()
	}
}

func (s *Sentinel) pace() pace {
	shortest := pace{downAfter: s.peers[0].Fleet.Config.DownAfter}
	for _, p := range s.peers {
		config := &p.Fleet.Config
		shortest.downAfter = min(shortest.downAfter, config.DownAfter)
		shortest.recoverWithin = timers.Sooner(shortest.recoverWithin, config.RecoverWithin)
	}
	return shortest
}

func (s *Sentinel) connected() {
	s.Identity, s.verifying = Identity{}, false
	for _, p := range s.peers {
		p.View = View{}
	}
	s.peers[0].AskStatus()
	s.link.send(func(r Reply) {
		if s.MyID = excerpt(r.Text); s.MyID == s.ID {
			s.proven = s.link.Addr
		}
		s.touch()
	}, []string{"SENTINEL", "MYID"})
}

func (s *Sentinel) ponged(_ string, gap time.Duration) {
	away := gap > 2*s.link.env.Timings.PingPeriod
	if away || gap != 0 && slices.ContainsFunc(s.peers, (*Peer).Down) {
		s.touch()
	}
}
