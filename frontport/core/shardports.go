package core

import (
	"cmp"

	"valkey/protocol/keep"
	"valkey/protocol/mux"
)

// clusterPorts is what a pool tells the servers if it serves one shard of a cluster.
type clusterPorts struct {
	// host is the one at which clients find the other ports, or "" for the address that they have connected to.
	host  string
	ports mux.ShardPorts
}

// ServeCluster has the servers send the pool's clients to this front port's other ports, in place of the nodes of the
// cluster. It is due before the first client. host may be "" for the address that each client connects to.
func (p *Pool) ServeCluster(host string) { p.cluster = &clusterPorts{host: host} }

// TellShardPorts tells the servers which ports are open, on the present links and on all later ones.
func (p *Pool) TellShardPorts(ports mux.ShardPorts) {
	p.cluster.ports = ports
	for _, k := range p.links.all {
		if k.takesShardPorts() {
			k.outbox.ShardPorts(ports)
			p.links.queue(k)
		}
	}
}

func (k *Link) takesShardPorts() bool {
	return k.pool.cluster != nil && k.level >= keep.ShardPorts && !k.isClosed
}

// openWithShardPorts sends the ports ahead of the outbox, so that the server has them before any session.
func (k *Link) openWithShardPorts() {
	if k.takesShardPorts() && len(k.pool.cluster.ports) > 0 {
		k.socket.Write(mux.AppendShardPorts(nil, k.pool.cluster.ports))
	}
}

func (s *Session) entrance() keep.Entrance {
	c, local := s.pool.cluster, s.entry.Local
	if c == nil {
		return keep.Entrance{}
	}
	return keep.Entrance{Host: cmp.Or(c.host, local.Addr().WithZone("").String()), Port: local.Port()}
}
