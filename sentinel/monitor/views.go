package monitor

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"valkey/internal/hosts"
	"valkey/sentinel/ledger"
)

// Field is one field of an instance's record.
type Field struct{ Name, Value string }

// Names are the watched primaries, in order.
func (m *Monitor) Names() (out []string) {
	for _, w := range m.inOrder() {
		out = append(out, w.name)
	}
	return out
}

// ID is this sentinel's myid.
func (m *Monitor) ID() string { return m.id }

// Timings are the periods as DEBUG shows them.
func (m *Monitor) Timings() Timings { return m.timings }

// Global are the settings of the sentinel itself.
func (m *Monitor) Global() Global { return m.global }

// Address is what GET-PRIMARY-ADDR-BY-NAME answers, false for a name that is not watched.
func (m *Monitor) Address(name string) (ledger.Addr, bool) {
	w := m.primaries[name]
	if w == nil {
		return ledger.Addr{}, false
	}
	return m.shown(w.address()), true
}

// Record is a primary's record, false for a name that is not watched.
func (m *Monitor) Record(name string) ([]Field, bool) {
	w := m.primaries[name]
	if w == nil {
		return nil, false
	}
	return w.primary.record(), true
}

// Replicas are the records of a primary's replicas that want to be announced.
func (m *Monitor) Replicas(name string) (out [][]Field, ok bool) {
	w := m.primaries[name]
	if w == nil {
		return nil, false
	}
	for _, i := range byName(w.known()) {
		if i.announced {
			out = append(out, i.record())
		}
	}
	return out, true
}

// Sentinels are the records of the other sentinels of a primary.
func (m *Monitor) Sentinels(name string) (out [][]Field, ok bool) {
	w := m.primaries[name]
	if w == nil {
		return nil, false
	}
	for _, i := range byName(w.sentinels) {
		out = append(out, i.record())
	}
	return out, true
}

// CachedInfo is what INFO-CACHE tells of one instance.
type CachedInfo struct {
	AgeMs int64
	Text  string // "" when it has never answered
}

// InfoCache are the last INFO replies of a primary and its replicas, false for a name that is not watched.
func (m *Monitor) InfoCache(name string) (out []CachedInfo, ok bool) {
	w := m.primaries[name]
	if w == nil {
		return nil, false
	}
	for _, i := range append([]*instance{w.primary}, byName(w.known())...) {
		out = append(out, CachedInfo{AgeMs: i.ago(i.infoAt), Text: i.infoText})
	}
	return out, true
}

// Usable is what CKQUORUM counts, false for a name that is not watched.
func (m *Monitor) Usable(name string) (u Quorum, ok bool) {
	w := m.primaries[name]
	if w == nil {
		return u, false
	}
	u.Usable = 1
	for _, s := range w.sentinels {
		if !s.down() {
			u.Usable++
		}
	}
	known := len(w.sentinels) + 1
	u.Quorum = u.Usable >= w.quorum
	u.Majority = u.Usable >= known/2+1 || m.standing.InContact // which is what counts, whoever else has shown himself
	u.Why = cmp.Or(w.noAuthority(), w.allRefuse())
	u.Group = u.Why == ""
	if u.Group {
		u.Why = w.delay()
	}
	u.Uncounted, u.Steady = w.strangers(), m.standing.Steady
	return u, true
}

// Warnings are what CKQUORUM adds to its verdict: mistakes in settings, and a dead primary's lack of a successor.
func (m *Monitor) Warnings(name string) []string {
	w := m.primaries[name]
	out := slices.Sorted(maps.Values(w.misconfigured()))
	if why := w.noCandidate(); why != "" && w.primary.down() {
		out = append(out, why)
	}
	return out
}

// Quorum is whether a failover could be agreed to now.
type Quorum struct {
	Usable   int  // sentinels that answer, this one included
	Quorum   bool // they are enough to find the primary down
	Majority bool // they are a majority of all that are known
	Group    bool // nothing keeps the group from deciding
	Steady   bool // all votes are cast, and none changes hands
	// Why is what keeps it from that, or else whom it would wait for, with the remedy. Uncounted are sentinels that have
	// shown themselves and count for nothing, each with the cause.
	Why       string
	Uncounted []string
}

// Tilt is whether this sentinel refuses to judge, since when, and how often it did.
func (m *Monitor) Tilt() (tilted bool, since time.Duration, total int) {
	if m.tilted {
		since = m.now - m.tiltSince
	}
	return m.tilted, since, m.tilts
}

