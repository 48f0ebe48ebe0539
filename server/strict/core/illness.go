package core

import (
	"slices"
	"time"

	"valkey/protocol/outlook"
	"valkey/protocol/syncset"
)

// A server only names its illness. The sentinels see the whole fleet, so they decide whether another server is better
// off, and advise each server beforehand. Safety depends on none of this.

const (
	// adviceLasts is how long a primary follows advice. It spans two of the questions that repeat it.
	adviceLasts = 2 * ProbePeriod
	// holdSilences bounds the wait for a successor, in units of [Server.Silence]: twice the recovery time.
	holdSilences = 4
)

// health is a server's illness, and what the sentinels have advised.
type health struct {
	illness outlook.Illness
	since   time.Duration
	// coveredAt and readOnlyAt are when each advice last came, or never.
	coveredAt, readOnlyAt time.Duration
	standstill            standstill
}

func newHealth() health { return health{coveredAt: never, readOnlyAt: never} }

func (h *health) advised(a syncset.Advice, now time.Duration) {
	switch a {
	case syncset.Covered:
		h.coveredAt = now
	case syncset.ReadOnly:
		h.readOnlyAt = now
	}
}

func (h *health) prolongAdvice(by time.Duration) {
	h.coveredAt += by
	h.readOnlyAt += by
}

// standstill is a time in which too few members acknowledge anything new. It outlasts a change of the in-sync set.
type standstill struct {
	// acked is the highest offset that enough members have acknowledged. It is 0 until the primary has served.
	acked int64
	lasts time.Duration
	// broken has the run ids of the members whose links have ended meanwhile.
	broken []string
}

func (w *standstill) turn(acked, sent int64, passed time.Duration) {
	if acked > w.acked {
		*w = standstill{acked: acked}
	} else if w.acked != 0 && w.acked < sent {
		w.lasts += passed
	}
}

// LinkEnded records that a link of the replica with the given run id has closed, even if it has a later one.
func (s *Server) LinkEnded(run string) {
	if w := &s.health.standstill; s.member(run) != nil && !slices.Contains(w.broken, run) {
		w.broken = append(w.broken, run)
	}
}

// StreamLostFor returns how long the primary's stream has reached too few members, or 0. A member that is merely busy
// or far away keeps its link, whereas one that receives nothing gives it up ([StreamWatch]). The time leaves room for a
// new link to cure that.
func (s *Server) StreamLostFor(now time.Duration) time.Duration {
	w := &s.health.standstill
	if len(w.broken) == 0 {
		return 0
	}
	intact := 0
	for _, r := range s.term.replicas {
		if !slices.Contains(w.broken, r.run) {
			intact++
		}
	}
	if intact >= s.min || s.IsAlone() {
		return 0
	}
	return max(w.lasts-s.Silence(now)/4, 0)
}

// SetIllness records what the server has found about itself, and reports whether that is news. The illness began at
// since.
func (s *Server) SetIllness(i outlook.Illness, since time.Duration) (isNews bool) {
	h := &s.health
	if i == h.illness {
		return false
	}
	h.illness, h.since = i, since
	return true
}

// AwaitsSuccessor reports whether a primary holds back the writes that it cannot store, instead of refusing them.
func (s *Server) AwaitsSuccessor(now time.Duration) bool {
	h := &s.health
	isOverdue := h.illness.StopsWrites() && now >= h.since+holdSilences*s.Silence(now)
	return now < h.coveredAt+adviceLasts && !isOverdue
}

// IsReadOnly reports whether a primary refuses writes because too few members could store them.
func (s *Server) IsReadOnly(now time.Duration) bool { return now < s.health.readOnlyAt+adviceLasts }

// OutlastsDisk reports whether a replica may go on without its disk, since the sentinels would not rely on it.
func (s *Server) OutlastsDisk(now time.Duration) bool { return now < s.health.coveredAt+hintLasts }
