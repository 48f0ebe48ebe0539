package frontsim

import (
	"fmt"
	"maps"

	"valkey/frontport/core/discovery"
	"valkey/protocol/checkin"
	"valkey/protocol/mux"
	"valkey/protocol/shardlist"
	"valkey/testenv/virtual"
)

// service is a process of a front port. It has one port, or one for each shard of a cluster.
type service struct {
	virtual.Process
	w    *world
	port *frontPort
	// ports is indexed by the distance from the first.
	ports []*servicePort

	// shards is kept up to date by the follower of the first port. fleet is the group that has sent its list.
	shards discovery.Shards
	fleet  checkin.Fleet
	// open is what the servers are told, or nil.
	open mux.ShardPorts
}

func (p *frontPort) start() {
	if !p.machine.isUp || p.process != nil && p.process.Up {
		return
	}
	p.process = &service{Process: virtual.Process{World: p.w.World}, w: p.w, port: p}
	p.process.Begin()
	p.process.startPort()
}

func (p *frontPort) kill() {
	p.process.End()
	for _, r := range p.process.ports {
		delete(p.machine.listeners, portNumber(r.distance))
		for _, s := range r.sockets {
			s.close()
		}
	}
}

func (v *service) String() string { return fmt.Sprint("the front port on ", v.port.machine) }

func (v *service) first() *servicePort { return v.ports[0] }

// drawPort returns one of its ports.
func (v *service) drawPort() *servicePort {
	if len(v.ports) == 1 {
		return v.first()
	}
	return pick(v.w, v.ports)
}

// openPorts brings the ports in line with the list in force.
func (v *service) openPorts() {
	list := v.shards.List()
	for len(v.ports) < len(list.Shards) {
		v.startPort()
	}
	open := mux.ShardPorts{}
	for distance, shard := range list.Shards {
		if shard != (shardlist.Named{}) {
			open[shard.ID] = portNumber(distance)
		}
	}
	if maps.Equal(open, v.open) {
		return
	}
	v.open = open
	for _, r := range v.ports {
		r.turnWithin(turnTime)
	}
}