// SimulatedFailures are the flags of SIMULATE-FAILURE as INFO shows them.
func (m *Monitor) SimulatedFailures() (flags int) {
	if m.crashAfter.election {
		flags |= 1
	}
	if m.crashAfter.promotion {
		flags |= 2
	}
	return flags
}

// Line is the line of INFO about a primary, without its number.
func (m *Monitor) Line(name string) string {
	w := m.primaries[name]
	if w == nil {
		return ""
	}
	status := "ok"
	switch {
	case w.agreedDown():
		status = "odown"
	case w.primary.down():
		status = "sdown"
	}
	a := m.shown(w.primary.addr)
	return fmt.Sprintf("name=%s,status=%s,address=%s:%d,slaves=%d,sentinels=%d",
		w.name, status, a.Host, a.Port, len(w.known()), len(w.sentinels)+1)
}

// State is what the configuration file has to remember.
func (m *Monitor) State() State {
	s := State{ID: m.id, CurrentEpoch: m.epoch, Global: m.global}
	for _, w := range m.inOrder() {
		p := Settings{
			Name: w.name, Addr: w.fileAddress(), Quorum: w.quorum, DownAfter: w.downAfter,
			FailoverTimeout: w.failoverTimeout, ParallelSyncs: w.parallelSyncs, RebootDownAfter: w.rebootDownAfter,
			MaxLagBytes: w.maxLagBytes, Notification: w.notification, Reconfig: w.reconfig,
			User: w.user, Pass: w.pass, Renamed: w.rename,
			ConfigEpoch: w.configEpoch, LeaderEpoch: w.leaderEpoch,
		}
		for _, i := range append(byName(w.known()), w.primary) {
			if a := m.shown(i.addr); a != p.Addr && m.takes(a.Host) && !slices.Contains(p.Replicas, a) {
				p.Replicas = append(p.Replicas, a)
			}
		}
		for _, i := range byName(w.sentinels) {
			if a := m.shown(i.addr); m.takes(a.Host) {
				p.Sentinels = append(p.Sentinels, KnownSentinel{ID: i.runID, Addr: a})
			}
		}
		s.Primaries = append(s.Primaries, p)
	}
	return s
}

// fileAddress is the primary's address as the file may have it. The group may have agreed on a name that this sentinel
// has not resolved and is not configured to: the last address before it stays in the file, and the log has the name.
func (w *watched) fileAddress() ledger.Addr {
	if a := w.m.shown(w.address()); w.m.takes(a.Host) {
		w.filed = a
	}
	return w.filed
}

// NeedsNames names a primary that is known by a name alone, "" for none: resolve-hostnames has to stay.
func (m *Monitor) NeedsNames() string {
	for _, w := range m.inOrder() {
		if host := w.address().Host; !hosts.IsAddress(host) && m.hosts[host] == "" {
			return w.name
		}
	}
	return ""
}

// ago is how many milliseconds ago a time was; 0 for never, and at least 1 for what was.
func (i *instance) ago(t time.Duration) int64 {
	if t == 0 {
		return 0
	}
	return max(1, (i.m.now - t).Milliseconds())
}

