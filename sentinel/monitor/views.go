package monitor

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"valkey/internal/hosts"
	"valkey/protocol/outlook"
	"valkey/sentinel/ledger"
	"valkey/sentinel/monitor/failover"
	"valkey/sentinel/monitor/observe"
	"valkey/sentinel/warning"
)

// The accessors that take a primary's name also return false if that primary is not watched.

// Names are the watched primaries, in order.
func (m *Monitor) Names() []string { return slices.Sorted(maps.Keys(m.watches)) }

// Timings returns the periods that SENTINEL DEBUG shows.
func (m *Monitor) Timings() Timings { return m.world.Timings }

// view calls read on the state of the monitored primary with the given name; ok is false if there is no such primary.
func view[T any](m *Monitor, name string, read func(*watch) T) (value T, ok bool) {
	if w := m.watches[name]; w != nil {
		return read(w), true
	}
	return value, false
}

// Address is what GET-PRIMARY-ADDR-BY-NAME answers.
func (m *Monitor) Address(name string) (ledger.Addr, bool) {
	return view(m, name, func(w *watch) ledger.Addr { return m.world.Shown(w.fleet.Address()) })
}

// Holds reports whether front ports are to hold their requests back, since the old server of a move is about to hand
// over.
func (m *Monitor) Holds(name string) (holds, ok bool) {
	return view(m, name, func(w *watch) bool { return failover.Holds(w.fleet) })
}

// Pauses reports whether this sentinel hands over to the old server of a move, and has that pause for subscribers.
func (m *Monitor) Pauses(name string) (pauses, ok bool) {
	return view(m, name, func(w *watch) bool { return w.driver.Pauses() })
}

// Record returns the fields of the reply to SENTINEL PRIMARY.
func (m *Monitor) Record(name string) ([]Field, bool) { return view(m, name, (*watch).primaryRecord) }

// Replicas returns the records for SENTINEL REPLICAS. Outside a move it leaves out those with replica-announced no.
func (m *Monitor) Replicas(name string) ([][]Field, bool) {
	return view(m, name, func(w *watch) (out [][]Field) {
		for _, s := range w.fleet.Listed() {
			if w.move.isShown(s) {
				out = append(out, w.replicaRecord(s))
			}
		}
		return out
	})
}

// Sentinels are the records of the other sentinels of a primary.
func (m *Monitor) Sentinels(name string) ([][]Field, bool) {
	return view(m, name, func(w *watch) (out [][]Field) {
		for _, p := range byID(w.fleet.Peers) {
			out = append(out, w.peerRecord(p))
		}
		return out
	})
}

func byID(peers []*observe.Peer) []*observe.Peer {
	return slices.SortedFunc(slices.Values(peers), func(a, b *observe.Peer) int { return cmp.Compare(a.ID, b.ID) })
}

// Remarks are the warnings that this sentinel has lately logged about a primary, oldest first.
func (m *Monitor) Remarks(name string) ([]Remark, bool) {
	return view(m, name, func(w *watch) []Remark { return w.fleet.Warnings.Remarks() })
}

// CachedInfo is what INFO-CACHE shows of one server.
type CachedInfo struct {
	AgeMs int64
	// Text is the server's last INFO reply; "" if it has never answered.
	Text string
	// Rejections are what that reply shows in comparison with those before it. INFO-CACHE leaves them out.
	Rejections []Rejection
}

// Rejection is a way in which a primary turns clients away.
type Rejection = observe.Rejection

// The values of Rejection.
const (
	RejectsConnections = observe.RejectsConnections
	RejectsForMemory   = observe.RejectsForMemory
	RejectsForReplicas = observe.RejectsForReplicas
)

// InfoCache are the last INFO replies of a primary and its replicas.
func (m *Monitor) InfoCache(name string) ([]CachedInfo, bool) {
	return view(m, name, func(w *watch) (out []CachedInfo) {
		for _, s := range slices.Insert(w.fleet.Listed(), 0, w.fleet.Current()) {
			out = append(out, CachedInfo{AgeMs: ageMs(m.world.Now, s.InfoAt), Text: s.InfoText, Rejections: s.Rejections()})
		}
		return out
	})
}

