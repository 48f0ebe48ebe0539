package rollcall

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"valkey/protocol/outlook"
	"valkey/sentinel/monitor/observe"
	"valkey/sentinel/monitor/outside"
	"valkey/sentinel/warning"
)

const (
	// registerWithin is how long a new member may take to appear in the ledger as a watcher.
	registerWithin = 3 * time.Second
	// downAfterSlack is how far another sentinel's down-after may exceed twice this one's without a warning.
	downAfterSlack = 10 * time.Second
)

// Roll says what each sentinel could do in a failover of one primary.
type Roll struct {
	caller    *Caller
	fleet     *observe.Fleet
	outsiders *outside.Outsiders

	// sentinels is the result of the last take. It is reused, so that checking a healthy fleet allocates nothing.
	sentinels []sentinel
	// blindAt is when this sentinel last had no replica that answers.
	blindAt time.Duration
}

// sentinel is one that watches the primary, or is a member of the group.
type sentinel struct {
	id string
	// peer is nil for this sentinel, and for a member that is not known to watch the primary.
	peer *observe.Peer

	condition outlook.Condition
	watch     outlook.Watch
	// answers is set if stock Sentinel would count it.
	answers bool
	// member is set if it belongs to the group, and heard if the group's messages arrive from it.
	member, heard bool
	// listed is set if a report from it would be counted.
	listed bool
	// absent is set if it has turned out not to watch the primary.
	absent bool
	// lost is set if the current question assumes that it is gone.
	lost bool
}

func (s *sentinel) stores() bool  { return s.condition.Disk != outlook.DiskFailed }
func (s *sentinel) watches() bool { return !s.absent && s.condition.Mute == "" }

// New makes the roll of the fleet f.
func New(c *Caller, f *observe.Fleet, o *outside.Outsiders) *Roll {
	return &Roll{caller: c, fleet: f, outsiders: o}
}

// Call has the sentinels show their readiness, and runs then; see [Caller.Call].
func (r *Roll) Call(then func()) { r.caller.Call(r.fleet, then) }

// Watch returns how this sentinel watches the primary.
func (r *Roll) Watch() outlook.Watch {
	f := r.fleet
	isUp := func(s *observe.Server) bool { return !s.Hidden && !s.Down() }
	return outlook.Watch{
		Quorum: f.Config.Quorum, DownAfterMs: f.Config.DownAfter.Milliseconds(),
		Blind: slices.ContainsFunc(f.Replicas, isDown) && !slices.ContainsFunc(f.Replicas, isUp),
	}
}

func isDown(s *observe.Server) bool { return !s.Hidden && s.Down() }

func isPrompt(s *observe.Server) bool {
	return !s.Hidden && !s.Down() && s.Answers() && s.Silence() < callWait
}

// hadReplicaAt reports whether a sentinel should have reached some replica at the time t, because this one has for a
// while. If none answers here either, the fault is not the other sentinel's.
func (r *Roll) hadReplicaAt(t time.Duration) bool {
	f := r.fleet
	spread := 3 * f.Timings.PingPeriod
	if slices.ContainsFunc(f.Replicas, isDown) {
		spread += f.Timings.InfoPeriod // The one that answers may be new, and others learn of it by INFO.
	}
	return t > r.blindAt+spread && slices.ContainsFunc(f.Replicas, isPrompt)
}

// Update keeps the times that tell a lasting fault from a change that is still spreading. It is called every second.
func (r *Roll) Update() {
	f := r.fleet
	if !slices.ContainsFunc(f.Replicas, isPrompt) {
		r.blindAt = f.Now
	}
	for _, p := range f.Peers {
		switch {
		case f.Agreed == nil || !f.Standing.InContact || !p.Member():
			p.RegisterBy = 0
		case f.Agreed.Watches(p.ID):
			p.RegisterBy = f.Now
		case p.RegisterBy == 0:
			p.RegisterBy = f.Now + registerWithin
		}
	}
	for _, s := range r.take() {
		if s.peer != nil && !s.absent && (!s.isFit() || r.delay(&s) != "") {
			s.peer.HastenStatus()
		}
	}
}

// take lists the sentinels, this one first. The result is valid until the next call.
func (r *Roll) take() []sentinel {
	f := r.fleet
	r.sentinels = append(r.sentinels[:0], sentinel{
		id: f.ID, condition: r.caller.condition(), watch: outlook.Watch{Quorum: f.Config.Quorum},
		answers: true, member: true, heard: true, listed: true,
	})
	witnesses := r.outsiders.Witnesses()
	for _, p := range f.Peers {
		s := r.describe(p)
		s.listed = s.listed || slices.Contains(witnesses, p)
		r.sentinels = append(r.sentinels, s)
	}
	for _, id := range f.Standing.Members {
		if id == f.ID || f.Peer(id) != nil {
			continue
		}
		r.sentinels = append(r.sentinels, sentinel{
			id: id, condition: r.caller.conditionOf(id), member: true, heard: !slices.Contains(f.Standing.Silent, id),
		})
	}
	return r.sentinels
}

