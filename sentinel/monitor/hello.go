package monitor

import (
	"cmp"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"valkey/internal/hosts"
	"valkey/sentinel/ledger"
)

// hello publishes this sentinel on an instance when it is time.
func (i *instance) hello() {
	w, now := i.watched, i.m.now
	if !i.link.ready() || i.kind != Sentinel && !w.carriesHellos(i) {
		return // the primary is looked at when it is
	}
	if i.publishAt > now {
		w.at(i.publishAt)
		return
	}
	if w.paused(i) || i.failingOver || i.link.full() {
		i.publishAt = now + publishRetry
		w.at(i.publishAt)
		return
	}
	i.publishAt = now + i.m.timings.PublishPeriod
	w.at(i.publishAt)
	i.link.send(i, askedPublish, nil, []string{"PUBLISH", HelloChannel, i.helloText()})
}

// paused tells whether an operator's failover may hold the instance's writers back. A PUBLISH would wait with them,
// count against the instance, and keep what ends the pause waiting behind it.
func (w *watched) paused(i *instance) bool {
	f := w.failover()
	if f == nil || !f.Kind.TriesSwitchover() {
		return false
	}
	return f.State != ledger.Following || f.Way == ledger.Switchover && !w.step.cut && w.m.same(i.addr, f.From)
}

// helloText is the message of stock Sentinel's eight fields.
func (i *instance) helloText() string {
	m, w := i.m, i.watched
	ip, port := m.global.AnnounceIP, m.global.AnnouncePort
	if ip == "" {
		ip = i.link.localIP
	}
	if port == 0 {
		port = m.global.Port
	}
	a := m.shown(w.address())
	return fmt.Sprintf("%s,%d,%s,%d,%s,%s,%d,%d", ip, port, m.id, m.epoch, w.name, a.Host, a.Port, w.configEpoch)
}

// hello is what a sentinel says of itself and of a primary.
type hello struct {
	id          string
	addr        ledger.Addr
	name        string // of the primary
	primary     ledger.Addr
	configEpoch ledger.Epoch
}

// parseHello reads stock Sentinel's eight fields. Anybody who may publish may send anything: what is not checked here
// is checked against the sentinel's own settings.
func parseHello(payload string) (h hello, ok bool) {
	if len(payload) > helloBytesMax {
		return h, false
	}
	fields := strings.SplitN(payload, ",", helloFields+1)
	if len(fields) != helloFields {
		return h, false
	}
	port, err := strconv.ParseUint(fields[1], 10, 16)
	epoch, err2 := strconv.ParseUint(fields[3], 10, 64)
	primaryPort, err3 := strconv.ParseUint(fields[6], 10, 16)
	configEpoch, err4 := strconv.ParseUint(fields[7], 10, 64)
	h = hello{
		id: fields[2], addr: ledger.Addr{Host: fields[0], Port: int(port)}, name: fields[4],
		primary: ledger.Addr{Host: fields[5], Port: int(primaryPort)}, configEpoch: ledger.Epoch(configEpoch),
	}
	return h, errors.Join(err, err2, err3, err4) == nil && epoch < epochMax && configEpoch < epochMax &&
		hosts.IsHost(fields[0], true) && hosts.IsHost(fields[5], true) && primaryPort != 0
}

