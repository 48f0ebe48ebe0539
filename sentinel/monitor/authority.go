package monitor

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"valkey/sentinel/ledger"
)

// An outsider is a sentinel that watches a primary and is no member of the group: a stock one, or one of another group.
// It is asked who it is, to which group it belongs, and how it sees the primary. Only what outsiders in contact say in
// this way makes the group wait for them; who cannot be asked is told about and not waited for.

// outlook is how an outsider sees the primary, as it answers `SENTINEL MASTER`.
type outlook struct {
	asked, heard time.Duration
	refused      bool // it does not let itself be asked
	addr         ledger.Addr
	epoch        ledger.Epoch // its configuration's
	quorum       int
	known        int  // sentinels that it knows, itself included
	down         bool // it finds the primary down
	shared       bool // it has been seen to watch the primary
	failingSince time.Duration
}

// member tells whether a sentinel belongs to the group, and is not a stock one that was started in a member's place.
func (i *instance) member() bool {
	_, found := slices.BinarySearch(i.m.standing.Members, i.runID)
	return found && !i.link.stock()
}

// stock tells whether a stock sentinel answers.
func (l *link) stock() bool { return strings.HasPrefix(strings.ToLower(l.probed), "-err unknown") }

// answers tells whether an instance is in contact.
func (l *link) answers() bool {
	return l.conns[Commands].up && l.m.now-l.lastGood <= contactFresh*l.m.timings.PingPeriod
}

// genuine tells whether a sentinel is in contact and is the one that was announced. Very old ones cannot be asked.
func (i *instance) genuine() bool {
	l := i.link
	return l.answers() && (l.myID == i.runID || strings.HasPrefix(strings.ToLower(l.myID), "-err unknown"))
}

// inquire asks an outsider, or a member that may share this sentinel's dissent, when that is due, and says when it is
// due again.
func (i *instance) inquire() time.Duration {
	w, l, now := i.watched, i.link, i.m.now
	if i.member() && !w.dissents() || !l.conns[Commands].up || l.full() {
		return now + i.m.timings.InfoPeriod
	}
	v := &i.view
	due := v.asked + i.m.timings.InfoPeriod
	if w.primary.down() || i.member() {
		due = min(due, v.asked+i.m.timings.AskPeriod)
	}
	if w.primary.down() && !i.member() && now < w.lostSince()+2*rivalElection && v.heard >= v.asked {
		due = min(due, v.asked+rivalAsk) // it may be passed over any moment, unless it has begun
	}
	if v.asked == 0 || w.primary.down() && v.asked < w.primary.downSince {
		due = now
	}
	if due > now {
		return due
	}
	v.asked = now
	if l.ours { // its group may be another by now
		l.send(i, askedProbe, nil, []string{"SENTINEL", "QUORUM", "STATUS"})
	}
	l.send(i, askedView, nil, []string{"SENTINEL", "MASTER", w.name})
	return i.inquire()
}

// fields is an answer of names and values.
func fields(items []string) map[string]string {
	out := map[string]string{}
	for n := 0; n+1 < len(items); n += 2 {
		out[items[n]] = items[n+1]
	}
	return out
}

// saw takes in how an outsider sees the primary. One that does not say is taken to see it as this one does.
func (i *instance) saw(r Reply) {
	w, v := i.watched, &i.view
	since := v.failingSince
	*v = outlook{asked: v.asked, heard: i.m.now, shared: v.shared}
	if strings.HasPrefix(r.Text, "-") {
		if v.refused = !strings.HasPrefix(r.Text, "-ERR"); v.refused {
			v.addr, v.quorum, v.known = w.address(), w.quorum, len(w.sentinels)+1
		}
		return
	}
	f := fields(r.Items)
	port, _ := strconv.Atoi(f["port"])
	v.addr = ledger.Addr{Host: f["ip"], Port: port}
	epoch, _ := strconv.ParseUint(f["config-epoch"], 10, 64)
	v.epoch = ledger.Epoch(epoch)
	v.quorum, _ = strconv.Atoi(f["quorum"])
	others, _ := strconv.Atoi(f["num-other-sentinels"])
	v.known = others + 1
	flags := strings.Split(f["flags"], ",")
	v.shared = v.shared || w.m.same(v.addr, w.address())
	v.down = slices.Contains(flags, "s_down")
	if slices.Contains(flags, "failover_in_progress") {
		if v.epoch > w.configEpoch && v.epoch == i.helloEpoch {
			v.addr = i.helloAddr // a driver's record has the old primary until all replicas follow the new one
		}
		v.failingSince = since
		if since == 0 {
			v.failingSince = i.m.now
		}
	}
}

