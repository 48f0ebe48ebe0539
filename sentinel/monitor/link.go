package monitor

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"valkey/internal/hosts"
	"valkey/sentinel/ledger"
)

// HelloChannel is where sentinels show themselves.
const HelloChannel = "__sentinel__:hello"

// asked is what a command on a link was for.
type asked uint8

const (
	askedPing asked = iota
	askedInfo
	askedPublish
	askedProbe   // is a sentinel one of ours?
	askedMyID    // who is it?
	askedAddress // where does it want to be reached?
	askedView    // how does it see the primary?
	askedOrder   // a reconfiguration, whose effect is seen in INFO alone
	askedHand    // the hand-over, whose EXEC says whether it began
	askedScript  // SCRIPT KILL
)

// sent is a command that has no reply yet.
type sent struct {
	what asked
	at   time.Duration
	from *instance
	then func(Reply)
}

// connection is one of a link's two.
type connection struct {
	wanted   bool // Connect was said
	urgent   bool // it was dialled for a link that is quick
	up       bool
	since    time.Duration // it is wanted or up
	informed bool          // an INFO was answered on it
}

// link is how an instance is reached, and how long it has been silent. All primaries share the link to a sentinel.
type link struct {
	m      *Monitor
	id     LinkID
	addr   ledger.Addr
	owners []*instance
	slot   slot

	conns   [2]connection
	localIP string
	pending map[uint64]sent

	lastTry      [2]time.Duration // to make each connection; 0: never
	lostAt       time.Duration    // the command connection broke; 0 while it is up
	pingSince    time.Duration    // the oldest PING without a valid answer; 0: none
	lastPing     time.Duration
	lastPong     time.Duration  // any answer to PING
	lastGood     time.Duration  // a valid one
	busy         bool           // the last answer was that a script runs
	lastActivity time.Duration  // on the hello channel
	named        time.Duration  // sentinels: a hello of it named this address
	troubles     [faults]string // why it cannot be reached or used, by what fails
	refusedAt    time.Duration  // an order, if that is among them

	// What a sentinel said.
	ours   bool   // it answered the probe as a sentinel of ours does
	group  string // then its group
	active bool   // which could decide
	level  int    // of the ledger's records that it reads
	probed string // what else it answered
	myID   string
	proven ledger.Addr // where the sentinel that is meant last said so itself
}

// newLink makes a link for an instance. The clock of its silence begins now, as if a PING had just been sent.
func (m *Monitor) newLink(i *instance) *link {
	l := &link{
		m: m, id: LinkID(m.next()), addr: i.addr, owners: []*instance{i}, pending: map[uint64]sent{},
		pingSince: m.now, lastPong: m.now, lastGood: m.now, named: m.now,
	}
	l.slot = slot{order: uint64(l.id), run: l.run}
	m.links[l.id] = l
	l.touch()
	return l
}

// touch makes the link be looked at in this Step, unless it is closed.
func (l *link) touch() {
	if l.m.links[l.id] == l {
		l.m.due.set(&l.slot, l.m.now)
	}
}

// touchOwners has every primary that uses the link looked at in this Step.
func (l *link) touchOwners() {
	for _, i := range l.owners {
		i.watched.touch()
	}
}

// ready tells whether everything that the instance's kind needs is connected.
func (l *link) ready() bool {
	return l.conns[Commands].up && (l.owners[0].kind == Sentinel || l.conns[PubSub].up)
}

// downAfter is the shortest patience of those who share the link.
func (l *link) downAfter() time.Duration {
	d := l.owners[0].watched.downAfter
	for _, i := range l.owners[1:] {
		d = min(d, i.watched.downAfter)
	}
	return d
}

// release takes an owner away, and closes the link of none.
func (l *link) release(i *instance) {
	for n, o := range l.owners {
		if o == i {
			l.owners = append(l.owners[:n:n], l.owners[n+1:]...)
			break
		}
	}
	if len(l.owners) > 0 {
		return
	}
	l.close(Commands)
	l.close(PubSub)
	l.m.due.drop(&l.slot)
	delete(l.m.links, l.id)
	if l.m.peers[i.runID] == l {
		delete(l.m.peers, i.runID)
	}
}

// close gives a connection up; it is made again in its time.
func (l *link) close(c Conn) {
	if l.conns[c].wanted {
		l.m.do(Disconnect{Link: l.id, Conn: c})
		l.lost(c)
	}
}

// reset closes both connections, to make them again at once: with other credentials, or to another address.
func (l *link) reset() {
	l.close(Commands)
	l.close(PubSub)
	l.lastTry = [2]time.Duration{}
	l.touch()
}

// renew counts the instance's silence from now on, and tries to reach it at once: others have just seen it alive.
func (l *link) renew() {
	l.lastGood = l.m.now
	if l.pingSince != 0 {
		l.pingSince = l.m.now
	}
	l.lastTry = [2]time.Duration{}
	l.touch()
}

