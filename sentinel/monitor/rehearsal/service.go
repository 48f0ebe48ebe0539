package rehearsal

import (
	"cmp"
	"fmt"
	"strconv"

	"valkey/frontend/outlook"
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
// that it has. Anything that was not tested is assumed to work, as in stock Sentinel.
func (r *Rehearsal) Obstacle(leader *observe.Server, lost Loss) warning.Warning {
	if !leader.IsPrimary() {
		if w := cmp.Or(r.PassedOver(leader), r.refusesWrites(leader)); w.Found() {
			return w
		}
	}
	return cmp.Or(r.lacksMembers(leader, lost), r.lacksReplicas(leader, lost))
}

// PassedOver returns why the sentinels would give up on candidate and try the next: it refuses the promotion, or they
// could not reconnect to it afterwards.
func (r *Rehearsal) PassedOver(candidate *observe.Server) (none warning.Warning) {
	found := r.resultOf(candidate)
	refused := found.refused
	// In strict mode the command that makes the server lead an in-sync set also promotes it, and needs only permission for
	// `SLAVEOF`, with no transaction.
	promotedBySet := r.owner.Promised() && refused.Command != "SLAVEOF"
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
// ignores a problem that the current primary has too, since a failover then makes nothing worse.
func (r *Rehearsal) refusesWrites(candidate *observe.Server) (none warning.Warning) {
	own, primary := &candidate.Profile, &r.fleet.Primary.Profile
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
	able, gaps := r.followers(leader, lost, needed, r.owner.CouldBeMember)
	switch {
	case able >= needed:
		return none
	case leader.IsPrimary():
		return warning.NeededReplica.With("min-sync-replicas", strconv.Itoa(needed), strconv.Itoa(able))
	case len(gaps) > 0:
		return noNewLinks(gaps)
	}
	return warning.SyncNoSpare.With(strconv.Itoa(needed+1), strconv.Itoa(able+1))
}

// lacksReplicas warns if leader would have fewer replicas than min-replicas-to-write once the servers in lost are gone.
func (r *Rehearsal) lacksReplicas(leader *observe.Server, lost Loss) (none warning.Warning) {
	needed := leader.Profile.ReplicasNeeded()
	counts := func(s *observe.Server) bool { return !leader.IsPrimary() || s.LinkUp }
	able, gaps := r.followers(leader, lost, needed, counts)
	switch {
	case able >= needed:
		return none
	case leader.IsPrimary():
		return warning.NeededReplica.With("min-replicas-to-write", strconv.Itoa(needed), strconv.Itoa(able))
	case len(gaps) > 0:
		return noNewLinks(gaps)
	}
	return warning.FewReplicas.With(fmt.Sprintf("%s needs %d and would have %d", name(leader), needed, able))
}

func noNewLinks(gaps []Gap) warning.Warning {
	return warning.NoNewLinks.With(warning.List(gaps, ", ", Gap.String))
}

// followers counts, up to needed, the servers that could replicate from leader, and lists what prevents the others. It
// skips the servers for which lost returns true or counts returns false.
func (r *Rehearsal) followers(
	leader *observe.Server, lost Loss, needed int, counts func(*observe.Server) bool,
) (able int, gaps []Gap) {
	for s := range r.survey.Servers {
		if able == needed {
			break
		}
		if s.Server == leader || lost(s.Server) || !takesPart(s) || !counts(s.Server) {
			continue
		}
		if gap := r.followingGap(s, leader); gap.certain() {
			gaps = append(gaps, gap)
		} else {
			able++
		}
	}
	return able, gaps
}

// followingGap returns why s could not become a replica of leader, or the zero Gap.
func (r *Rehearsal) followingGap(s *classify.Server, leader *observe.Server) Gap {
	if leader.IsPrimary() {
		return Gap{}
	}
	// It does not matter if the current primary refuses REPLICAOF, since a hand-over makes it a replica without that
	// command.
	if refused := r.resultOf(s.Server).refused; refused.Found() && !s.IsPrimary() {
		return refused
	}
	gap, _ := r.Link(s.Server, leader)
	return gap
}

// markAvoided tells package candidate which replicas would not serve after the primary's death. In strict mode every
// candidate has all acknowledged writes, so one that would serve always ranks first. Otherwise having more data matters
// more, and the mark only breaks ties.
func (r *Rehearsal) markAvoided() {
	for _, s := range r.fleet.Replicas {
		switch {
		case s.Priority == 0 || s.Answers() && !r.Obstacle(s, PrimaryLoss).Found():
			s.Avoided = observe.NotAvoided
		case r.owner.Promised():
			s.Avoided = observe.AvoidedAlways
		default:
			s.Avoided = observe.AvoidedAmongEquals
		}
	}
}
