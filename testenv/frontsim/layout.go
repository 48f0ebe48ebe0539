package frontsim

import (
	"slices"
	"time"

	"valkey/protocol/mux"
	"valkey/protocol/shardlist"
)

// layout is what a fleet's sentinels have agreed on about the ports. The front ports get list, and the checkers use
// the rest.
type layout struct {
	list  *shardlist.Ports
	fleet *fleet
	// number is its index in fleet.layouts.
	number   int
	agreedAt time.Duration
	// shards is indexed by the distance from the first port, and has nil for a vacant one.
	shards []*shard
	// ports is what the servers are to be told.
	ports mux.ShardPorts
}

func (f *fleet) layout() *layout { return f.layouts[len(f.layouts)-1] }

// agree is due after each change of the watched shards.
func (f *fleet) agree() {
	list := new(shardlist.Ports)
	if len(f.layouts) > 0 {
		list = f.layout().list
	}
	var watched []shardlist.Named
	for _, s := range f.watched() {
		watched = append(watched, s.Named)
	}
	list = list.Updated(watched, func() bool { return true })
	next := &layout{
		list: list, fleet: f, number: len(f.layouts), agreedAt: f.w.Now, shards: make([]*shard, len(list.Shards)),
		ports: mux.ShardPorts{},
	}
	for _, s := range f.shards {
		if distance := slices.Index(list.Shards, s.Named); distance >= 0 {
			next.shards[distance] = s
			next.ports[s.ID] = portNumber(distance)
		}
	}
	f.w.judgeLayout(next)
	f.layouts = append(f.layouts, next)
}

func portNumber(distance int) uint16 { return uint16(frontPortNumber + distance) }

// behind returns the shard that has a port, or that had it last.
func (l *layout) behind(distance int) *shard {
	for _, earlier := range slices.Backward(l.fleet.layouts[:l.number+1]) {
		if !earlier.isVacant(distance) {
			return earlier.shards[distance]
		}
	}
	return nil
}

func (l *layout) isVacant(distance int) bool {
	return distance >= len(l.shards) || l.shards[distance] == nil
}