func (r *Roll) describe(p *observe.Peer) sentinel {
	f := r.fleet
	s := sentinel{
		id: p.ID, peer: p, condition: r.caller.conditionOf(p.ID), watch: p.Readiness.Of(f.Name),
		answers: !p.Down(), member: p.Member(),
	}
	s.heard = s.member && !slices.Contains(f.Standing.Silent, p.ID)
	s.watch.Quorum = cmp.Or(s.watch.Quorum, f.Config.Quorum)
	s.watch.Blind = s.watch.Blind && p.Answers() && r.hadReplicaAt(p.StatusHeard)
	if f.Agreed != nil {
		registered := f.Agreed.Watches(p.ID)
		s.listed = registered && (s.heard || f.InContact(p.ID) == 1)
		s.absent = !registered && p.RegisterBy != 0 && p.RegisterBy <= f.Now
	}
	return s
}

// fault returns why s could not do some part of a failover, and what mends that. The cause is "" if it is fit.
func (s *sentinel) fault() (cause, remedy string) {
	switch {
	case !s.stores():
		return "it cannot write its log (" + s.condition.DiskError + ")", "see its log, and the disk of its .quorum folder"
	case s.absent:
		return "it does not monitor this primary", "send it SENTINEL MONITOR, or forget it by SENTINEL RESET on the others"
	case s.condition.Mute != "":
		return s.condition.Mute, "if that lasts, look for a CPU limit, swapping or a paused machine"
	case s.watch.Blind:
		return "it reaches no replica", "check its network and its auth-pass"
	}
	return "", ""
}

func (s *sentinel) isFit() bool {
	cause, _ := s.fault()
	return cause == ""
}

// delay returns why s would do its part much later than it should, or "".
func (r *Roll) delay(s *sentinel) string {
	switch {
	case s.condition.Disk == outlook.DiskLate:
		return "a write to its disk has not ended"
	case s.condition.Stalls:
		return "it keeps being stalled (TILT)"
	case s.watch.DownAfterMs > (2*r.fleet.Config.DownAfter + downAfterSlack).Milliseconds():
		return "its down-after-milliseconds is " + strconv.FormatInt(s.watch.DownAfterMs, 10)
	}
	return ""
}

// Headcount has the numbers of CKQUORUM. Each is a subset of the one before.
type Headcount struct {
	// Answering sentinels are those that stock Sentinel counts.
	Answering int
	// Watching sentinels would find the primary down.
	Watching int
	// Usable sentinels could do every part of a failover.
	Usable int
}

// Count counts the sentinels, this one included.
func (r *Roll) Count() (n Headcount) {
	for _, s := range r.take() {
		if !s.answers {
			continue
		}
		n.Answering++
		if s.watches() {
			n.Watching++
		}
		if s.isFit() && s.heard == s.member {
			n.Usable++
		}
	}
	return n
}

// Faults warns of each sentinel that runs but could not do its part, and of members that do not hear each other.
func (r *Roll) Faults() (list []warning.Warning) {
	for _, s := range r.take() {
		if why, remedy := s.fault(); why != "" && (s.answers || s.heard && !s.stores()) {
			list = append(list, warning.SentinelUnfit.With(r.Name(s.id), why, remedy))
		}
	}
	var gaps []string
	for _, g := range r.fleet.Standing.Gaps {
		if r.caller.lasts(g) {
			gaps = append(gaps, r.Name(g.To)+" does not hear "+r.Name(g.From))
		}
	}
	if len(gaps) > 0 {
		list = append(list, warning.SentinelsApart.With(warning.List(gaps, ", ", strings.Clone)))
	}
	return list
}

// Delays warns of each sentinel that would hold a failover up if it were needed.
func (r *Roll) Delays() (list []warning.Warning) {
	for _, s := range r.take() {
		if why := r.delay(&s); why != "" && s.answers && s.isFit() {
			list = append(list, warning.SentinelLate.With(r.Name(s.id), why))
		}
	}
	return list
}

// Name is how warnings name the sentinel with the given id.
func (r *Roll) Name(id string) string {
	f := r.fleet
	switch known := f.Sentinels[id]; {
	case id == f.ID && f.Primary.OwnHost() == "":
		return "this sentinel"
	case id == f.ID:
		return "sentinel " + f.Primary.OwnAddress().String()
	case known != nil:
		return "sentinel " + f.Shown(known.Address()).String()
	}
	return "sentinel " + id
}
