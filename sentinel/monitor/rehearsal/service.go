package rehearsal

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"

	"valkey/protocol/outlook"
	"valkey/sentinel/monitor/classify"
	"valkey/sentinel/monitor/observe"
	"valkey/sentinel/warning"
)

// Loss is a failure scenario: it reports whether a server is assumed to be lost.
type Loss func(*observe.Server) bool

// NoLoss is the failure scenario in which no server is lost: a planned failover, after which the old primary replicates
// from the new one.
func NoLoss(*observe.Server) bool { return false }

// PrimaryLoss is the failure scenario in which only the primary is lost.
func PrimaryLoss(s *observe.Server) bool { return s.IsPrimary() }

// Obstacle returns why leader would take no writes as the primary once the servers in lost are gone. If leader is a
// replica, the check includes its promotion and the new connections to it; the current primary keeps the connections
// that it has. A connection that was not tested is assumed to work, as in stock Sentinel.
func (r *Rehearsal) Obstacle(leader *observe.Server, lost Loss) warning.Warning {
	if !leader.IsPrimary() {
		if w := r.ownObstacle(leader); w.Found() {
			return w
		}
	}
	return r.lacksFollowers(leader, lost)
}

// ownObstacle returns why candidate would take no writes, however many replicas followed it.
func (r *Rehearsal) ownObstacle(candidate *observe.Server) warning.Warning {
	return cmp.Or(r.PassedOver(candidate), r.refusesWrites(candidate))
}

// lacksFollowers warns if leader would have too few replicas to take writes once the servers in lost are gone.
func (r *Rehearsal) lacksFollowers(leader *observe.Server, lost Loss) warning.Warning {
	return cmp.Or(r.lacksMembers(leader, lost), r.lacksReplicas(leader, lost))
}

// PassedOver returns why the sentinels would give up on candidate and try the next: it refuses the promotion, or they
// could not reconnect to it afterwards.
func (r *Rehearsal) PassedOver(candidate *observe.Server) (none warning.Warning) {
	found, refused := r.resultOf(candidate), r.refusalOf(candidate)
	// In strict mode the command that makes the server lead an in-sync set also promotes it, and needs only permission for
	// `SLAVEOF`, with no transaction.
	promotedBySet := r.owner.Situation.Promised() && refused.Command != "SLAVEOF"
	switch {
	case refused.Found() && !promotedBySet && refused.Kind == warning.Renamed:
		return warning.PromotionRenamed.With(refused.String())
	case refused.Found() && !promotedBySet:
		return warning.PromotionDenied.With(refused.String())
	case !r.wouldBeFoundDown(candidate):
		return none
	case found.unreached.Found():
		return warning.NoNewLinks.With(found.unreached.String())
	}
	return warning.NoNewLinks.With("the other sentinels cannot connect to " + name(candidate))
}

// refusesWrites warns if candidate would refuse writes as the primary, for a disk error or for lack of memory. It
// ignores an error that the current primary has too, since a failover then makes nothing worse.
func (r *Rehearsal) refusesWrites(candidate *observe.Server) (none warning.Warning) {
	own, primary := &candidate.Profile, &r.fleet.Primary.Profile
	if own.DiskHangs {
		return warning.WouldRefuseWrites.With(name(candidate), "its disk hanging")
	}
	hasLessMemory := primary.Maxmemory == 0 || own.Maxmemory < primary.Maxmemory
	if own.Refusal == "" || own.Refusal == primary.Refusal || own.Refusal == outlook.OutOfMemory && !hasLessMemory {
		return none
	}
	return warning.WouldRefuseWrites.With(name(candidate), own.Refusal)
}

// lacksMembers warns if leader would have fewer in-sync replicas than min-sync-replicas once the servers in lost are
// gone.
func (r *Rehearsal) lacksMembers(leader *observe.Server, lost Loss) (none warning.Warning) {
	needed := r.owner.MembersNeeded(leader)
	t := r.followers(leader, lost, needed, r.owner.Admits)
	switch {
	case t.able >= needed:
		return none
	case leader.IsPrimary():
		return t.explain(warning.NeededReplica.With("min-sync-replicas", strconv.Itoa(needed), strconv.Itoa(t.able)))
	case len(t.gaps) > 0:
		return noNewLinks(t.gaps)
	}
	return t.explain(warning.SyncNoSpare.With(strconv.Itoa(needed+1), strconv.Itoa(t.able+1)))
}

