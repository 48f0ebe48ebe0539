package sentinel

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"valkey/frontend/command"
	"valkey/frontend/session"
	"valkey/internal/slot"
	"valkey/protocol/shardlist"
	"valkey/sentinel/ledger"
)

var frontShardsSub = sub("front-shards", -3, "9.1.0", "Tells a front port which port each shard of a cluster has.",
	frontShards, primaryName, command.Str("known-ports").Opt())

// frontShards answers FRONT-SHARDS with the text of a shardlist.Ports. A front port that has one already sends it
// along. That keeps it with its cluster, whatever has become of the name.
func frontShards(c *call) error {
	var known *shardlist.Ports
	switch len(c.Argv) {
	case 3:
	case 4:
		var err error
		if known, err = shardlist.ParsePorts(string(c.Argv[3])); err != nil {
			return errFrontReport
		}
	default:
		return session.ErrArity(c.Cmd)
	}
	list, err := c.s.shardPorts.lookUp(string(c.Argv[2]), known)
	if err != nil {
		return err
	}
	c.Reply.BulkString(list.String())
	return nil
}

// shardPorts has the group agree on the ports of a cluster's shards. A cluster gets a list only once a front port has
// asked for one.
type shardPorts struct {
	s *Sentinel
	// proposing has the clusters for which a proposal is under way.
	proposing map[string]bool
	// demands has the clusters without a list, for which only front ports that know none have asked.
	demands map[string]demand
}

const (
	// newListAfter is how long front ports have to ask before a cluster gets a new list. The group may have lost its log,
	// and a running front port needs a moment to give the former list back.
	newListAfter = 3 * time.Second
	// demandGapMax is the longest pause within a demand. A front port repeats its question several times a second.
	demandGapMax = 2 * time.Second
)

// demand is a run of questions, between two monotonic times, which the group could have answered with a new list.
type demand struct{ since, until time.Duration }

func (p *shardPorts) lookUp(name string, known *shardlist.Ports) (*shardlist.Ports, error) {
	if known != nil && known.Version > 0 && len(p.shardsOf(known.Cluster())) > 0 {
		return p.listOf(known.Cluster(), known, name)
	}
	own, isKnown := p.s.monitor.ShardOf(name)
	if agreed := p.s.ledger.Primary(name); agreed != nil && agreed.Shard.ID != "" {
		own, isKnown = agreed.Shard.Identity, true
	}
	alone := &shardlist.Ports{Shards: []shardlist.Named{{ID: own.ID, Name: name}}}
	switch _, isWatched := p.s.monitor.Address(name); {
	case own.ID != "":
		list, err := p.listOf(own.Cluster(), new(shardlist.Ports), name)
		if err != nil && own.Sole { // There is nothing to agree on, so its clients need not wait for that.
			return alone, nil
		}
		return list, err
	case isKnown:
		return alone, nil
	case isWatched:
		return nil, errShardUnknown
	}
	return p.listThatKnows(name)
}

func (p *shardPorts) listThatKnows(name string) (*shardlist.Ports, error) {
	var found *shardlist.Ports
	for _, cluster := range p.s.ledger.ClustersWithPorts() {
		if list := p.s.ledger.Ports(cluster); list.Knows(name) {
			if found != nil {
				return nil, errFormerNameTwice
			}
			found = list
		}
	}
	if found == nil {
		return nil, errNoSuchPrimary
	}
	return found, nil
}

// listOf returns the agreed list of a cluster, or else proposes the first. That continues known, so that the ports
// outlast a loss of the group's log. If known is empty, the named shard gets the first port.
func (p *shardPorts) listOf(cluster string, known *shardlist.Ports, name string) (*shardlist.Ports, error) {
	if list := p.s.ledger.Ports(cluster); list != nil {
		return list, nil
	}
	first := p.updated(cluster, known, name)
	if first.Version > 0 && (known.Version > 0 || p.hasWaited(cluster)) {
		p.propose(cluster, first)
	}
	return nil, errPortsPending
}

