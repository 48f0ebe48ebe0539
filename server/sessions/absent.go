package sessions

import "valkey/internal/clock"

// absenceReviewMs is the interval between reviews of who is absent, while any link is cut off.
const absenceReviewMs = 100

// watchAbsent makes the sessions of silent links give way; see package absence. It returns when it must run next, or 0.
func (k *Keeper) watchAbsent(nowMs clock.Instant) (nextMs clock.Instant) {
	e := k.engine
	if k.loop == nil || k.loop.CutOffLinks() == 0 && e.Front.AbsentClients() == 0 {
		return 0
	}
	if nowMs >= k.absenceReviewMs {
		k.absenceReviewMs = nowMs + absenceReviewMs
		e.Front.ReviewAbsence()
	}
	if e.Config.Maxmemory > 0 {
		e.Front.LimitAbsentMemory(int(e.Memory.Used() - e.Memory.NotEvictable()))
	}
	return k.absenceReviewMs
}