// lacksReplicas warns if leader would have fewer replicas than min-replicas-to-write once the servers in lost are gone.
func (r *Rehearsal) lacksReplicas(leader *observe.Server, lost Loss) (none warning.Warning) {
	needed := leader.Profile.ReplicasNeeded()
	t := r.followers(leader, lost, needed, func(*observe.Server) bool { return true })
	switch {
	case t.able >= needed:
		return none
	case leader.IsPrimary():
		return t.explain(warning.NeededReplica.With("min-replicas-to-write", strconv.Itoa(needed), strconv.Itoa(t.able)))
	case len(t.gaps) > 0:
		return noNewLinks(t.gaps)
	}
	return t.explain(warning.FewReplicas.With(fmt.Sprintf("%s needs %d and would have %d", name(leader), needed, t.able)))
}

func noNewLinks(gaps []Gap) warning.Warning {
	return warning.NoNewLinks.With(warning.List(gaps, ", ", Gap.String))
}

// tally is the number of replicas that a server would have as the primary, and what keeps the others away.
type tally struct {
	able int
	gaps []Gap
	// omitted lists the servers that do not count although they have no gap.
	omitted []omission
}

type omission struct {
	server *observe.Server
	why    string
}

func (o omission) String() string { return name(o.server) + " " + o.why }

func (t *tally) omit(s *classify.Server, why string) {
	t.omitted = append(t.omitted, omission{s.Server, why})
}

// explain puts the servers that do not count in front of w, which would otherwise seem to have overlooked them.
func (t tally) explain(w warning.Warning) warning.Warning {
	if len(t.omitted) == 0 {
		return w
	}
	visible := slices.Collect(t.omitted[0].server.Fleet.Visible)
	named := slices.DeleteFunc(t.omitted, func(o omission) bool { return !slices.Contains(visible, o.server) })
	if len(named) == 0 {
		return w
	}
	return w.About(warning.List(named, ", ", omission.String) + ", so")
}

// followers counts, up to needed, the servers that could replicate from leader. It skips those in lost. admits
// says which of them an in-sync set would take.
func (r *Rehearsal) followers(
	leader *observe.Server, lost Loss, needed int, admits func(*observe.Server) bool,
) (t tally) {
	for s := range r.survey.Servers {
		if t.able == needed {
			break
		}
		if s.Server == leader || lost(s.Server) || s.Hidden || s.Alias && !s.IsPrimary() {
			continue
		}
		switch gap, why := r.followingGap(s, leader), r.whyNotInSync(s.Server, leader); {
		case s.Stranger:
			t.omit(s, "is not known to have this fleet's data")
		case !takesPart(s) && !r.followsWhileDown(s.Server, leader):
			t.omit(s, "gives no valid reply")
		case gap.certain() && admits(s.Server):
			t.gaps = append(t.gaps, gap)
		case why != "":
			t.omit(s, why)
		case !admits(s.Server):
			t.omit(s, "may not join the in-sync set")
		default:
			t.able++
		}
	}
	return t
}

// followingGap returns why s could not become a replica of leader, or the zero Gap.
func (r *Rehearsal) followingGap(s *classify.Server, leader *observe.Server) Gap {
	if leader.IsPrimary() {
		return Gap{}
	}
	refused := r.refusalOf(s.Server)
	// A server that refuses MULTI runs the commands after it one by one. Those were not rehearsed, but a report on strict
	// mode shows that it accepts `SLAVEOF`.
	obeysAnyway := refused.Command == "MULTI" && r.owner.Admits(s.Server)
	// It does not matter if the current primary refuses REPLICAOF, since a hand-over makes it a replica without that
	// command.
	if refused.Found() && !obeysAnyway && !s.IsPrimary() {
		return refused
	}
	gap, _ := r.Link(s.Server, leader)
	return gap
}

// markAvoided tells package candidate how each replica would do after the primary's death.
func (r *Rehearsal) markAvoided() {
	for _, s := range r.fleet.Replicas {
		s.Avoided = r.avoidance(s)
	}
}

func (r *Rehearsal) avoidance(s *observe.Server) observe.Avoidance {
	if s.Priority == 0 {
		return observe.NotAvoided
	}
	if !s.Answers() || replicationFault(s) != "" || r.ownObstacle(s).Found() {
		return observe.Unfit
	}
	switch refuses, isAlone := r.refusalOf(s).Found(), r.lacksFollowers(s, PrimaryLoss).Found(); {
	case refuses && isAlone:
		return observe.Unfit
	case isAlone:
		return observe.Unfollowed
	case refuses:
		return observe.Flawed
	}
	return observe.NotAvoided
}