// Quorum is the result of CKQUORUM: whether the sentinels could agree on a failover now, and carry it out.
type Quorum struct {
	// Usable counts the sentinels that could do their part of a failover, this one included.
	Usable int
	// Quorum is set if enough sentinels answer to declare the primary down.
	Quorum bool
	// Majority is set if the sentinels that answer are a majority of all known ones, or if this sentinel is in contact
	// with its Raft group.
	Majority bool
	// Group is set if nothing keeps the group from deciding on a failover, or the servers from obeying it.
	Group bool
	// Paused is set if Group is false only because automatic failovers are paused.
	Paused bool
	// Steady is set if all voters of the group are present, and no voter is being replaced by another member.
	Steady bool
	// Why says what prevents a failover if Group is false. Otherwise it names the sentinels outside the group that a
	// failover would wait for, if any.
	Why string
	// Uncounted describes the sentinels that send hellos but cannot be asked who they are, and so are not counted.
	Uncounted string
	// Warnings has whatever else an operator should know.
	Warnings string
}

// Usable returns what CKQUORUM reports. As with stock Sentinel, having too few replicas for a failover is only a
// warning, not a failure, while the primary serves.
func (m *Monitor) Usable(name string) (Quorum, bool) {
	return view(m, name, func(w *watch) Quorum {
		f := w.fleet
		d := w.diagnosis
		n := d.roll.Count()
		obstacle, warnings := cmp.Or(d.noAuthority(), w.owner.Obstacle()), d.mistakes()
		if obstacle.Kind == warning.AmongStock && d.stockDecides() {
			obstacle, warnings = warning.Warning{}, append(warnings, obstacle)
		}
		obstacle = cmp.Or(obstacle, d.misdirection())
		if w.pauses.Hold() {
			warnings = append(warnings, w.owner.Unwritable())
		} else {
			obstacle = cmp.Or(obstacle, w.owner.Unwritable())
		}
		outage := d.losses().ofPrimary()
		if !lacksServers(outage) || w.chooser.Spoiled() {
			obstacle = cmp.Or(obstacle, outage)
		}
		obstacle = cmp.Or(obstacle, w.owner.Unserved())
		isDown := f.Primary.Down()
		if isDown && f.Current().Down() {
			obstacle = cmp.Or(obstacle, w.chooser.Obstacle())
		}
		if !w.pauses.Hold() {
			obstacle = cmp.Or(obstacle, w.owner.Awaited())
		}
		warnings = slices.DeleteFunc(warnings, func(w warning.Warning) bool { return w.Kind == outage.Kind })
		switch {
		case outage == obstacle:
		case isDown:
			warnings = append(warnings, outage)
		case outage.Kind != warning.NoReplica:
			// A primary without any known replica gets no warning, so that the reply is stock Sentinel's.
			warnings = slices.Insert(warnings, 0, outage.WithoutForce())
		}
		paused := !obstacle.Found() && w.pauses.Standing() != nil
		if paused {
			obstacle = w.pauses.Obstacle()
		} else {
			warnings = append(warnings, w.pauses.Obstacle())
		}
		if login := d.loginTrouble(); login != obstacle {
			warnings = append(warnings, login)
		}
		texts := slices.DeleteFunc([]string{warning.Join(warnings...), d.clusterWarnings()}, func(text string) bool {
			return text == ""
		})
		// In a group, a lack of reports is an obstacle, for which a command may wait. Beside stock sentinels nothing else
		// shows it.
		hasQuorum := n.Watching >= f.Config.Quorum || f.Standing.Formed && n.Answering >= f.Config.Quorum
		return Quorum{
			Usable: n.Usable, Quorum: hasQuorum, Majority: 2*n.Answering > len(f.Peers)+1 || f.Standing.InContact,
			Group: !obstacle.Found(), Paused: paused, Steady: f.Standing.Steady,
			Why:       cmp.Or(obstacle, w.outsiders.Rival()).String(),
			Uncounted: warning.Join(w.outsiders.Uncounted()...), Warnings: strings.Join(texts, "; "),
		}
	})
}

// Readiness returns what this sentinel tells the others about its own ability to take part in failovers.
func (m *Monitor) Readiness() *outlook.Readiness {
	r := m.caller.Readiness()
	for _, w := range m.inOrder() {
		r.Add(w.fleet.Name, w.diagnosis.roll.Watch())
	}
	return &r
}

// Refreshed reports whether a FAILOVER FORCE that arrived at the time since has no reason to wait for more reports.
func (m *Monitor) Refreshed(name string, since time.Duration) bool {
	w := m.watches[name]
	return w == nil || w.fleet.Failover() != nil || w.owner.Situation.IsKnownSince(since)
}

// Settled reports whether a newly formed group is ready for FAILOVER FORCE on the named primary. The group must list
// this sentinel as a watcher, and all members must understand the log records that FORCE needs. In strict mode it must
// also have gained the right to issue in-sync sets, unless only an operator can make that possible.
func (m *Monitor) Settled(name string) bool {
	settled, _ := view(m, name, func(w *watch) bool {
		f, o := w.fleet, w.owner
		claiming := o.Situation.Promised() && !o.Situation.Owns() && !o.Obstacle().Found()
		return f.Standing.InContact && f.Agreed != nil && f.AgreedLevel >= 2 && !claiming
	})
	return settled
}

