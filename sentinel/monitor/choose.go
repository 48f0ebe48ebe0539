package monitor

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"valkey/sentinel/ledger"
)

// choice is what a candidate is chosen from.
type choice struct {
	best       *instance
	considered []ledger.Seen
	waiting    bool // an instance that might qualify has not answered yet
	unsure     bool // and it may be a better one: nothing shows that the best has all
}

// choose looks at every replica. With since 0 it asks only whether there is somebody to promote, as an operator's wish
// does before a failover begins; otherwise only what was asked for after that time counts. An operator may take one
// regardless of what shows that it has the primary's data.
func (w *watched) choose(since time.Duration, regardless bool) (c choice) {
	var good, blank []*instance
	absent := false
	furthest := w.primary.replEnd
	for _, i := range w.replicas {
		if i.role == roleReplica && w.lineageOf(i) >= 0 {
			furthest = max(furthest, i.offset)
		}
	}
	for _, i := range w.replicas {
		if i.hidden && (!w.remembered(i) || w.stranger(i) && i.linkUp) {
			continue // it is looked after for its own sake
		}
		why := w.unfit(i, since, furthest, regardless)
		if since != 0 && (why == staleInfo || why == loads || why == disconnected && i.infoAt == 0) {
			c.waiting = true
		}
		switch why {
		case "":
			good = append(good, i)
		case emptied:
			blank = append(blank, i)
		case staleInfo, loads, disconnected, "s_down", "no recent PONG":
			absent = absent || w.remembered(i)
		}
		c.considered = append(c.considered, ledger.Seen{
			Addr: i.addr, History: max(0, w.claim(i)), Priority: max(0, i.priority), Offset: i.end(), RunID: i.runID,
			Excluded: why,
		})
	}
	if len(good) == 0 && (regardless || w.nothingIsLeft(blank)) {
		good = blank
	}
	if len(good) == 0 {
		return c
	}
	c.best = slices.MinFunc(good, w.compare)
	for _, i := range good {
		switch {
		case i.role != rolePrimary && c.best.role == rolePrimary:
			c.exclude(i, "another is the primary already")
		case w.blank(i) && !w.blank(c.best):
			c.exclude(i, emptied)
		case i.refuses() && !c.best.refuses():
			c.exclude(i, "it refused an order")
		case slices.Contains(blank, i):
			c.exclude(i, "")
		}
	}
	proof := w.claim(c.best)
	c.unsure = since != 0 && absent && (w.blank(c.best) || proof < 0 || proof == ledger.HistoryLost)
	c.waiting = c.waiting || c.unsure
	return c
}

// compare orders those that may be promoted, the best first: one that somebody has made a primary already; last of all
// those that have restarted without data, and before them those that do not obey. Offsets compare within one history
// only; the latest comes first.
func (w *watched) compare(a, b *instance) int {
	last := func(second bool) int { return map[bool]int{true: 1}[second] }
	rank := func(i *instance) int {
		if n := w.claim(i); n >= 0 {
			return n
		}
		return ledger.HistoryLost + 1
	}
	c := cmp.Or(cmp.Compare(last(a.role != rolePrimary), last(b.role != rolePrimary)),
		cmp.Compare(last(w.blank(a)), last(w.blank(b))),
		cmp.Compare(last(a.refuses()), last(b.refuses())),
		cmp.Compare(rank(a), rank(b)), cmp.Compare(a.priority, b.priority))
	if c == 0 && rank(a) >= ledger.HistoryLost {
		c = cmp.Compare(b.keys, a.keys)
	}
	if c = cmp.Or(c, cmp.Compare(b.end(), a.end())); c == 0 && a.unlinked && b.unlinked {
		c = a.addr.Compare(b.addr) // after a power cut all run ids are new
	}
	return cmp.Or(c, compareRunIDs(a.runID, b.runID))
}

// exclude says why an instance is not chosen, "" when it is considered after all.
func (c *choice) exclude(i *instance, why string) {
	for n := range c.considered {
		if s := &c.considered[n]; s.Addr == i.addr {
			s.Excluded = why
		}
	}
}

// nothingIsLeft tells whether these blank replicas are all that the group remembers, and nothing can come back, as the
// primary kept nothing on its disk. One that died before it had any copy must have had no data either.
func (w *watched) nothingIsLeft(blank []*instance) bool {
	p, i := w.agreed(), w.primary
	if p == nil || p.Durable || len(p.Synced) == 0 && (i.infoAt == 0 || i.keys > 0 || i.runID != p.RunID) {
		return false
	}
	return !slices.ContainsFunc(p.Synced, func(c ledger.Copy) bool {
		return !slices.ContainsFunc(blank, func(i *instance) bool { return w.m.same(i.addr, c.Addr) })
	})
}

// remembered tells whether the group remembers an instance as a copy.
func (w *watched) remembered(i *instance) bool {
	p := w.agreed()
	if p == nil {
		return false
	}
	_, ok := p.Copied(i.addr)
	return ok
}

