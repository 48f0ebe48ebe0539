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

// Offer is a list that a sentinel has sent.
type Offer struct {
	From Address
	List *shardlist.Ports
}

// List returns the list in force, or nil.
func (s *Shards) List() *shardlist.Ports { return s.list }

// Review takes the best of the offers that t believes, and reports whether the list in force has changed. A list never
// goes back to a lower version, unless a current sentinel shows that its cluster or the group has been replaced.
func (s *Shards) Review(t *Tracker, offers []Offer) (hasChanged bool) {
	offers = slices.DeleteFunc(slices.Clone(offers), func(o Offer) bool { return !t.group.believes(t.source(o.From)) })
	if len(offers) == 0 || t.primary == "" {
		return false
	}
	rank := func(o Offer) int {
		n := min(len(o.List.Cluster()), 1)
		if t.source(o.From).roster.IsCurrent {
			n += 2
		}
		return n
	}
	best := slices.MaxFunc(offers, func(a, b Offer) int {
		return cmp.Or(cmp.Compare(rank(a), rank(b)), cmp.Compare(a.List.Version, b.List.Version))
	})
	roster := &t.source(best.From).roster
	isOfOtherGroup := roster.Group != s.group && best.List.Version > 0
	if !s.isOutdatedBy(best.List) && !(roster.IsCurrent && (isOfOtherGroup || best.List.Cluster() != s.list.Cluster())) {
		return false
	}
	s.list, s.group = best.List, roster.Group
	return true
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

// FirstAt returns the name of the shard behind the first port, as it is to be asked of a sentinel that has offered a
// list, or nil. A sentinel that watches another cluster is asked about that, since the tracker may yet follow it. The
// name is "" if neither has a list.
func (s *Shards) FirstAt(offered *shardlist.Ports) string {
	switch {
	case offered != nil && (s.list == nil || offered.Cluster() != s.list.Cluster()):
		return offered.Behind(0).Name
	case s.list != nil:
		return s.list.Behind(0).Name
	}
	return ""
}
