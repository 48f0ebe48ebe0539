package rehearsal

import (
	"strings"
	"time"

	"valkey/protocol/outlook"
	"valkey/sentinel/monitor/observe"
	"valkey/sentinel/warning"
)

const (
	// reconnectMax is how long a replica's link may be down while it merely reconnects, which it tries every second.
	reconnectMax = 2 * time.Second
	// syncPatience is how long a replica's link may be down before that is worth a warning by itself.
	syncPatience = 15 * time.Second
)

// whyNotInSync returns why s does not count as a replica of leader, or "" if it does. A server counts if it is in sync
// now, or could resume from the backlog of leader. One that needs a full sync does not: nothing but the end of that
// sync shows that it has the disk, the memory and the modules for it.
//
// The primary's death changes none of this evidence, so the forecast and the real choice agree.
func (r *Rehearsal) whyNotInSync(s, leader *observe.Server) string {
	// A replica that stays away from the primary has shown that it cannot resume there.
	mayConnect := !leader.IsPrimary() || !s.NeverLinked && s.LinkDown != 0 && s.LinkDown <= reconnectMax
	wouldExit := s.Profile.Refusal == outlook.DiskError && !s.Profile.IgnoresDisk // It does at the next write.
	switch fault := replicationFault(s); {
	case s.IsPrimary():
		return ""
	case fault != "":
		return fault
	case s.Profile.DiskHangs && !leader.IsPrimary():
		return "has a disk that hangs"
	case s.CatchesUp && !r.owner.IsSound(s):
		return "is still catching up with the writes that it has missed"
	case wouldExit:
		return "cannot write to its disk"
	case s.Streams(), r.owner.IsSound(s), mayConnect && s.CouldResumeFrom(leader):
		return ""
	case s.Role != observe.RoleReplica:
		return "follows no primary"
	case s.LinkUp:
		return "has a silent link to the primary"
	case s.Profile.CopyNeeds != "":
		return "has refused a full sync because of its " + s.Profile.CopyNeeds
	case s.CouldResumeFrom(leader):
		return "is not linked to the primary"
	}
	return "has not completed the full sync that it needs"
}

// followsWhileDown reports whether s would be a replica of leader although a failed disk has it marked down. It keeps
// its link to the primary, and an in-sync replica is told to follow a successor whatever it answers to PING.
func (r *Rehearsal) followsWhileDown(s, leader *observe.Server) bool {
	return s.OutlastsDisk() && (leader.IsPrimary() || r.owner.IsSound(s))
}

// replicationFault returns what would keep s out of sync under any primary, however well its link looks; "" if nothing.
func replicationFault(s *observe.Server) string {
	switch {
	case s.Profile.Relapses:
		return "needs one full sync after another"
	case s.Profile.Unlogged:
		return "acknowledges nothing until it has written its AOF"
	case s.RecentIllness() == outlook.NoMemory:
		return outlook.NoMemory.Reason()
	case s.Stuck():
		return "does not execute the primary's writes"
	}
	return ""
}

// OutOfSync warns of the replicas that answer but stay out of sync, even if a failover could do without them, or would
// promote one with its old data.
func (r *Rehearsal) OutOfSync() (none warning.Warning) {
	f := r.fleet
	if f.Failover() != nil || !f.Primary.Answers() || f.Primary.Down() {
		return none
	}
	var findings []string
	for s := range r.survey.Servers {
		isNew := f.Now < max(s.StartedAt, s.UpstreamSince)+syncPatience
		wasJustLinked := !s.LinkUp && !s.NeverLinked && s.LinkDown < syncPatience && !s.Profile.Relapses
		if !s.Follows || isNew || wasJustLinked || !takesPart(s) {
			continue
		}
		if why := r.whyNotInSync(s.Server, f.Primary); why != "" {
			findings = append(findings, name(s.Server)+" "+why)
		}
	}
	if len(findings) == 0 {
		return none
	}
	return warning.OutOfSync.With(warning.List(findings, ", ", strings.Clone))
}