// Control is how operators have restricted the failovers of a primary.
type Control struct {
	Paused bool
	// ByBudget is set if a spent failover budget caused the pause, and not an operator.
	ByBudget bool
	// Reason is the reason that was given for the pause.
	Reason string
	// Left is the remaining time of the pause; 0 if it has no limit.
	Left time.Duration

	// Budget is this sentinel's limit on automatic failovers per time window; zero for none.
	Budget Budget
	// Spent is how many automatic failovers count against Budget.
	Spent int

	// Target is the operator's target for the failover in progress; zero for none.
	Target ledger.Addr
	// CrashAfter is this sentinel's crash-after-milliseconds; 0 means off.
	CrashAfter time.Duration
}

// Control returns the pause, failover budget, failover target and crash-after setting of the named primary.
func (m *Monitor) Control(name string) (Control, bool) { return view(m, name, (*watch).control) }

func (w *watch) control() Control {
	f := w.fleet
	c := Control{Budget: f.Config.Budget, CrashAfter: f.Config.CrashAfter}
	c.Left, c.Spent = w.pauses.Left(), len(w.pauses.Spent())
	if p := w.pauses.Standing(); p != nil {
		c.Paused = true
		c.ByBudget = p.Budget != 0
		c.Reason = p.Reason
	}
	if fo := f.Failover(); fo != nil {
		c.Target = f.Shown(fo.Target)
	}
	return c
}

// Tilt returns whether this sentinel is in TILT mode, for how long it has been, and how often it has entered that mode.
func (m *Monitor) Tilt() (tilted bool, since time.Duration, total int) {
	if m.world.Tilted {
		since = m.world.Now - m.tilt.since
	}
	return m.world.Tilted, since, m.tilt.total
}

// SimulatedFailures are the flags of SIMULATE-FAILURE as INFO shows them.
func (m *Monitor) SimulatedFailures() int {
	bit := map[bool]int{true: 1}
	return bit[m.crashes.AfterElection] | bit[m.crashes.AfterPromotion]<<1
}

// Line returns the text about the named primary in INFO, without the numbered key before it; "" if the primary is not
// watched.
func (m *Monitor) Line(name string) string {
	line, _ := view(m, name, func(w *watch) string {
		f := w.fleet
		a := m.world.Shown(w.fleet.Current().Addr)
		status := "ok"
		if f.AgreedDown() {
			status = "odown"
		} else if f.Current().Down() {
			status = "sdown"
		}
		return fmt.Sprintf("name=%s,status=%s,address=%s:%d,slaves=%d,sentinels=%d",
			name, status, a.Host, a.Port, len(f.Listed()), len(f.Peers)+1)
	})
	return line
}

// State returns what the configuration file has to store. The group may have agreed on a host name that this sentinel
// may not use, because resolve-hostnames is off. The file then keeps the previous address, and only the group's log has
// the name.
func (m *Monitor) State() State {
	state := State{ID: m.world.ID, CurrentEpoch: m.world.Epoch, Global: m.world.Global}
	for _, w := range m.inOrder() {
		f := w.fleet
		if a := f.Shown(f.Address()); f.Accepts(a.Host) {
			f.Config.Addr = a
		}
		p := f.Config
		for _, s := range append(f.Listed(), f.Current()) {
			if a := f.Shown(s.Addr); a != p.Addr && f.Accepts(a.Host) && !slices.Contains(p.Replicas, a) {
				p.Replicas = append(p.Replicas, a)
			}
		}
		for _, peer := range byID(f.Peers) {
			if a := f.Shown(peer.Addr); f.Accepts(a.Host) {
				p.Sentinels = append(p.Sentinels, KnownSentinel{ID: peer.ID, Addr: a})
			}
		}
		state.Primaries = append(state.Primaries, p)
	}
	return state
}

// NeedsNames returns the name of a primary that is known only by a host name, or "". While there is one,
// resolve-hostnames must stay on.
func (m *Monitor) NeedsNames() string {
	for _, w := range m.inOrder() {
		host := w.fleet.Address().Host
		movesByName := w.fleet.IsMoving() && !hosts.IsAddress(w.fleet.Config.MoveFrom.Host)
		if !hosts.IsAddress(host) && m.world.Hosts[host] == "" || movesByName {
			return w.fleet.Name
		}
	}
	return ""
}
