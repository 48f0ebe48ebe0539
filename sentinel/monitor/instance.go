package monitor

import (
	"fmt"
	"maps"
	"strings"
	"time"

	"valkey/sentinel/ledger"
)

// Class is what an instance is to this sentinel.
type Class uint8

// The classes of instances.
const (
	Primary Class = iota
	Replica
	Sentinel
)

// role is what an instance says that it is.
type role uint8

const (
	roleUnknown role = iota
	rolePrimary
	roleReplica
)

// reconf is how far a replica has got in following a new primary.
type reconf uint8

const (
	reconfNone reconf = iota
	reconfSent
	reconfInProgress
	reconfDone
)

// instance is a primary, a replica or a sentinel of one watched name. Times are the monitor's; 0 is never.
type instance struct {
	m       *Monitor
	watched *watched
	kind    Class
	addr    ledger.Addr
	runID   string // of a sentinel: its id
	link    *link

	publishAt   time.Duration // the next hello to it
	lastPublish time.Duration
	lastHello   time.Duration // sentinels: heard from it, or met in the file
	shown       bool          // sentinels: a hello was heard
	helloEpoch  ledger.Epoch  // sentinels: the config epoch of the primary that it last told of
	helloAddr   ledger.Addr   // sentinels: and its address
	view        outlook       // sentinels: how one that is no member sees the primary

	downSince   time.Duration // s_down; 0: not
	lastDown    time.Duration // it last went down
	reason      string        // for which it is down
	rebootSince time.Duration // the flag "master_reboot"
	reported    time.Duration // sentinels: its report of the primary was last applied
	noted       time.Duration // why something is not done about it

	met          time.Duration // it became known
	named        time.Duration // replicas: the primary named it last
	scriptKilled bool
	sparedTo     time.Duration // its script may end until then, before it is reported down
	hidden       bool          // replicas: only the group knows it yet
	orderedAt    time.Duration
	correcting   bool // a correction waits for the group to confirm its address

	// What INFO told.
	infoText    string
	infoAt      time.Duration // it came
	infoAsked   time.Duration // when what came had been asked for
	infoSent    time.Duration // the last INFO was sent
	role        role
	roleSince   time.Duration
	linkDown    time.Duration // "master_link_down_since_seconds"
	keepsData   bool          // "replica_keeps_data_seconds": it refuses a primary that came back without data
	unlinked    bool          // it has not been linked to any primary since it started
	loading     bool          // its data is being loaded
	keys        uint64        // in all databases
	aof         bool          // it keeps an append-only file
	begunEmpty  bool          // it loaded no key from a data file when it started
	durable     bool          // it keeps data on its disk
	proven      string        // the process that was a copy before it restarted, whatever it is by now
	linkUp      bool
	upHost      string // the primary that a replica names
	upPort      int
	upSince     time.Duration // it has named it
	priority    int
	offset      uint64
	announced   bool
	hasFailover bool // it knows FAILOVER
	failingOver bool // and one is going on
	failSince   time.Duration
	alone       bool          // nobody copies it
	downstream  []ledger.Addr // the replicas that it lists
	replID      string
	replID2     string
	secondEnd   int64  // second_repl_offset
	replEnd     uint64 // "master_repl_offset"
	epochAware  bool   // it refuses orders of an older epoch than the one that it obeyed last
	roleEpoch   ledger.Epoch

	promoted     bool
	unpromotable bool // it has refused a promotion
	reconf       reconf
	reconfSince  time.Duration
}

// newInstance makes an instance and its link.
func (w *watched) newInstance(kind Class, addr ledger.Addr, runID string) *instance {
	i := &instance{
		m: w.m, watched: w, kind: kind, addr: addr, runID: runID, priority: 100, announced: true,
		role: [...]role{rolePrimary, roleReplica, roleUnknown}[kind], roleSince: w.m.now, upSince: w.m.now,
		failSince: w.m.now, met: w.m.now, lastPublish: w.m.now, publishAt: w.m.now, lastHello: w.m.now,
	}
	w.m.known += w.lineBytes()
	if kind == Sentinel {
		if l := w.m.peers[runID]; l != nil {
			l.owners = append(l.owners, i)
			i.link = l
			return i
		}
	}
	i.link = w.m.newLink(i)
	if kind == Sentinel {
		w.m.peers[runID] = i.link
	}
	return i
}

// drop lets the instance go.
func (i *instance) drop() {
	i.m.known -= i.watched.lineBytes()
	i.link.release(i)
}

// lineBytes is what the file may need for an instance: a byte of the name takes four at most.
func (w *watched) lineBytes() int { return knownLineBytes + 4*len(w.name) }

// full tells whether the file has no room for another instance.
func (w *watched) full() bool { return w.m.known+w.lineBytes() > knownBytesMax }

// down tells whether this sentinel finds it down.
func (i *instance) down() bool { return i.downSince != 0 }

// gone tells whether it is down for its silence: one that is for another reason may take writes.
func (i *instance) gone() bool { return i.down() && i.silence() >= i.watched.downAfter }

// upstream is the primary that a replica names.
func (i *instance) upstream() ledger.Addr { return ledger.Addr{Host: i.upHost, Port: i.upPort} }

// name is what records and events call it.
func (i *instance) name() string {
	switch i.kind {
	case Primary:
		return i.watched.name
	case Sentinel:
		return i.runID
	default:
		return i.addr.String()
	}
}