// outsiders are those in contact that watch the primary where the group does, or have moved it to a replica since: the
// stock ones, and those of other groups whose group can decide. waiting tells that one of them has not answered since
// the primary was found down.
func (w *watched) outsiders() (stock []*instance, others map[string][]*instance, waiting bool) {
	others = map[string][]*instance{}
	for _, s := range w.sentinels {
		l := s.link
		foreign := l.ours && l.active && l.group != w.m.standing.Group
		if s.member() || !s.genuine() || !l.stock() && !foreign {
			continue
		}
		if p := w.primary; p.down() && s.view.heard < p.downSince && w.m.now < p.downSince+outlookWait {
			waiting = true
		}
		moved := s.view.epoch > w.configEpoch && (s.view.shared || w.replica(s.view.addr) != nil)
		if s.view.heard == 0 || !moved && !w.m.same(s.view.addr, w.address()) {
			continue
		}
		if foreign {
			others[l.group] = append(others[l.group], s)
		} else {
			stock = append(stock, s)
		}
	}
	for id, list := range others {
		others[id] = byName(list)
	}
	return byName(stock), others, waiting // sorted last: forged hellos make many that are neither
}

// beingAsked is otherAuthority's answer as long as it is not known.
const beingAsked = "other sentinels are asked what they do"

// rival is a party outside the group that may fail the primary over.
type rival struct {
	sentinels []*instance
	able      bool // it could by itself, and comes first; if not, it only says that it has begun
	text      string
}

// rivals are stock sentinels in contact that are as many as their own election needs, other groups that watch the
// primary with their quorum and come first, and any that have begun a failover. waiting is as for outsiders.
func (w *watched) rivals() (out []rival, waiting bool) {
	p := w.agreed()
	if p == nil {
		return nil, false
	}
	add := func(list []*instance, able func(*outlook) bool, text func() string) {
		r := rival{sentinels: list, able: slices.ContainsFunc(list, func(s *instance) bool { return able(&s.view) })}
		begun := func(s *instance) bool {
			return s.view.failingSince != 0 && w.m.now-s.view.failingSince < w.failoverTimeout
		}
		if r.able || slices.ContainsFunc(list, begun) {
			r.text = text()
			out = append(out, r)
		}
	}
	stock, others, waiting := w.outsiders()
	add(stock, func(v *outlook) bool { return len(stock) >= v.electorate(len(stock)+w.inContact(p)) }, func() string {
		return fmt.Sprintf("the stock sentinels %s could fail it over by themselves and come first; "+
			"stop them, or all of these", names(stock))
	})
	for _, id := range slices.Sorted(maps.Keys(others)) {
		add(others[id], func(v *outlook) bool {
			first := v.epoch > p.ConfigEpoch || v.epoch == p.ConfigEpoch && id < w.m.standing.Group
			return first && len(others[id]) >= v.quorum
		}, func() string {
			return fmt.Sprintf("the sentinels %s of group %s watch it too and come first; SENTINEL REMOVE %s on them, "+
				"or here, settles it", names(others[id]), id, w.name)
		})
	}
	return out, waiting
}

// otherAuthority is the first of the rivals in words, "" for none. Servers are theirs to correct, but for a primary
// that this group has deposed.
func (w *watched) otherAuthority() string {
	switch list, waiting := w.rivals(); {
	case waiting:
		return beingAsked
	case len(list) > 0:
		return list[0].text
	}
	return ""
}

// until is when a rival has had its chance with a primary that is down since a time. One that does not find it down
// has a longer down-after or another view, and is not about to act.
func (r *rival) until(since time.Duration, epoch ledger.Epoch) time.Duration {
	t := since + rivalIdle
	for _, s := range r.sentinels {
		if r.able && s.view.down {
			t = max(t, since+rivalElection)
		}
		if s.view.epoch > epoch { // it says that it is done, which the servers have yet to show
			t = max(t, since+rivalElection+rivalPromotion)
		}
		if begun := s.view.failingSince; begun != 0 {
			t = max(t, min(begun, since+rivalElection)+rivalPromotion)
		}
	}
	return t
}

