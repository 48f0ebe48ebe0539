package monitor

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"valkey/internal/slot"
	"valkey/sentinel/monitor/members"
	"valkey/sentinel/monitor/observe"
	"valkey/sentinel/warning"
)

// The shards answer INFO at different moments, so every slot move and failover looks like a fault for a check or two. A
// warning therefore needs the same slots, or the same shard, to be at fault for a while.
const (
	// looksCompared is how many checks in a row must find a slot without an owner, or with two, before a warning.
	looksCompared = 5
	// faultAfter is how long a shard must be at fault before a warning.
	faultAfter = 5 * time.Second
	// gossipAfter replaces faultAfter for facts that spread slowly: by gossip, or by a task that tells one sentinel after
	// the other.
	gossipAfter = 15 * time.Second
	// accountAgeMax is how old a primary's INFO may be and still count as showing its current slots. Primaries in strict
	// mode are asked every second.
	accountAgeMax = 3 * time.Second
)

// shard is a watched primary, with what its INFO says about its slots.
type shard struct {
	*observe.Shard
	watch *watch
}

func (s shard) name() string { return s.watch.fleet.Name }

func (s shard) compare(other shard) int { return strings.Compare(s.name(), other.name()) }

// serves reports whether the primary holds its lease.
func (s shard) serves() bool { return s.watch.owner.Leased() }

// isCurrent reports whether the slot information is from a recent INFO of the primary itself, and the primary serves.
func (s shard) isCurrent() bool {
	f := s.watch.fleet
	return s.serves() && s.Shard == &f.Current().Profile.Shard && f.Now-f.Current().InfoAt <= accountAgeMax
}

func ownedBy(s *observe.Shard) *slot.Set {
	owned, _ := slot.ParseRanges(s.Ranges) // Ranges that do not parse count as no slots.
	return owned
}

// cluster finds what is wrong across the shards of one strict cluster.
type cluster struct {
	// first is the name of the shard that sorts first.
	first    string
	warnings []warning.Warning
	// text is warnings, joined into one line.
	text string

	directory *members.Directory

	unowned, contested recentSlots
	// since has, for each fault that the last check found, the time at which it was first found.
	since map[fault]time.Duration
}

// fault identifies one finding: a kind of warning, and the shard or server that it is about.
type fault struct {
	kind    *warning.Kind
	subject string
}

// recentSlots is a ring buffer of the slots that were at fault in each of the last looksCompared checks.
type recentSlots struct {
	looks [looksCompared]slot.Set
	next  int
}

// add records the hash slots that one check found faulty (with no owner, or with two). It returns the slots that were
// faulty in every recent check.
func (r *recentSlots) add(slots *slot.Set) *slot.Set {
	r.looks[r.next] = *slots
	r.next = (r.next + 1) % looksCompared
	lasting := *slots
	for n := range r.looks {
		for i := range lasting {
			lasting[i] &= r.looks[n][i]
		}
	}
	return &lasting
}

// look recomputes the cluster's warnings from shards, which must be sorted by name.
func (c *cluster) look(shards []shard, now time.Duration) {
	before := c.since
	c.since = map[fault]time.Duration{}
	lasting := func(kind *warning.Kind, after time.Duration, subjects []string) warning.Warning {
		var old []string
		for _, subject := range subjects {
			since, known := before[fault{kind, subject}]
			if !known {
				since = now
			}
			c.since[fault{kind, subject}] = since
			if now-since >= after {
				old = append(old, subject)
			}
		}
		return ifAny(kind, old)
	}
	unowned, contested := c.checkOwners(shards)
	c.first, c.warnings = shards[0].name(), nil
	var texts []string
	for _, w := range [...]warning.Warning{
		lasting(warning.ShardUnserved, faultAfter, namesOf(shards, isUnserved)),
		unowned,
		contested,
		lasting(warning.SlotsUnsettled, faultAfter, namesOf(shards, isUnsettled)),
		lasting(warning.SlotsSuperseded, 0, namesOf(shards, hidesKeys)),
		lasting(warning.ShardUnprotected, faultAfter, namesOf(shards, isUnprotected)),
		lasting(warning.ShardMisconfigured, faultAfter, misconfigured(shards)),
		lasting(warning.BusGap, gossipAfter, busGaps(shards)),
		lasting(warning.ShardUnwatched, gossipAfter, unwatched(shards)),
	} {
		if w.Found() {
			c.warnings = append(c.warnings, w)
			texts = append(texts, w.String())
		}
	}
	c.text = strings.Join(texts, "; ")
}

