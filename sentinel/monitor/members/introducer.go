package members

import (
	"maps"
	"strings"
	"time"

	"valkey/protocol/shardlist"
	"valkey/sentinel/monitor/env"
	"valkey/sentinel/monitor/observe"
)

// The least time between two orders to a server is orderEvery, or orderEveryPerNode for each listed node if that is
// longer. So the traffic of a repair grows no faster than the cluster.
const (
	orderEvery        = time.Second
	orderEveryPerNode = 20 * time.Millisecond
)

// Introducer sends the servers of one fleet their [shardlist.Order]. A server that reaches all nodes gets no further
// order until its links or the directory change, so a healthy cluster causes no traffic.
type Introducer struct {
	Fleet *observe.Fleet

	last map[*observe.Server]*exchange
}

// exchange is the last order to a server, with the latest outcome.
type exchange struct {
	occasion
	sentAt time.Duration
	// satisfied is set once the server has replied that it reaches all nodes.
	satisfied bool
	// unreached has the IDs of the nodes that the server did not reach, as of its last reply.
	unreached []string
}

// occasion is what the outcome of an order depends on.
type occasion struct {
	directory   *Directory
	run         string
	linksDigest uint64
}

// Run sends the orders that are due. d is the directory of the fleet's cluster, or nil if there is none yet.
func (in *Introducer) Run(d *Directory) {
	f := in.Fleet
	if d == nil || f.Agreed == nil || f.Agreed.Shard.ID == "" || !f.Standing.InContact {
		in.last = nil
		return
	}
	maps.DeleteFunc(in.last, func(s *observe.Server, _ *exchange) bool { return !in.takesOrders(s) })
	for s := range f.Servers {
		if in.takesOrders(s) && !s.Full() {
			in.tend(s, d)
		}
	}
}

// takesOrders reports whether s is known to be a server of this shard. For one without a slot map, only the in-sync set
// shows that: another fleet may have taken its address.
func (in *Introducer) takesOrders(s *observe.Server) bool {
	f := in.Fleet
	switch account := &s.Profile.Shard; {
	case !isRunning(s) || account.NodeID == "":
		return false
	case account.ID == "":
		return s.Reported() && f.Agreed.Sync.Set.Index(s.Report.Run) >= 0
	default:
		return !s.Hidden && account.Cluster == f.Agreed.Shard.Cluster() && belongs(f)
	}
}

func (in *Introducer) tend(s *observe.Server, d *Directory) {
	f := in.Fleet
	now := occasion{directory: d, run: s.RunID, linksDigest: s.Profile.Shard.LinksDigest}
	order := shardlist.Order{Identity: f.Agreed.Shard.Identity, Nodes: d.nodes}
	if d.isCopy(s) {
		order.Taken = nodeID(s)
	}
	lacksMap := s.Profile.Shard.ID == ""
	var unreached []string
	if last := in.last[s]; last != nil {
		needless := last.satisfied && last.occasion == now && order.Taken == "" && !lacksMap
		if needless || !f.Timer.Due(last.sentAt+max(orderEvery, time.Duration(len(d.nodes))*orderEveryPerNode)) {
			return
		}
		unreached = last.unreached
	}
	if order.Taken != "" {
		s.Event(env.Warning, "+node-copy", " #node "+order.Taken)
	}
	if in.last == nil {
		in.last = map[*observe.Server]*exchange{}
	}
	x := &exchange{occasion: now, sentAt: f.Now, unreached: unreached}
	in.last[s] = x
	s.Inquire(order.Command(), func(r observe.Reply) {
		if r.Failed() { // The strict-mode reports use the same command, and name a refusal that lasts.
			return
		}
		x.unreached = strings.Fields(r.Text)
		x.satisfied = len(x.unreached) == 0
		if lacksMap || order.Taken != "" {
			s.InfoSent = 0
		}
	})
}

// Unreached returns a running server with which s has no links on the cluster bus, or nil.
func (in *Introducer) Unreached(s *observe.Server) *observe.Server {
	x := in.last[s]
	if x == nil {
		return nil
	}
	for _, id := range x.unreached {
		if other := x.directory.holders[id]; other != nil {
			return other
		}
	}
	return nil
}

// MayStandAlone reports whether s belongs to a shard and may not know that. It must not be made the primary of an
// in-sync set then, since it would serve the keys of all shards. A sole shard has them all anyway, so it goes on as a
// plain fleet if s cannot be told.
func MayStandAlone(s *observe.Server) bool {
	agreed, account := s.Fleet.Agreed, &s.Profile.Shard
	switch {
	case agreed == nil || agreed.Shard.ID == "":
		return false
	case !s.Informed(): // A server that refuses INFO gets the benefit of the doubt.
		return !s.Identified()
	case account.ID != "", agreed.Shard.Sole && account.NodeID == "":
		return false
	}
	return s.Loading || account.StandsAlone()
}