// heard takes in a hello. It shows that there is a sentinel, and where. What it says about a primary changes nothing by
// itself: it makes this sentinel ask the sender, or the servers.
func (m *Monitor) heard(ev HelloHeard) {
	if l := m.links[ev.Link]; l != nil {
		l.lastActivity = m.now
		l.went(faultSubscribe, "", "")
	}
	h, ok := parseHello(ev.Payload)
	if !ok {
		m.ignore("hello", "it is malformed: "+ev.Payload[:min(len(ev.Payload), probedMax)])
		return
	}
	w, via := m.primaries[h.name], m.links[ev.Link]
	if via != nil {
		via.owners[0].watched.cede(via.owners[0], h)
	}
	switch {
	case w == nil:
		return // of another fleet
	case h.id == m.id:
		w.meetTwin(h.addr)
		return
	case !m.isID(h.id):
		m.ignore("hello", "the sentinel's id is malformed: "+h.id[:min(len(h.id), probedMax)])
		return
	case !m.takes(h.addr.Host):
		m.ignore("hello", "the sentinel's address "+h.addr.Host+" is a name, and resolve-hostnames is off")
		return
	case w.sentinel(h.id) == nil && !w.admits(h, via):
		return
	case m.isOwn(h.addr):
		w.usurper, w.usurperAt = h.addr.String(), m.now
	}
	s := w.meet(h.id, h.addr)
	if s == nil {
		return
	}
	s.lastHello, s.shown = m.now, true
	s.helloEpoch, s.helloAddr = h.configEpoch, h.primary
	if s.helloEpoch > w.configEpoch && m.now-s.view.asked >= m.timings.AskPeriod && !s.member() {
		s.view.asked = 0 // it may have moved the primary
		w.touch()
	}
	if f := w.driving(); f != nil && f.State == ledger.Following || w.announcesFailover(s) {
		w.touch()
	}
}

// isID tells whether a text may be the id of a process. All of a fleet are of one length, as this sentinel's own: forty
// hex digits, whoever draws them.
func (m *Monitor) isID(s string) bool { return len(s) == len(m.id) && alphanumeric(s) }

func alphanumeric(s string) bool {
	for i := range len(s) {
		if c := s[i]; (c < '0' || c > '9') && (c < 'a' || c > 'z') && (c < 'A' || c > 'Z') {
			return false
		}
	}
	return true
}

// takes tells whether a host is one that this sentinel's file may have: a name only with resolve-hostnames.
func (m *Monitor) takes(host string) bool { return hosts.IsHost(host, m.global.ResolveHostnames) }

// ignore says, once a minute at most, why something that arrived is not used.
func (m *Monitor) ignore(what, why string) {
	if m.ignoredNoted == 0 || m.now-m.ignoredNoted >= noteEvery {
		m.ignoredNoted = m.now
		m.do(Note{Warning, "a " + what + " is ignored: " + why})
	}
}

// meet finds the sentinel of a hello, adds it, or moves it. Anybody who may publish can send hellos in another's name:
// they move no sentinel that is in its place, and replace none that answers there. One that was moved in a moment of
// silence is back with the next hello of its own.
func (w *watched) meet(id string, a ledger.Addr) *instance {
	m := w.m
	s := w.sentinel(id)
	if s == nil && w.crowded() && w.neverAnswered() == nil {
		m.ignore("hello", "the sentinels that are known are as many as may be; SENTINEL RESET forgets them")
		return nil
	}
	if l := m.peers[id]; l != nil {
		switch {
		case m.same(l.addr, a):
			l.named = m.now
		case l.placed() && !m.same(l.proven, a):
			w.verify(l, a)
			a = l.addr
		default:
			w.move(l, a)
		}
	}
	if s != nil {
		return s
	}
	// Somebody else was at this address: an invalid one from now on, until it shows itself where it is.
	for _, other := range m.inOrder() {
		for _, o := range other.sentinels {
			if o.addr.Port == 0 || !m.same(o.addr, a) || o.runID == id {
				continue
			}
			if o.link.answers() && o.link.myID == o.runID {
				m.ignore("hello", "sentinel "+o.runID+" answers at the address that it gives for "+id)
				return nil
			}
			m.event(Notice, "+sentinel-invalid-addr", o, "")
			other.lose(o)
			break
		}
	}
	if o := w.neverAnswered(); o != nil && w.crowded() {
		w.lose(o)
	}
	s = w.newInstance(Sentinel, a, id)
	w.sentinels = append(w.sentinels, s)
	m.event(Notice, "+sentinel", s, "")
	m.saveFound()
	w.touch()
	return s
}

// crowded tells whether there is no room for another sentinel.
func (w *watched) crowded() bool { return len(w.sentinels) >= sentinelsMax || w.full() }