func (l *link) lost(c Conn) {
	if c == Commands && l.conns[c].up {
		l.lostAt = l.m.now
		if l.pingSince == 0 {
			l.pingSince = l.m.now // from here on the instance owes an answer
		}
	}
	l.conns[c] = connection{}
	if c == Commands {
		clear(l.pending)
	}
}

// run keeps the connections and the PINGs going.
func (l *link) run() {
	wake := l.m.now + time.Hour
	at := func(t time.Duration) { wake = min(wake, t) }
	now, t := l.m.now, l.m.timings
	for _, c := range l.missing() {
		period := t.PingPeriod
		if c == Commands && l.quick() {
			period = min(period, redialQuick)
			if !l.conns[c].urgent {
				l.close(c) // the kernel retries an ordinary dial only after seconds
			}
		}
		// Each in its own time: one that breaks right after the other must not wait for the other's next try.
		if l.lastTry[c] == 0 || now-l.lastTry[c] >= period {
			l.connect(c)
		}
		at(l.lastTry[c] + period)
	}
	l.closeSilent(at)
	if l.conns[Commands].up {
		period := min(l.downAfter(), t.PingPeriod)
		next := max(l.lastPong+period, l.lastPing+period/2)
		if l.full() {
			next = now + period
		} else if next <= now {
			l.ping()
			next = now + period/2
		}
		at(next)
	}
	l.m.due.set(&l.slot, max(wake, now+wakeMin))
}

// missing are the connections that there should be and are not up.
func (l *link) missing() (out []Conn) {
	for _, c := range []Conn{Commands, PubSub} {
		if !l.conns[c].up && l.addr.Port != 0 && (c == Commands || l.owners[0].kind != Sentinel) {
			out = append(out, c)
		}
	}
	return out
}

// connect begins to make a connection, unless one is being made.
func (l *link) connect(c Conn) {
	l.lastTry[c] = l.m.now
	if l.conns[c].wanted {
		return
	}
	if c == Commands && l.m.global.ResolveHostnames && !hosts.IsAddress(l.addr.Host) {
		l.m.do(Resolve{Host: l.addr.Host})
	}
	l.conns[c] = connection{wanted: true, urgent: l.quick(), since: l.m.now}
	l.m.do(Connect{
		Link: l.id, Conn: c, Addr: l.addr, Setup: l.owners[0].setup(c), Sentinel: l.owners[0].kind == Sentinel,
		Urgent: l.conns[c].urgent,
	})
}

// closeSilent closes connections that look alive and are not.
func (l *link) closeSilent(at func(time.Duration)) {
	now, t := l.m.now, l.m.timings
	if c := l.conns[Commands]; c.up && l.pingSince != 0 {
		half := l.downAfter() / 2
		when := max(l.pingSince+half, l.lastPong+half)
		if !l.predatesDeposal() {
			when = max(when, c.since+t.MinLinkReconnectPeriod)
		}
		if when < now {
			l.close(Commands)
			l.touchOwners()
			at(now + wakeMin)
		} else {
			at(when + wakeMin)
		}
	}
	if c := l.conns[PubSub]; c.up {
		when := max(c.since+t.MinLinkReconnectPeriod, l.lastActivity+3*t.PublishPeriod)
		if when < now {
			l.close(PubSub)
			l.touchOwners()
			at(now + wakeMin)
		} else {
			at(when + wakeMin)
		}
	}
}

// predatesDeposal reports whether the server was deposed after the command connection was made. When a cut ends, a new
// connection reaches it at once, where TCP takes seconds to try the old one again.
func (l *link) predatesDeposal() bool {
	i := l.owners[0]
	p := i.watched.agreed()
	return i.kind != Sentinel && p != nil && p.HasDeposed(i.addr) && l.conns[Commands].since < i.watched.movedAt
}

// full tells whether so much is unanswered that nothing is sent that can wait.
func (l *link) full() bool { return len(l.pending) >= pendingMax*len(l.owners) }

// ping sends a PING.
func (l *link) ping() {
	l.lastPing = l.m.now
	if l.pingSince == 0 {
		l.pingSince = l.m.now
	}
	l.send(l.owners[0], askedPing, nil, []string{"PING"})
}

// send sends commands, under the names that the instance knows them by.
func (l *link) send(from *instance, what asked, then func(Reply), commands ...[]string) {
	seq := l.m.next()
	l.pending[seq] = sent{what: what, at: l.m.now, from: from, then: then}
	for n, c := range commands {
		commands[n] = from.renamed(c)
	}
	l.m.do(Send{Link: l.id, Seq: seq, Commands: commands})
}

func (l *link) up(ev LinkUp) {
	if !l.conns[ev.Conn].wanted {
		return
	}
	l.conns[ev.Conn].up, l.conns[ev.Conn].since = true, l.m.now
	if ev.Conn == PubSub {
		l.lastActivity = l.m.now
		if l.conns[Commands].up {
			l.went(faultConnect, "", "")
		}
	} else {
		l.localIP, l.lostAt = ev.LocalIP, 0
		l.troubles = [faults]string{faultSubscribe: l.troubles[faultSubscribe]}
		l.ping()
		if i := l.owners[0]; i.kind == Sentinel {
			l.ours, l.group, l.active, l.probed, l.myID = false, "", false, "", ""
			for _, o := range l.owners {
				o.view = outlook{shared: o.view.shared}
			}
			l.send(i, askedProbe, nil, []string{"SENTINEL", "QUORUM", "STATUS"})
			l.send(i, askedMyID, nil, []string{"SENTINEL", "MYID"})
		} else {
			i.infoSent = 0 // it may have restarted, and its replicas hold another history soon
		}
	}
	l.touch()
	l.touchOwners()
}

