package members

import (
	"cmp"
	"maps"
	"net/netip"
	"slices"

	"valkey/protocol/shardlist"
	"valkey/sentinel/monitor/observe"
)

// Directory lists the servers of one cluster that run with their recorded ID at their recorded address. It is
// immutable, and replaced only when the list changes.
type Directory struct {
	nodes   []shardlist.Node
	holders map[string]*observe.Server
}

// Updated returns the directory of a cluster that consists of fleets. That is d itself if nothing has changed. d may
// be nil.
func (d *Directory) Updated(fleets []*observe.Fleet) *Directory {
	next := &Directory{holders: map[string]*observe.Server{}}
	for _, f := range fleets {
		if !belongs(f) {
			continue
		}
		for _, recorded := range f.Agreed.Shard.Servers {
			s := f.ServerAt(recorded.Address)
			if s != nil && isRunning(s) && nodeID(s) == recorded.NodeID && next.holders[recorded.NodeID] == nil {
				next.add(recorded.NodeID, s)
			}
		}
		if s := f.Current(); isRunning(s) && nodeID(s) == "" && s.Profile.Shard.Owned > 0 {
			next.add(f.Agreed.Shard.ID, s)
		}
	}
	if d != nil && slices.Equal(d.nodes, next.nodes) && maps.Equal(d.holders, next.holders) {
		return d
	}
	return next
}

func (d *Directory) add(id string, s *observe.Server) {
	account := &s.Profile.Shard
	d.holders[id] = s
	// The bus takes no host names.
	for _, host := range []string{account.AnnouncedIP, cmp.Or(s.Fleet.Hosts[s.Addr.Host], s.Addr.Host)} {
		if ip, err := netip.ParseAddr(host); err == nil && ip.Zone() == "" {
			client := netip.AddrPortFrom(ip, uint16(s.Addr.Port))
			d.nodes = append(d.nodes, shardlist.Node{ID: id, Client: client, BusPort: account.BusPort})
			return
		}
	}
}

// isCopy reports whether another process has a right to the node ID of s. That process must have answered since s was
// first seen: otherwise s may be the same server at a new address.
func (d *Directory) isCopy(s *observe.Server) bool {
	holder := d.holders[nodeID(s)]
	return holder != nil && nodeID(holder) == nodeID(s) && holder.RunID != s.RunID &&
		holder.InfoAsked > s.StartedAt && s.InfoAsked > holder.StartedAt
}

// belongs reports whether f is a shard that all nodes should know. One without slots that only a minority watches may
// have been removed while those sentinels were away.
func belongs(f *observe.Fleet) bool {
	if f.Agreed == nil || f.Agreed.Shard.ID == "" {
		return false
	}
	return f.Shard().Owned > 0 || 2*len(f.Agreed.Watchers) > len(f.Standing.Members)
}

func isRunning(s *observe.Server) bool { return s.Informed() && !s.Loading && !s.Gone() }

// nodeID returns "" for a server that takes no [shardlist.Order].
func nodeID(s *observe.Server) string { return s.Profile.Shard.NodeID }
