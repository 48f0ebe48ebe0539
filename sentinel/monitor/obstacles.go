package monitor

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"valkey/sentinel/ledger"
)

// What would keep a primary from being failed over is said before it dies: in the records that commands show, in the
// log, and beside what was decided in the history.

// fault is what a link's troubles are about: each is over when that works again.
type fault uint8

const (
	faultConnect fault = iota
	faultPing
	faultInfo
	faultHello
	faultSubscribe
	faultOrder
	faults
)

// trouble is why an instance cannot be reached or used, "" when it can.
func (l *link) trouble() string {
	for _, text := range l.troubles {
		if text != "" {
			return text
		}
	}
	return ""
}

// went notes how something on a link went: "" is well.
func (l *link) went(f fault, what, why string) {
	if why == "" {
		l.troubles[f] = ""
		return
	}
	l.troubles[f] = what + ": " + plain(why) + remedy(why)
}

// forbids reports whether a refusal means that the sentinels' user may not do it, or the server cannot.
func forbids(why string) bool {
	return strings.Contains(why, "NOPERM") || strings.Contains(why, "unknown command")
}

// refuses tells whether an instance has just refused an order that the sentinels' user may not give. Later it is tried
// again, as nothing else shows that an operator has permitted it.
func (i *instance) refuses() bool {
	return i.link.troubles[faultOrder] != "" && i.m.now < i.link.refusedAt+refusedFor
}

// plain is an error's text in one printable line, without the ports that differ from one try to the next.
func plain(why string) string {
	why = oneLine(strings.TrimPrefix(why, "-"))
	if i := strings.Index(why, "->"); i >= 0 {
		start, end := strings.LastIndexByte(why[:i], ' ')+1, strings.Index(why[i:], ": ")
		if end >= 0 {
			why = why[:start] + why[i+end+2:]
		}
	}
	return why[:min(len(why), troubleBytesMax)]
}

// oneLine is a text without what would end a line of the protocol or of a log.
func oneLine(s string) string {
	return strings.Map(func(r rune) rune {
		if r < ' ' || r == 0x7f {
			return '?'
		}
		return r
	}, s)
}

// remedy is what an operator can do about an error.
func remedy(why string) string {
	for _, r := range []struct{ has, do string }{
		{"WRONGPASS", "check auth-user and auth-pass, or sentinel-user and sentinel-pass"},
		{"NOAUTH", "check auth-user and auth-pass, or sentinel-user and sentinel-pass"},
		{"NOPERM", "permit it to the user that the sentinels log in as"},
		{"unknown command", "if the server has renamed it, set sentinel rename-command"},
		{"no such host", "check the name and the name server"},
		{"tls: ", "check the certificates and tls-replication on both sides"},
		{"x509: ", "check the certificates on both sides"},
		{"connection refused", "check that it runs, and its port and bind"},
		{"i/o timeout", "check the network and its firewalls"},
	} {
		if strings.Contains(why, r.has) {
			return "; " + r.do
		}
	}
	return ""
}

// Trouble is why the group could decide nothing now, with the remedy; "" when it could.
func (s Standing) Trouble() string {
	switch {
	case s.Removed:
		return "this sentinel was removed from its group; restart it to have it join again"
	case s.Halted:
		return "the group's log has entries of a newer version; upgrade this sentinel"
	case !s.Formed && s.Pledged:
		return "this sentinel waits for its group to form or to let it in; if that lasts, start the other sentinels, " +
			"or mend the network to them; where most are lost for ever, SENTINEL QUORUM FORCE-NEW-GROUP on one that is left"
	case !s.Formed && s.Need == 0:
		return "there is no group of sentinels yet: this one has reached no server that it watches; " +
			"check their addresses, the network and the password"
	case !s.Formed && s.Need == 1 && s.Known == 1:
		return "there is no group of sentinels yet: this one listens for others first, and decides alone if " +
			"none appears; wait a few seconds"
	case !s.Formed:
		return fmt.Sprintf("there is no group of sentinels yet: it takes %d, and %d are known; start the others, "+
			"or SENTINEL RESET where some are gone for ever", s.Need, s.Known)
	case !s.InContact:
		return "no leader with a majority of the group is in reach; start the other sentinels, or mend the network to " +
			"them; where most are lost for ever, SENTINEL QUORUM FORCE-NEW-GROUP on one that is left"
	}
	return ""
}