// record is the record of an instance, in stock Sentinel's order.
func (i *instance) record() (out []Field) {
	w, l := i.watched, i.link
	add := func(name, value string) { out = append(out, Field{name, value}) }
	num := func(name string, n int64) { add(name, strconv.FormatInt(n, 10)) }
	a := i.m.shown(i.addr)
	name := i.name()
	if i.kind == Replica {
		name = a.String()
	}
	add("name", name)
	add("ip", a.Host)
	num("port", int64(a.Port))
	add("runid", i.runID)
	add("flags", i.flags())
	num("link-pending-commands", int64(len(l.pending)))
	num("link-refcount", int64(len(l.owners)))
	if f := w.failover(); i.kind == Primary && f != nil {
		add("failover-state", w.failoverState(f))
	}
	num("last-ping-sent", i.ago(l.pingSince))
	num("last-ok-ping-reply", (i.m.now - l.lastGood).Milliseconds())
	num("last-ping-reply", (i.m.now - l.lastPong).Milliseconds())
	if i.down() {
		num("s-down-time", (i.m.now - i.downSince).Milliseconds())
	}
	if i.kind == Primary && w.agreedDown() {
		num("o-down-time", (i.m.now - w.downAgreed).Milliseconds())
	}
	num("down-after-milliseconds", w.downAfter.Milliseconds())
	if i.kind == Sentinel {
		num("last-hello-message", (i.m.now - i.lastHello).Milliseconds())
		leader, epoch := "?", int64(0)
		if p := w.agreed(); w.leader != "" && p != nil && p.Watches(i.runID) {
			leader, epoch = w.leader, int64(w.leaderEpoch)
		}
		add("voted-leader", leader)
		num("voted-leader-epoch", epoch)
		return i.troubleField(out)
	}
	num("info-refresh", i.ago(i.infoAt))
	add("role-reported", map[bool]string{true: "master", false: "slave"}[i.role == rolePrimary])
	num("role-reported-time", (i.m.now - i.roleSince).Milliseconds())
	if i.kind == Replica {
		return i.troubleField(append(out, i.replicaFields()...))
	}
	num("config-epoch", int64(w.configEpoch))
	num("num-slaves", int64(len(w.known())))
	num("num-other-sentinels", int64(len(w.sentinels)))
	num("quorum", int64(w.quorum))
	num("failover-timeout", w.failoverTimeout.Milliseconds())
	num("parallel-syncs", int64(w.parallelSyncs))
	if w.notification != "" {
		add("notification-script", w.notification)
	}
	if w.reconfig != "" {
		add("client-reconfig-script", w.reconfig)
	}
	if w.maxLagBytes != 0 {
		add("max-lag-bytes", strconv.FormatUint(w.maxLagBytes, 10))
	}
	if why := w.obstacle(); why != "" {
		add("failover-obstacle", why)
	}
	if list := w.strangers(); len(list) > 0 {
		add("uncounted-sentinels", strings.Join(list, "; "))
	}
	if list := w.warnings(); len(list) > 0 {
		add("warnings", oneLine(strings.Join(list, "; ")))
	}
	return i.troubleField(out)
}

// troubleField adds why an instance cannot be reached or used, where that is so.
func (i *instance) troubleField(out []Field) []Field {
	if t := i.link.trouble(); t != "" {
		out = append(out, Field{"link-trouble", t})
	}
	return out
}

// replicaFields are the fields that only a replica has.
func (i *instance) replicaFields() []Field {
	host := i.upHost
	if host == "" {
		host = "?"
	}
	announced := "0"
	if i.announced {
		announced = "1"
	}
	return []Field{
		{"master-link-down-time", strconv.FormatInt(i.linkDown.Milliseconds(), 10)},
		{"master-link-status", map[bool]string{true: "ok", false: "err"}[i.linkUp]},
		{"master-host", host},
		{"master-port", itoa(i.upPort)},
		{"slave-priority", itoa(i.priority)},
		{"slave-repl-offset", strconv.FormatUint(i.offset, 10)},
		{"replica-announced", announced},
	}
}

// flags are the flags of an instance, in stock Sentinel's order.
func (i *instance) flags() string {
	w, p := i.watched, i.watched.agreed()
	f := w.failover()
	primary := i.kind == Primary
	list := []struct {
		on   bool
		name string
	}{
		{i.down(), "s_down"},
		{primary && w.agreedDown(), "o_down"},
		{primary, "master"},
		{i.kind == Replica, "slave"},
		{i.kind == Sentinel, "sentinel"},
		{!i.link.ready(), "disconnected"},
		{i.kind == Sentinel && p != nil && p.Reported(i.runID), "master_down"},
		{primary && f != nil, "failover_in_progress"},
		{i.promoted, "promoted"},
		{i.reconf == reconfSent, "reconf_sent"},
		{i.reconf == reconfInProgress, "reconf_inprog"},
		{i.reconf == reconfDone, "reconf_done"},
		{primary && f != nil && (f.Kind == ledger.Manual || f.Kind == ledger.Forced), "force_failover"},
		{primary && f != nil && f.Kind == ledger.Coordinated, "coordinated_failover"},
		{i.scriptKilled, "script_kill_sent"},
		{i.rebootSince != 0, "master_reboot"},
	}
	var on []string
	for _, e := range list {
		if e.on {
			on = append(on, e.name)
		}
	}
	return strings.Join(on, ",")
}

// failoverState is stock Sentinel's word for the step that a failover has reached.
func (w *watched) failoverState(f *ledger.Failover) string {
	switch f.State {
	case ledger.Choosing:
		return "select_slave"
	case ledger.Promoting:
		if f.Driver == w.m.id && w.step.sentAt == 0 && !w.step.handed {
			return "send_slaveof_noone"
		}
		return "wait_promotion"
	default:
		return "reconf_slaves"
	}
}