func (c *cluster) updateDirectory(shards []shard) {
	fleets := make([]*observe.Fleet, len(shards))
	for i, s := range shards {
		fleets[i] = s.watch.fleet
	}
	c.directory = c.directory.Updated(fleets)
}

func namesOf(shards []shard, match func(shard) bool) (names []string) {
	for _, s := range shards {
		if match(s) {
			names = append(names, s.name())
		}
	}
	return names
}

func isUnserved(s shard) bool  { return s.Unheard || s.Owned > 0 && !s.serves() }
func isUnsettled(s shard) bool { return s.Unsettled > 0 && s.isCurrent() }
func hidesKeys(s shard) bool   { return s.Superseded > 0 }
func isUnprotected(s shard) bool {
	return s.Owned > 0 && s.serves() && s.watch.diagnosis.hasOwnObstacle
}

// checkOwners warns of slots that have no owner, or two. A slot may belong to a shard that does not answer, or be in
// the middle of a move. So it counts as unowned only while every shard is watched, has current INFO, and has no import
// awaiting its outcome (prepared slots).
func (c *cluster) checkOwners(shards []shard) (unowned, contested warning.Warning) {
	var owned, twice, missing slot.Set
	conclusive := len(unwatched(shards)) == 0
	for _, s := range shards {
		if !s.isCurrent() {
			conclusive = false
			continue
		}
		conclusive = conclusive && s.Prepared == 0
		for i, bits := range ownedBy(s.Shard) {
			twice[i] |= owned[i] & bits
			owned[i] |= bits
		}
	}
	if conclusive {
		for i, bits := range owned {
			missing[i] = ^bits
		}
	}
	if slots := c.unowned.add(&missing); !slots.Empty() {
		unowned = warning.SlotsUnowned.With(sayRanges(slots))
	}
	if slots := c.contested.add(&twice); !slots.Empty() {
		rivals := namesOf(shards, func(s shard) bool { return s.isCurrent() && ownedBy(s.Shard).Meets(slots) })
		contested = warning.SlotsContested.With(sayRanges(slots), warning.List(rivals, ", ", strings.Clone))
	}
	return unowned, contested
}

func sayRanges(slots *slot.Set) string {
	return warning.List(slots.Ranges(), ", ", func(r slot.Range) string { return slot.RangesText([]slot.Range{r}) })
}

// misconfigured names the servers whose settings would not let them keep their shard's slot map.
func misconfigured(shards []shard) (findings []string) {
	for _, s := range shards {
		f := s.watch.fleet
		for server := range f.Servers {
			where := f.Shown(server.Addr).String() + " of " + s.name()
			switch {
			case !present(server):
			case server.Profile.Shard.State == "":
				findings = append(findings, where+" lacks cluster-enabled or min-sync-replicas")
			case !server.AOF && !server.Loading:
				findings = append(findings, where+" lacks appendonly")
			case server == f.Current() && server.Profile.Shard.StandsAlone() && server.Profile.Shard.NodeID == "":
				findings = append(findings, where+" has no slot map, and needs a newer release to rejoin")
			}
		}
	}
	return findings
}

// busGaps names the servers that do not reach another one over the cluster bus. Servers of 0.6.0 only tell whether they
// know their replicas, and how many shards. Shards without slots need not be known, since they may be joining or
// leaving.
func busGaps(shards []shard) (findings []string) {
	withSlots := len(namesOf(shards, func(s shard) bool { return s.Owned > 0 }))
	for _, s := range shards {
		f, needed := s.watch.fleet, withSlots
		if s.Owned == 0 {
			needed++
		}
		if s.UnmetReplicas > 0 && s.isCurrent() {
			findings = append(findings, "the primary of "+s.name()+" does not reach all its replicas")
		}
		for server := range f.Servers {
			if other := s.watch.introducer.Unreached(server); other != nil {
				findings = append(findings, fmt.Sprintf("%s of %s has no link with %s", f.Shown(server.Addr), s.name(),
					f.Shown(other.Addr)))
			} else if own := &server.Profile.Shard; present(server) && own.ID != "" && own.KnownShards < needed {
				findings = append(findings, fmt.Sprintf("%s of %s knows %d of %d shards", f.Shown(server.Addr), s.name(),
					own.KnownShards, needed))
			}
		}
	}
	return findings
}

// unwatched returns one finding, "n of m", if the cluster bus knows more shards than this sentinel hears from.
func unwatched(shards []shard) []string {
	known := 0
	for _, s := range shards {
		if s.Owned > 0 && s.isCurrent() {
			known = max(known, s.KnownShards)
		}
	}
	if known <= len(shards) {
		return nil
	}
	return []string{strconv.Itoa(len(shards)) + " of " + strconv.Itoa(known)}
}