// overtaken is why the primary is left to a rival for good, "" when it is not: the rival has promoted one of the
// primary's replicas, and this sentinel can neither follow it there nor see that it is not so.
func (w *watched) overtaken(list []rival) string {
	for _, r := range list {
		for _, s := range r.sentinels {
			to := w.replica(s.view.addr)
			if s.view.epoch > w.configEpoch && to != nil && to.named != 0 && (to.down() || to.role != roleReplica) {
				return fmt.Sprintf("the sentinels %s have promoted %s, which is down here or has other data; "+
					"mend the network to it, or stop them", names(r.sentinels), w.m.shown(to.addr))
			}
		}
	}
	return ""
}

// yields reports whether an automatic failover is left to a rival for now. Those that do not act in their time are
// passed over. Each rival before the last adds a pause, since those behind it pass it over as well.
func (w *watched) yields() bool {
	list, waiting := w.rivals()
	if waiting {
		w.at(w.primary.downSince + outlookWait)
		return true
	}
	if len(list) == 0 {
		return false
	}
	if why := w.overtaken(list); why != "" {
		w.primary.refrain("down and not failed over", why)
		return true
	}
	var until time.Duration
	for n := range list {
		until = max(until, list[n].until(w.lostSince(), w.configEpoch))
	}
	if until += time.Duration(min(len(list)-1, namedMax)) * standbyDelay; w.m.now < until {
		w.primary.refrain("down and not failed over yet", list[0].text)
		w.at(until)
		return true
	}
	return false
}

// namePassed names the rivals that an automatic failover has not waited for any longer.
func (w *watched) namePassed() {
	list, _ := w.rivals()
	for _, r := range list[:min(len(list), namedMax)] {
		text := fmt.Sprintf("%s is down, and the sentinels %s have not failed it over in time: they are passed over",
			w.primary.label(), names(r.sentinels))
		w.m.do(Note{Warning, text})
		w.remark(text)
	}
}

// lostSince is when the primary was found down here, or agreed to be if that was later.
func (w *watched) lostSince() time.Duration { return max(w.primary.downSince, w.downAgreed) }

// electorate is how many votes a stock sentinel needs. Whatever it says, it knows the sentinels that are in contact,
// as they send it their hellos. One is allowed for that it has not heard yet.
func (v *outlook) electorate(inContact int) int { return max(v.quorum, max(v.known, inContact-1)/2+1) }

// followOthers takes over the configuration of an outsider that has failed the primary over, to a server that shows
// itself as a primary with this primary's data. The group adopts it by Watch. That one of them says so is enough, as it
// is among stock sentinels: it was elected, perhaps by votes of sentinels that are gone or had no group yet.
func (w *watched) followOthers() {
	if w.failover() != nil && w.m.standing.InContact || w.pending || w.m.leaving[w.name] != nil {
		return
	}
	stock, others, _ := w.outsiders()
	for _, id := range slices.Sorted(maps.Keys(others)) {
		stock = append(stock, others[id]...)
	}
	var ahead *instance
	for _, s := range stock {
		if e := s.view.epoch; e > w.configEpoch && e <= w.m.epoch+epochStepMax && (ahead == nil || e > ahead.view.epoch) {
			ahead = s
		}
	}
	if ahead != nil {
		w.followOne(ahead, ahead.view.addr, ahead.view.epoch)
		return
	}
	for _, s := range w.sentinels {
		if w.announcesFailover(s) && !slices.Contains(stock, s) {
			// The least epoch that a failover can have had: a forged one must not outrank the group's.
			w.followOne(s, s.helloAddr, w.configEpoch+1)
		}
	}
}

// announcesFailover reports whether a sentinel's hello announces a failover that no group can report to this one. The
// servers must confirm it: the primary is lost, and the hello names one of its replicas or its successor.
func (w *watched) announcesFailover(s *instance) bool {
	p, stale := w.current(), w.m.now-s.lastHello >= helloFresh*w.m.timings.PublishPeriod
	if w.m.standing.InContact || stale || s.helloEpoch <= w.configEpoch || !p.down() && p.role != roleReplica {
		return false
	}
	return w.replica(s.helloAddr) != nil || p.role == roleReplica && w.m.same(p.upstream(), s.helloAddr)
}