// noAuthority is why the group could not decide about the primary now, with the remedy; "" when it could.
func (w *watched) noAuthority() string {
	if why := w.m.standing.Trouble(); why != "" {
		return why
	}
	if w.dissents() {
		return w.dissentText()
	}
	p := w.agreed()
	if p == nil {
		return "the group does not know yet that this sentinel watches the primary"
	}
	if heard := w.couldReport(p); heard < w.quorum {
		return fmt.Sprintf("the quorum is %d, and %d sentinels that could report the primary down are in contact; "+
			"start more, or lower it by SENTINEL SET", w.quorum, heard)
	}
	list, _ := w.rivals()
	return w.overtaken(list)
}

// delay is whom an automatic failover would wait for, "" if it would not wait.
func (w *watched) delay() string {
	if list, _ := w.rivals(); len(list) > 0 {
		return list[0].text
	}
	return ""
}

// couldReport counts the sentinels that could find the primary down now.
func (w *watched) couldReport(p *ledger.Primary) int {
	able, _ := w.witnesses()
	return w.inContact(p) + able
}

// noCandidate is why no replica could be promoted now, "" when one could.
func (w *watched) noCandidate() string {
	c := w.choose(0, false)
	switch {
	case c.best != nil:
		return ""
	case len(c.considered) == 0:
		return "no replica is known"
	}
	var out []string
	for _, s := range c.considered[:min(len(c.considered), namedMax)] {
		out = append(out, oneLine(w.m.shown(s.Addr).String())+" "+w.excluded(s))
	}
	if more := len(c.considered) - namedMax; more > 0 {
		out = append(out, fmt.Sprintf("and %d more", more))
	}
	return "no replica can be promoted: " + strings.Join(out, "; ")
}

// excluded is why a replica could not be promoted, with the cause of a silence.
func (w *watched) excluded(s ledger.Seen) string {
	if i := w.replica(s.Addr); i != nil {
		if t := i.link.trouble(); t != "" {
			return s.Excluded + " (" + t + ")"
		}
	}
	return s.Excluded
}

// obstacle is why the primary would not be failed over now, "" when it would.
func (w *watched) obstacle() string {
	if why := w.noAuthority(); why != "" {
		return why
	}
	return cmp.Or(w.noCandidate(), w.allRefuse())
}

// allRefuse is why no promotion would succeed although there are candidates, "" when one might.
func (w *watched) allRefuse() string {
	if best := w.choose(0, false).best; best != nil && best.refuses() && best.unpromotable {
		return "the replicas refuse their promotion: " + w.m.shown(best.addr).String() + " " + best.link.troubles[faultOrder]
	}
	return ""
}

// topicObstacle is what is told more often than other things, while the primary is down.
const topicObstacle = "obstacle"

// saying is something that is told when it has lasted, and from then on once in a while.
type saying struct {
	text  string
	since time.Duration
	said  time.Duration // 0: not yet
}