// evidence is what an entry tells of the choice: as much as fits, and the best in any case.
func (c *choice) evidence() []ledger.Seen {
	list := slices.Clone(c.considered)
	isBest := func(s ledger.Seen) bool { return c.best != nil && s.Addr == c.best.addr }
	if n := slices.IndexFunc(list, isBest); n >= consideredMax {
		list[0], list[n] = list[n], list[0]
	}
	return list[:min(len(list), consideredMax)]
}

// acting is the instance that has become the primary without the group, when the agreed primary itself follows it: a
// hand-over that was given up has come to its end after all. Everything is there, and the group has to be told.
func (w *watched) acting() *instance {
	p := w.primary
	if p.role != roleReplica {
		return nil
	}
	if i := w.replica(p.upstream()); i != nil && i.role == rolePrimary {
		return i
	}
	return nil
}

// swappedByHand reports whether the primary copies one of its replicas, and no failover is the reason.
func (w *watched) swappedByHand() bool {
	p, other := w.primary, w.acting()
	if other == nil || other.down() || !p.linkUp || p.failingOver || w.agreed() == nil {
		return false
	}
	return p.down() || w.failover() == nil && min(p.infoAsked, other.infoAsked) >= w.movedAt
}

// end is how far an instance has got in its history.
func (i *instance) end() uint64 {
	if i.role == rolePrimary {
		return i.replEnd
	}
	return i.offset
}

// compareRunIDs puts the smaller first and a missing one last.
func compareRunIDs(a, b string) int {
	if (a == "") != (b == "") {
		return cmp.Compare(len(b), len(a))
	}
	return strings.Compare(strings.ToLower(a), strings.ToLower(b))
}

// staleInfo and, where a sentinel has just been started, disconnected are why a replica is not considered yet; every
// other reason is one to leave it out.
const (
	staleInfo    = "no recent INFO"
	disconnected = "disconnected"
	loads        = "it loads its data"
	emptied      = "it restarted without its data"
)

// unfit says why a replica must not be promoted, "" when it may.
func (w *watched) unfit(i *instance, since time.Duration, furthest uint64, regardless bool) string {
	now, t := w.m.now, w.m.timings
	maxAge, downFor := 3*t.InfoPeriod, time.Duration(0)
	if p := w.primary; p.down() {
		maxAge, downFor = 5*t.PingPeriod, now-p.downSince
		if p.role == roleReplica {
			// It has served nobody since it turned replica, long before it was found down for that.
			downFor = max(downFor, now-p.roleSince)
		}
	}
	switch {
	case i.down():
		return "s_down"
	case !i.link.ready():
		return disconnected
	case now-i.link.lastGood > 5*t.PingPeriod:
		return "no recent PONG"
	case i.priority == 0:
		return "priority 0"
	case i.infoAt == 0 || now-i.infoAt > maxAge || i.infoAsked < since:
		return staleInfo
	case i.link.troubles[faultInfo] != "": // nobody would see that it has obeyed
		return staleInfo
	case i.loading:
		return loads
	case i.role != roleReplica && i != w.acting() && !w.byHand(i) && !(regardless && w.remembered(i)):
		return "no replica"
	case i.linkDown > downFor+10*w.downAfter && !i.keepsData && !regardless:
		return "its link was down for too long"
	case w.claim(i) < 0 && w.blank(i):
		return emptied
	case w.claim(i) < 0 && !(regardless && (w.names(i) || w.remembered(i))):
		return "another history"
	case w.failover() != nil && i.roleEpoch > w.failover().Epoch:
		return "it obeyed a newer epoch" // the next attempt begins above that
	case !regardless && w.maxLagBytes != 0 && furthest-min(i.end(), furthest) > w.maxLagBytes:
		return "it lags"
	}
	return ""
}

// claim is the history that a replica is shown to hold, as lineageOf says; HistoryLost where all that shows it is that
// it was a copy before it restarted; -1 where nothing does.
func (w *watched) claim(i *instance) int {
	n := w.lineageOf(i)
	if n < 0 && (w.vouched(i) || i.proven != "" && i.proven == i.runID) {
		return ledger.HistoryLost
	}
	return n
}

// lineageOf tells which of the primary's histories a replica holds a beginning of: 0 is the latest, -1 none.
//
// A replica names the history it copies ("master_replid"), and the one before it with the offset up to which the two
// are the same ("master_replid2", "second_repl_offset"). It holds the primary's data when the history it copies is one
// that the primary was seen to have: a server takes an id only together with the data. It also does when its earlier
// history is the primary's and it went on from there by itself, for then it was promoted by somebody. Where no
// sentinel has heard the primary, the next best proof is that the replica was told to copy the primary's address, and
// has copied something.
func (w *watched) lineageOf(i *instance) int {
	known := w.histories()
	if len(known) == 0 {
		if i.offset > 0 && w.m.same(i.upstream(), w.primary.addr) {
			return 0
		}
		return -1
	}
	if n := slices.Index(known, i.replID); n >= 0 {
		return n
	}
	if i.secondEnd > 0 {
		return slices.Index(known, i.replID2)
	}
	return -1
}