// neverAnswered is the sentinel that gives its room to a new one: the oldest of those that were only heard of, nil for
// none. If it is there after all, its next hello brings it back.
func (w *watched) neverAnswered() *instance {
	for _, s := range w.sentinels {
		if s.link.proven.Port == 0 && !s.genuine() && !s.member() {
			return s
		}
	}
	return nil
}

// placed tells whether a sentinel is where its link leads: it, and no other, has answered there lately, and its hellos
// go on naming the address. One that was just moved gets the time to answer.
func (l *link) placed() bool {
	t := l.m.timings
	another := l.myID != "" && l.myID[0] != '-' && l.myID != l.owners[0].runID
	return !another && l.m.now-l.lastGood <= contactFresh*t.PingPeriod && l.m.now-l.named <= helloFresh*t.PublishPeriod
}

// verify asks a sentinel that is in its place whether it announces another address now, as a hello says, and moves it
// if so. A listener at that address could claim any id. Stock sentinels cannot be asked: they are moved when their
// hellos have stopped naming the old one.
func (w *watched) verify(l *link, a ledger.Addr) {
	m := w.m
	if !l.ours || !l.conns[Commands].up || l.verifying() {
		return
	}
	l.send(l.owners[0], askedAddress, func(r Reply) {
		if fields(r.Items)["address"] == a.String() && m.primaries[w.name] == w {
			w.move(l, a)
		}
	}, []string{"SENTINEL", "QUORUM", "STATUS"})
}

// verifying reports whether that question has no answer yet.
func (l *link) verifying() bool {
	for _, s := range l.pending {
		if s.what == askedAddress {
			return true
		}
	}
	return false
}

// move takes a sentinel to another address, for all primaries.
func (w *watched) move(l *link, a ledger.Addr) {
	m, shown, id := w.m, w.m.shown(a), l.owners[0].runID
	m.event(Notice, "+sentinel-address-switch", w.primary, " ip %s port %d for %s", shown.Host, shown.Port, id)
	l.addr, l.named, l.lastGood = a, m.now, m.now
	for _, o := range l.owners {
		o.addr = a
	}
	l.reset()
	if more := len(l.owners) - 1; more > 0 {
		m.event(Notice, "+sentinel-address-update", l.owners[0], " %d additional matching instances", more)
	}
	m.saveFound()
}

// saveFound saves what hellos have told, once per savePeriod however many there are.
func (m *Monitor) saveFound() { m.due.set(&m.found, max(m.now, m.foundSaved+savePeriod)) }

// lose forgets a sentinel.
func (w *watched) lose(s *instance) {
	for n, o := range w.sentinels {
		if o == s {
			w.sentinels = append(w.sentinels[:n:n], w.sentinels[n+1:]...)
			break
		}
	}
	s.drop()
	w.touch()
}

// meetTwin notes a sentinel that says that it has this one's id and is reached elsewhere. What this one has said itself
// comes back from every server, and its own address may just have changed, so such hellos have to go on for a while.
func (w *watched) meetTwin(a ledger.Addr) {
	m := w.m
	if m.isOwn(a) {
		return
	}
	if !m.lately(w.twinHeardAt) {
		w.twin, w.twinSince = "", m.now
	}
	if w.twinHeardAt = m.now; w.twin == "" && m.now-w.twinSince >= m.timings.PublishPeriod/2 {
		w.twin = a.String()
	}
}

// lately reports whether a hello that was heard then still counts.
func (m *Monitor) lately(heard time.Duration) bool {
	return heard != 0 && m.now-heard < helloFresh*m.timings.PublishPeriod
}

// isOwn reports whether this sentinel announces an address.
func (m *Monitor) isOwn(a ledger.Addr) bool {
	here := a.Host == m.global.AnnounceIP || m.global.AnnounceIP == "" && m.ownHost(a.Host)
	return here && a.Port == cmp.Or(m.global.AnnouncePort, m.global.Port)
}

// ownHost tells whether one of the links has its near end at an address.
func (m *Monitor) ownHost(host string) bool {
	for _, l := range m.links {
		if l.localIP == host {
			return true
		}
	}
	return false
}