// tellObstacles looks, once a second, at all that an operator should know about.
func (w *watched) tellObstacles() {
	now := w.m.now
	if now < w.lookAt {
		w.at(w.lookAt)
		return
	}
	w.lookAt = now + lookEvery
	w.at(w.lookAt)
	current := map[string]string{}
	if why := w.obstacle(); why != "" {
		current[topicObstacle] = w.primary.label() + " would not be failed over: " + why
	}
	if text := w.delay(); text != "" {
		current["rival"] = w.primary.label() + " would be failed over some seconds late: " + text
	}
	for _, text := range w.strangers() {
		current["sentinel "+text] = text + ". It counts for nothing"
	}
	for i := range w.everyone {
		if t := i.link.trouble(); t != "" && (i.kind != Sentinel || i.member()) {
			current[i.label()] = i.label() + " " + t
		}
	}
	maps.Copy(current, w.misconfigured())
	for topic := range w.sayings {
		if current[topic] == "" {
			delete(w.sayings, topic)
		}
	}
	for _, topic := range slices.Sorted(maps.Keys(current)) {
		w.say(topic, current[topic])
	}
}

// announceRemedy is for sentinels that announce an address at which the others do not reach them.
const announceRemedy = "behind NAT or in containers, set announce-ip and announce-port on each sentinel"

// misconfigured are the mistakes in settings that this sentinel has noticed, by topic.
func (w *watched) misconfigured() map[string]string {
	out := map[string]string{}
	if w.unresolved != "" {
		out["name"] = fmt.Sprintf("the primary %s has a replica %q: sentinel resolve-hostnames is no, so names count "+
			"for nothing; set it, or replica-announce-ip on the replica", w.name, w.unresolved)
	}
	if w.m.lately(w.usurperAt) {
		out["address"] = "another sentinel announces this one's address, " + w.usurper + "; " + announceRemedy
	}
	if w.twin != "" && w.m.lately(w.twinHeardAt) {
		out["twin"] = fmt.Sprintf("another sentinel, at %s, has this one's myid: its file was copied; remove the line "+
			"from it and restart it", w.twin)
	}
	return out
}

// warnings are those mistakes, and the orders that replicas have refused.
func (w *watched) warnings() []string {
	out := slices.Sorted(maps.Values(w.misconfigured()))
	if text := w.delay(); text != "" {
		out = append(out, text)
	}
	for _, i := range byName(w.replicas) {
		if t := i.link.troubles[faultOrder]; t != "" && len(out) < namedMax {
			out = append(out, w.m.shown(i.addr).String()+" "+t)
		}
	}
	return out
}

// say tells something that has lasted for a while, and again once in a while.
func (w *watched) say(topic, text string) {
	s := w.sayings[topic]
	if s == nil || s.text != text {
		if s == nil && len(w.sayings) >= sayingsMax {
			return
		}
		s = &saying{text: text, since: w.m.now}
		if w.sayings == nil {
			w.sayings = map[string]*saying{}
		}
		w.sayings[topic] = s
	}
	patience, again := sayAfter, remindEvery
	if topic == topicObstacle && w.primary.down() {
		patience, again = lookEvery, noteEvery
	}
	if w.m.now-s.since < patience || s.said != 0 && w.m.now-s.said < again {
		return
	}
	s.said = w.m.now
	w.m.do(Note{Warning, text})
	w.remark(text)
}

// Remark is what this sentinel has told about a primary, for its history.
type Remark struct {
	At    time.Duration // it was told last
	Text  string
	Times int
}

// remark keeps what was told: the last of it, and the same once, with how often.
func (w *watched) remark(text string) {
	r := Remark{Text: text}
	if n := slices.IndexFunc(w.remarks, func(r Remark) bool { return r.Text == text }); n >= 0 {
		r = w.remarks[n]
		w.remarks = slices.Delete(w.remarks, n, n+1)
	} else if len(w.remarks) >= remarksMax {
		w.remarks = slices.Delete(w.remarks, 0, 1)
	}
	r.At = w.m.now
	r.Times++
	w.remarks = append(w.remarks, r)
}

// Remarks are what this sentinel has told about a primary lately, oldest first; false for a name that is not watched.
func (m *Monitor) Remarks(name string) ([]Remark, bool) {
	w := m.primaries[name]
	if w == nil {
		return nil, false
	}
	return slices.Clone(w.remarks), true
}