// followOne takes over the configuration of another sentinel, unless its primary does not prove to be one.
func (w *watched) followOne(s *instance, a ledger.Addr, e ledger.Epoch) {
	if !w.m.takes(a.Host) || a.Port < 1 || a.Port > 65535 || w.m.same(a, w.primary.addr) {
		return
	}
	to := w.replica(a)
	if to == nil {
		if len(w.replicas) >= replicasMax || w.full() {
			return
		}
		to = w.addReplica(a)
		to.hidden = true // it may be another fleet's
	}
	switch {
	case to.role != rolePrimary || to.down() || to.infoAt == 0:
		w.at(to.ask(w.m.timings.AskPeriod))
		return
	case len(w.fleetHistories()) > 0 && !to.holdsAny(w.fleetHistories()):
		to.refrain("not followed", "sentinel "+s.runID+" names it the primary, and it has another history")
		return
	}
	to.reveal()
	w.m.event(Warning, "+config-update-from", s, "")
	w.adopt(to, e)
}

// adopt takes a server for the primary that a failover outside the group has made one. The group does, by Watch.
func (w *watched) adopt(to *instance, e ledger.Epoch) {
	w.configEpoch = e
	w.m.raise(e, w)
	w.switchTo(to.addr)
	w.runReconfig("observer", w.was, to.addr)
}

// inContact counts the watchers whose reports count.
func (w *watched) inContact(p *ledger.Primary) (n int) {
	for _, id := range p.Watchers {
		if w.contact(id) {
			n++
		}
	}
	return n
}

// witnesses counts the stock sentinels in contact that watch the primary, and those of them that find it down. They
// count for the quorum, which was made for the whole fleet. So do ours whose own group cannot decide, where that makes
// a majority of all that are known: one sentinel may be the third for two fleets, and is in the group of only one.
func (w *watched) witnesses() (able, down int) {
	list, _, _ := w.outsiders()
	all := slices.Clone(list)
	for _, s := range w.sentinels {
		if l := s.link; l.ours && !l.active && !s.member() && s.genuine() && w.m.same(s.view.addr, w.address()) {
			all = append(all, s)
		}
	}
	if p := w.agreed(); p != nil && 2*(w.inContact(p)+len(all)) > len(w.sentinels)+1 {
		list = all
	}
	for _, s := range list {
		able++
		if s.view.down && w.m.now-s.view.heard < 5*w.m.timings.AskPeriod {
			down++
		}
	}
	return able, down
}

// names lists sentinels for a message, as many as one can read.
func names(list []*instance) string {
	var out []string
	for _, s := range list[:min(len(list), namedMax)] {
		out = append(out, oneLine(fmt.Sprintf("%s (%s)", s.runID, s.m.shown(s.addr))))
	}
	if more := len(list) - namedMax; more > 0 {
		out = append(out, fmt.Sprintf("and %d more", more))
	}
	return strings.Join(out, ", ")
}

// strangers are the sentinels that have shown themselves lately, and do not say whether they are stock ones or whose
// they are. Nobody waits for them.
func (w *watched) strangers() (out []string) {
	for _, s := range byName(w.sentinels) {
		fresh := s.shown && w.m.now-s.lastHello < helloFresh*w.m.timings.PublishPeriod
		if why := s.unasked(); why != "" && fresh && !s.member() {
			if !s.link.conns[Commands].up || s.link.answers() && s.link.myID != s.runID {
				why += "; " + announceRemedy
			}
			out = append(out, oneLine(fmt.Sprintf("sentinel %s (%s) %s", s.runID, w.m.shown(s.addr), why)))
		}
	}
	if more := len(out) - namedMax; more > 0 {
		out = append(out[:namedMax], fmt.Sprintf("and %d more", more))
	}
	return out
}

// unasked is why a sentinel could not be asked who it is, "" when it could.
func (i *instance) unasked() string {
	switch l := i.link; {
	case l.trouble() != "":
		return l.trouble()
	case !l.conns[Commands].up:
		return "is not connected"
	case !l.ours && !l.stock() && l.probed != "":
		return fmt.Sprintf("answers %q to SENTINEL QUORUM STATUS", l.probed)
	case !l.answers():
		return "does not answer"
	case l.myID != "" && !i.genuine():
		return "is another one, " + strconv.Quote(l.myID[:min(len(l.myID), probedMax)])
	}
	return ""
}