func (l *link) down(ev LinkDown) {
	c := l.conns[ev.Conn]
	if !c.wanted {
		return
	}
	if !c.up {
		kind := [...]string{"-cmd-link-reconnection", "-pubsub-link-reconnection"}[ev.Conn]
		l.m.event(Debug, kind, l.owners[0], " #%s", ev.Reason)
		l.went(faultConnect, "cannot be reached", ev.Reason)
	} else if ev.Conn == PubSub && strings.Contains(ev.Reason, "refused: ") {
		l.went(faultSubscribe, "does not let hellos be heard", ev.Reason)
	}
	l.lost(ev.Conn)
	l.touch()
	if c.up || l.owners[0].kind != Sentinel { // of a sentinel that is not there a try tells nothing new
		l.touchOwners()
	}
}

// reply takes in an answer.
func (l *link) reply(ev Reply) {
	s, ok := l.pending[ev.Seq]
	if !ok {
		return
	}
	delete(l.pending, ev.Seq)
	switch s.what {
	case askedPing:
		l.pong(ev.Text)
	case askedInfo:
		if refused := strings.HasPrefix(ev.Text, "-"); refused {
			l.went(faultInfo, "refuses INFO", ev.Text)
		} else if l.went(faultInfo, "", ""); s.from.link == l {
			s.from.info(ev.Text, s.at)
		}
	case askedPublish:
		if strings.HasPrefix(ev.Text, "-") && s.from.link == l {
			s.from.publishAt = l.m.now + publishRetry
			l.went(faultHello, "refuses PUBLISH, so other sentinels cannot discover this one", ev.Text)
		} else {
			s.from.lastPublish = l.m.now
			l.went(faultHello, "", "")
		}
	case askedOrder, askedHand:
		if why := refusal(ev); why == "" || forbids(why) {
			l.refusedAt = l.m.now
			l.went(faultOrder, "refused an order", why)
		}
	case askedProbe:
		l.level = levelOf(ev.Items)
		l.m.upgrade()
		f := fields(ev.Items)
		l.group, l.ours = f["group-id"]
		l.active, l.probed = f["in-contact"] == "yes", ev.Text[:min(len(ev.Text), probedMax)]
	case askedMyID:
		if l.myID = ev.Text[:min(len(ev.Text), probedMax)]; l.myID == l.owners[0].runID {
			l.proven = l.addr
		}
	case askedView:
		if s.from.link == l {
			s.from.saw(ev)
		}
	}
	if s.then != nil {
		s.then(ev)
	}
	if s.what != askedPing && s.what != askedPublish {
		s.from.watched.touch()
	}
}

// levelOf is the level of records that a sentinel reads, as its status says; older ones say nothing.
func levelOf(status []string) int {
	if i := slices.Index(status, "ledger-level"); i >= 0 && i+1 < len(status) {
		n, _ := strconv.Atoi(status[i+1])
		return n
	}
	return 1
}

// quick tells whether a server is tried often, as it may be back any moment and every write to it would be lost: a
// primary whose connection broke, until it is found down, and one that was deposed.
func (l *link) quick() bool {
	return slices.ContainsFunc(l.owners, func(i *instance) bool {
		p := i.watched.agreed()
		return i.kind == Primary && !i.down() && i.infoAt != 0 ||
			i.kind != Sentinel && p != nil && p.HasDeposed(i.addr) && l.m.now < i.watched.movedAt+redialFor
	})
}

// pong takes in an answer to PING. Any answer shows that the link works, a valid one that the instance does.
func (l *link) pong(text string) {
	now := l.m.now
	l.lastPong = now
	text = strings.TrimPrefix(text, "-")
	valid := strings.HasPrefix(text, "PONG") || strings.HasPrefix(text, "LOADING") || strings.HasPrefix(text, "MASTERDOWN")
	l.busy = strings.HasPrefix(text, "BUSY")
	look := false
	if valid {
		if now-l.lastGood > 2*l.m.timings.PingPeriod { // what has become of it meanwhile?
			for _, i := range l.owners {
				if !i.infoWaiting() {
					i.infoSent, look = 0, true
				}
			}
		}
		l.lastGood, l.pingSince = now, 0
		l.went(faultPing, "", "")
	} else {
		l.went(faultPing, "refuses PING", text)
	}
	for _, i := range l.owners {
		if strings.HasPrefix(text, "PONG") && i.rebootSince != 0 {
			i.rebootSince, look = 0, true
		}
		i.endScript()
		look = look || i.down() && valid
	}
	if look {
		l.touchOwners()
	}
	l.touch()
}
