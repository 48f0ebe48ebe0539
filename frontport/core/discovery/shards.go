package discovery

import (
	"cmp"
	"slices"

	"valkey/protocol/shardlist"
)

// Shards follows which port each shard of a cluster has. The zero value knows none.
type Shards struct {
	list *shardlist.Ports
	// group is the group of sentinels whose version list has.
	group string
}

// List returns the list in force, or nil.
func (s *Shards) List() *shardlist.Ports { return s.list }

// Review takes the best list among the answers that t believes, and reports whether the list in force has changed. A
// list never goes back to a lower version, unless a current sentinel shows that its cluster or the group has been
// replaced.
func (s *Shards) Review(t *Tracker) (hasChanged bool) {
	offering := slices.DeleteFunc(slices.Clone(t.sources), func(o *source) bool {
		return o.shards == nil || !o.answers() || !t.group.believes(o)
	})
	if len(offering) == 0 || t.primary == "" {
		return false
	}
	best := slices.MaxFunc(offering, func(a, b *source) int {
		return cmp.Or(cmp.Compare(a.standing(), b.standing()), cmp.Compare(a.shards.Version, b.shards.Version))
	})
	if !s.isOutdatedBy(best.shards) && !s.isReplacedAt(best) {
		return false
	}
	s.list, s.group = best.shards, best.roster.Group
	return true
}

// standing ranks a source's list. A current sentinel knows best, and then one that has seen the fleet's adoption.
func (s *source) standing() (rank int) {
	if s.roster.IsCurrent {
		rank += 2
	}
	if s.shards.Cluster() != "" {
		rank++
	}
	return rank
}

// isOutdatedBy reports whether next follows the list in force, as a later version or as that of an adopted fleet.
func (s *Shards) isOutdatedBy(next *shardlist.Ports) bool {
	switch {
	case s.list == nil:
		return true
	case s.list.Cluster() == next.Cluster():
		return next.Version > s.list.Version
	}
	return s.list.Cluster() == ""
}

func (s *Shards) isReplacedAt(o *source) bool {
	isOfOtherGroup := o.roster.Group != s.group && o.shards.Version > 0
	return o.roster.IsCurrent && (isOfOtherGroup || o.shards.Cluster() != s.list.Cluster())
}

// FirstAt returns the shard about which the first port is to ask a sentinel that has offered a list, or nil.
// A list counts only together with an answer. So a sentinel is asked about the shard of its own list, which it is sure
// to watch, unless that list is known to be outdated. group is that of the sentinel's last roster. The result is zero
// if there is no list at all.
func (s *Shards) FirstAt(offered *shardlist.Ports, group string) shardlist.Named {
	switch {
	case offered == nil && s.list == nil:
		return shardlist.Named{}
	case offered == nil, !s.isOutdatedBy(offered) && offered.Cluster() == s.list.Cluster() && group == s.group:
		return s.list.AskedAt(0)
	}
	return offered.AskedAt(0)
}
