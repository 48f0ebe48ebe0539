package frontports

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"

	"valkey/internal/hosts"
	"valkey/protocol/checkin"
	"valkey/protocol/shardlist"
	"valkey/sentinel/warning"
)

// Port is one process of a front port.
type Port struct {
	// Report is empty for a stranded one. Its lists have only addresses of the Scene.
	checkin.Report
	// Address has the IP from which it connects, and its port for clients.
	Address netip.AddrPort
	// Sentinels is how many it could reach.
	Sentinels int
	// Trouble is the worst of warning.OfFrontPorts and warning.MoveRehearsal that applies, or nil.
	Trouble *warning.Kind

	// ReachedAt is the time since which it has reached each of Scene.Destinations, or 0.
	ReachedAt time.Duration

	// task is Scene.Task.
	task string
	// bypassing is Scene.Bypassing if it serves a cluster.
	bypassing []string
	// lacksCluster is set if it keeps sessions without --cluster, although Scene.NeedsCluster is set.
	lacksCluster bool
	// hasDeparted is set for those of Registry.Departed.
	hasDeparted bool
}

func strandedAt(a netip.AddrPort) Port { return Port{Address: a, Trouble: warning.FrontStranded} }

func (p *Port) judge(scene *Scene) *warning.Kind {
	switch {
	case p.Cluster != nil && p.Cluster.IsClosed:
		return warning.FrontPortTaken
	case slices.Contains(p.LostServers, scene.Primary):
		return warning.FrontNoPrimary
	case len(p.bypassing) > 0:
		return warning.FrontBypassed
	case p.lacksCluster:
		return warning.FrontOneShard
	case len(p.LostSentinels) > 0 && p.hangsOnOneMachine(scene):
		return warning.FrontFewSentinels
	case len(common(scene.Destinations, p.LostServers)) > 0:
		return warning.MoveRehearsal
	case len(p.LostServers) > 0:
		return warning.FrontNoReplica
	case p.Cluster != nil && scene.IsFirstPortVacant: // This can last, so it must not hide the others.
		return warning.FrontFirstPort
	}
	return nil
}

// hangsOnOneMachine reports whether one fault could take all the sentinels that p reaches. If the whole group is behind
// one address, each sentinel counts as a machine.
func (p *Port) hangsOnOneMachine(scene *Scene) bool {
	isLost := func(a string) bool { return slices.Contains(p.LostSentinels, a) }
	reached := slices.DeleteFunc(slices.Clone(scene.Sentinels), isLost)
	return len(reached) <= 1 || shareHost(reached) && !shareHost(scene.Sentinels)
}

func shareHost(addresses []string) bool {
	return !slices.ContainsFunc(addresses, func(a string) bool { return hosts.Of(a) != hosts.Of(addresses[0]) })
}

// Text says whom p reaches.
func (p *Port) Text() string {
	if p.Trouble == warning.FrontStranded {
		return "reaches no sentinel"
	}
	if p.hasDeparted {
		return "has just stopped reporting"
	}
	text := fmt.Sprintf("reaches %d of %d sentinels", p.Sentinels-len(p.LostSentinels), p.Sentinels)
	if len(p.LostSentinels) > 0 {
		text += " (not " + list(p.LostSentinels) + ")"
	}
	if len(p.LostServers) > 0 {
		text += ", but no server at " + list(p.LostServers)
	}
	if p.Cluster != nil && p.Cluster.IsClosed {
		text += ", and cannot open this port"
	}
	if len(p.bypassing) > 0 {
		text += ", and can be bypassed by servers that are too old for --cluster: " + list(p.bypassing)
	}
	if p.lacksCluster {
		text += ", and lacks --cluster"
	}
	return text
}

// UnservedShards returns the names of those shards that p would not serve now, if it is a cluster's front port. One
// that reaches no sentinel may be such a port, and may know none of them. agreed may be nil, or lack a new shard.
// isBypassed tells by name which shards have a server in their Scene.Bypassing.
func (p *Port) UnservedShards(
	shards []shardlist.Named, agreed *shardlist.Ports, isBypassed map[string]bool,
) (names []string) {
	if p.Cluster == nil && (agreed == nil || p.Trouble != warning.FrontStranded) {
		return nil
	}
	for _, s := range shards {
		if !p.serves(s, agreed) || isBypassed[s.Name] {
			names = append(names, s.Name)
		}
	}
	return names
}

func (p *Port) serves(shard shardlist.Named, agreed *shardlist.Ports) bool {
	if p.Cluster == nil || agreed == nil || p.Cluster.Version < agreed.Version {
		return false
	}
	place := slices.IndexFunc(agreed.Shards, func(s shardlist.Named) bool { return s.ID == shard.ID })
	return place >= 0 && !slices.Contains(p.Cluster.Unserved, uint16(place))
}

func list(words []string) string { return warning.List(words, ", ", strings.Clone) }

// Warnings returns one warning for each kind of trouble among the ports, as warning.Join does.
func Warnings(ports ...Port) string {
	var all []warning.Warning
	for _, kind := range append(warning.OfFrontPorts(), warning.MoveRehearsal) {
		var names, lost []string
		task := ""
		for i := range ports {
			if p := &ports[i]; p.warnsOf(kind) {
				names = append(names, p.Address.String())
				lost = append(lost, p.named(kind)...)
				task = p.task
			}
		}
		slices.Sort(lost)
		switch names, lost = slices.Compact(names), slices.Compact(lost); {
		case len(lost) > 0 && kind == warning.MoveRehearsal:
			all = append(all, kind.With(task, "the front port at "+list(names)+" cannot reach "+list(lost),
				"see its log, and open the network between them or correct the certificates"))
		case len(lost) > 0:
			all = append(all, kind.With(list(names), list(lost)))
		case len(names) > 0:
			all = append(all, kind.With(list(names)))
		}
	}
	return warning.Join(all...)
}

// warnsOf reports whether p has that warning. A worse trouble does not hide those from which tools learn that commands
// can run twice.
func (p *Port) warnsOf(kind *warning.Kind) bool {
	allowsDoubles := kind == warning.FrontBypassed && len(p.bypassing) > 0 ||
		kind == warning.FrontOneShard && p.lacksCluster
	return p.Trouble == kind || p.Trouble != nil && allowsDoubles
}

// named returns the addresses that a warning of p names.
func (p *Port) named(kind *warning.Kind) []string {
	switch kind {
	case warning.FrontFewSentinels:
		return p.LostSentinels
	case warning.FrontBypassed:
		return p.bypassing
	case warning.FrontPortTaken, warning.FrontOneShard, warning.FrontFirstPort:
		return nil
	}
	return p.LostServers
}