// hasWaited notes a question for a new list, and reports whether newListAfter has passed.
func (p *shardPorts) hasWaited(cluster string) bool {
	now := p.s.now()
	maps.DeleteFunc(p.demands, func(_ string, d demand) bool {
		return now-d.until > demandGapMax || !p.s.standing.InContact
	})
	d := demand{since: cmp.Or(p.demands[cluster].since, now), until: now}
	p.demands[cluster] = d
	return now-d.since >= newListAfter
}

// review keeps the lists up to date with the shards. It is due on every tick.
func (p *shardPorts) review() {
	for _, cluster := range p.s.ledger.ClustersWithPorts() {
		list := p.s.ledger.Ports(cluster)
		if next := p.updated(cluster, list, ""); next != list {
			p.propose(cluster, next)
		}
	}
}

// shardsOf returns the shards of a cluster that most sentinels watch, the oldest first. Any other may have been removed
// while its watchers were away.
func (p *shardPorts) shardsOf(cluster string) []*ledger.Primary {
	shards := slices.DeleteFunc(p.s.ledger.Primaries(), func(shard *ledger.Primary) bool {
		return shard.Shard.Cluster() != cluster || 2*len(shard.Watchers) <= len(p.s.members)
	})
	slices.SortFunc(shards, func(a, b *ledger.Primary) int { return cmp.Compare(a.Incarnation, b.Incarnation) })
	return shards
}

// updated gives ports to the shards that lack one, first to that with the name.
func (p *shardPorts) updated(cluster string, list *shardlist.Ports, name string) *shardlist.Ports {
	var watched []shardlist.Named
	for _, shard := range p.shardsOf(cluster) {
		place := len(watched)
		if shard.Name == name {
			place = 0
		}
		watched = slices.Insert(watched, place, shardlist.Named{ID: shard.Shard.ID, Name: shard.Name})
	}
	return list.Updated(watched, func() bool {
		var owned slot.Set
		for _, shard := range watched {
			owned.Join(p.s.monitor.SlotsOf(shard.Name))
		}
		isUnrecorded := func(s shardlist.Named) bool { return !slices.Contains(watched, s) && p.mayWatch(s) }
		return owned.Len() == slot.Count && !slices.ContainsFunc(list.Shards, isUnrecorded)
	})
}

// mayWatch reports whether this sentinel may still watch a shard. A new log gets the shards one by one, and one without
// slots must not lose its port meanwhile.
func (p *shardPorts) mayWatch(shard shardlist.Named) bool {
	_, isWatched := p.s.monitor.Address(shard.Name)
	seen, isKnown := p.s.monitor.ShardOf(shard.Name)
	return isWatched && shard.ID != "" && (!isKnown || seen.ID == shard.ID)
}

// propose needs no outcome: review or the front port's next question repeats a proposal that has failed.
func (p *shardPorts) propose(cluster string, list *shardlist.Ports) {
	s, shards := p.s, p.shardsOf(cluster)
	holder := slices.IndexFunc(shards, func(shard *ledger.Primary) bool { return shard.Watches(s.config.Sentinel.MyID) })
	if holder < 0 || !s.standing.InContact || p.proposing[cluster] {
		return
	}
	p.proposing[cluster] = true
	entry := ledger.Encode(&ledger.Ports{Ref: shards[holder].Ref, List: list})
	s.inGroup(func(ctx context.Context) error {
		_, err := s.group.Propose(ctx, entry)
		return err
	}, func(error) { delete(p.proposing, cluster) })
}

// of returns the list of the cluster that the named primary is a shard of, or nil.
func (p *shardPorts) of(name string) *shardlist.Ports {
	if agreed := p.s.ledger.Primary(name); agreed != nil {
		return p.s.ledger.Ports(agreed.Shard.Cluster())
	}
	return nil
}
