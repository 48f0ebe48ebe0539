package verdict

import (
	"slices"
	"time"

	"valkey/protocol/outlook"
	"valkey/sentinel/ledger"
	"valkey/sentinel/monitor/insync"
	"valkey/sentinel/monitor/observe"
)

// One rule covers every illness of a strict primary under a recovery time: if it has not been able to store or commit
// writes for as long as it might have been silent, and a failover would help, it counts as down.

// illnessRest is how long an illness that may have come with the role causes no second failover.
const illnessRest = 5 * time.Minute

// lastMove is the last failover away from an ill primary.
type lastMove struct {
	illness outlook.Illness
	at      time.Duration
}

// Covers reports whether this sentinel would replace the primary for the illness that it has, or for any other if it
// is well. While the primary still serves reads, a doubtful failover waits for down-after, as in stock Sentinel.
func (j *Judge) Covers() bool {
	f, o := j.Fleet, j.Owner
	if !o.Active || f.Config.RecoverWithin == 0 || j.Pauses.Hold() {
		return false
	}
	illness, lasts := f.Current().Illness()
	hasFollowed := illness.MayFollowRole() && illness == j.lastMove.illness && f.Now < j.lastMove.at+illnessRest
	takesRisk := illness == outlook.DiskHangs || illness.StopsWrites() && lasts >= f.Config.DownAfter
	mayServe := func(s *insync.Server) bool { return takesRisk || !j.isDoubtful(s) }
	return j.isReplacingIll() || !hasFollowed && slices.ContainsFunc(o.Situation.BetterOff(illness), mayServe)
}

// isDoubtful reports whether the rehearsal expects successor to take no writes, or its release names no illness.
func (j *Judge) isDoubtful(successor *insync.Server) bool {
	return !successor.Report.TakesAdvice || j.Owner.Observed(successor).Avoided >= observe.Unfollowed
}

// isReplacingIll reports whether a failover away from an ill primary has yet to promote its candidate.
func (j *Judge) isReplacingIll() bool {
	fo := j.Fleet.Failover()
	return j.Owner.Situation.Leaving.Run != "" && fo != nil && fo.State != ledger.Following
}

// examineIllness decides whether the primary steps aside, and leaves the result in Owner.Leaving.
func (j *Judge) examineIllness() {
	f, s, leaving := j.Fleet, j.Fleet.Current(), &j.Owner.Situation.Leaving
	if j.isReplacingIll() {
		return
	}
	if leaving.Run != "" && leaving.Run != s.Report.Run {
		j.lastMove = lastMove{leaving.Illness, f.Now}
	}
	*leaving = insync.IllPrimary{}
	if illness, lasts := s.Illness(); illness.StopsWrites() && lasts >= f.Config.Timers().Silence() && j.Covers() {
		*leaving = insync.IllPrimary{Run: s.Report.Run, Illness: illness}
	}
	if leaving.Run != "" || f.Now >= j.lastMove.at+f.Config.RecoverWithin {
		j.Owner.Situation.Unfit = *leaving
	}
}

// illness returns why s has to step aside, or "".
func (j *Judge) illness(s *observe.Server) string {
	if s != j.Fleet.Current() {
		return ""
	}
	return j.Owner.Situation.Leaving.Illness.Reason()
}

// skipsTurn reports whether this sentinel acts on a quorum of reports without waiting for the Raft leader. That may
// share the machine of a pair's primary, and then cannot see whose fault a lost stream is.
func (j *Judge) skipsTurn() bool {
	return j.Owner.Situation.IsPrimaryLate && j.Owner.Situation.Leaving.Illness == outlook.StreamLost
}

// mayRecoverUntil returns until when a primary with a lost stream may be about to recover, or 0. The repair that has
// brought a replica back reaches each stuck connection at another time.
func (j *Judge) mayRecoverUntil() (until time.Duration) {
	f := j.Fleet
	for _, s := range f.Replicas {
		if s.BackAt != 0 && f.Current().RecentIllness() == outlook.StreamLost {
			until = max(until, s.BackAt+f.Config.RecoverWithin)
		}
	}
	return until
}