// label is how events name it.
func (i *instance) label() string {
	kind := [...]string{"master", "slave", "sentinel"}[i.kind]
	a := i.m.shown(i.addr)
	name := i.name()
	if i.kind == Replica {
		name = a.String()
	}
	s := fmt.Sprintf("%s %s %s %d", kind, name, a.Host, a.Port)
	if i.kind != Primary {
		p := i.m.shown(i.watched.primary.addr)
		s += fmt.Sprintf(" @ %s %s %d", i.watched.name, p.Host, p.Port)
	}
	return s
}

// refrain says, once a while, why something is not done about the instance.
func (i *instance) refrain(what, why string) {
	if i.noted == 0 || i.m.now-i.noted >= noteEvery {
		i.noted = i.m.now
		i.m.do(Note{Warning, fmt.Sprintf("%s is %s: %s", i.label(), what, why)})
	}
}

// event emits an event about an instance, unless only the group knows it.
func (m *Monitor) event(level Level, name string, i *instance, format string, args ...any) {
	if i.hidden {
		return
	}
	m.tell(level, name, i.watched, i.label()+fmt.Sprintf(format, args...))
}

// tell emits an event about a primary, or about the sentinel itself for nil. Warnings about a primary go to its
// notification script.
func (m *Monitor) tell(level Level, name string, w *watched, payload string) {
	m.do(Emit{Level: level, Name: name, Payload: payload})
	if level == Warning && w != nil && w.notification != "" {
		m.do(Script{Path: w.notification, Args: []string{name, payload}})
	}
}

// setup are the first commands on a connection.
func (i *instance) setup(c Conn) (out [][]string) {
	user, pass := i.watched.user, i.watched.pass
	switch {
	case i.kind == Sentinel:
	case pass != "" && user != "":
		out = append(out, i.renamed([]string{"AUTH", user, pass}))
	case pass != "":
		out = append(out, i.renamed([]string{"AUTH", pass}))
	}
	kind := [...]string{"cmd", "pubsub"}[c]
	out = append(out, i.renamed([]string{"CLIENT", "SETNAME", "sentinel-" + i.m.id[:min(8, len(i.m.id))] + "-" + kind}))
	if c == PubSub {
		out = append(out, i.renamed([]string{"SUBSCRIBE", HelloChannel}))
	}
	return out
}

// renamed puts in the name that the servers know a command by. Sentinels know their own.
func (i *instance) renamed(command []string) []string {
	if i.kind == Sentinel {
		return command
	}
	if to, ok := i.watched.rename[strings.ToUpper(command[0])]; ok {
		return append([]string{to}, command[1:]...)
	}
	return command
}

// shown is an address as events, records and messages show it.
func (m *Monitor) shown(a ledger.Addr) ledger.Addr {
	names := m.global.AnnounceHostnames && m.global.ResolveHostnames
	if ip := m.hosts[a.Host]; ip != "" && !names {
		a.Host = ip
	} else if name := m.given[a]; names && name != "" && m.hosts[name] == a.Host {
		a.Host = name
	}
	return a
}

// same tells whether two addresses mean the same place: by what the names stand for where that is known.
func (m *Monitor) same(a, b ledger.Addr) bool {
	return a.Port == b.Port && m.place(a.Host) == m.place(b.Host)
}

func (m *Monitor) place(host string) string {
	if ip := m.hosts[host]; ip != "" {
		return ip
	}
	return strings.ToLower(host)
}

// resolved takes in what a name means, and connects again where that has changed.
func (m *Monitor) resolved(ev Resolved) {
	if ev.IP == "" || m.hosts[ev.Host] == ev.IP {
		return
	}
	if _, known := m.hosts[ev.Host]; !known && len(m.hosts) >= hostsMax {
		m.forgetHosts()
	}
	m.hosts[ev.Host] = ev.IP
	m.touchAll()
}

// forgetHosts forgets the names that no instance has.
func (m *Monitor) forgetHosts() {
	used := map[string]bool{}
	for _, l := range m.links {
		used[l.addr.Host] = true
	}
	for _, w := range m.primaries {
		used[w.was.Host], used[w.filed.Host], used[w.address().Host] = true, true, true
		for _, i := range w.replicas {
			used[i.upHost] = true
		}
	}
	maps.DeleteFunc(m.given, func(a ledger.Addr, _ string) bool { return !used[a.Host] })
	for _, name := range m.given {
		used[name] = true
	}
	maps.DeleteFunc(m.hosts, func(host, _ string) bool { return !used[host] })
}

// silence is how long it owes an answer.
func (i *instance) silence() time.Duration {
	switch l := i.link; {
	case l.pingSince != 0:
		return i.m.now - l.pingSince
	case !l.ready():
		return i.m.now - l.lastGood
	}
	return 0
}

// ask sends an INFO when the last one is a period ago, and says when the next is due. One that has no reply yet is
// waited for, unless it was sent before its answer could count.
func (i *instance) ask(period time.Duration) (next time.Duration) {
	now := i.m.now
	if !i.link.conns[Commands].up || i.link.full() {
		return now + i.m.timings.PingPeriod
	}
	next = max(i.infoSent, i.infoAt) + period
	if i.infoSent >= i.watched.askSince && i.infoWaiting() {
		next = i.infoSent + max(period, i.m.timings.PingPeriod)
	}
	if i.infoSent == 0 || next <= now {
		i.infoSent = now
		i.link.send(i, askedInfo, nil, []string{"INFO"})
		next = now + max(period, wakeMin)
	}
	return next
}

// infoWaiting tells whether an INFO has no reply yet.
func (i *instance) infoWaiting() bool {
	for _, s := range i.link.pending {
		if s.what == askedInfo && s.from == i {
			return true
		}
	}
	return false
}
