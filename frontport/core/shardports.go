package core

import (
	"cmp"

	"valkey/protocol/keep"
	"valkey/protocol/mux"
)

// clusterPorts is what a pool tells the servers if it serves one shard of a cluster.
type clusterPorts struct {
	// entrance is the argument of ServeCluster.
	entrance keep.Entrance
	ports    mux.ShardPorts
}

// ServeCluster has the servers send the pool's clients to this front port's other ports, in place of the nodes of the
// cluster. It is due before the first client. Each session gets e with the port that its client has connected to, and
// also with that address if e has no host.
func (p *Pool) ServeCluster(e keep.Entrance) { p.cluster = &clusterPorts{entrance: e} }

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
	e := c.entrance
	e.Host, e.Port = cmp.Or(e.Host, local.Addr().WithZone("").String()), local.Port()
	return e
}
