package ledger

import (
	"maps"
	"slices"
	"strings"

	"valkey/protocol/shardlist"
)

// whatPorts is the [Decision.What] of a Ports record.
const whatPorts = "front-ports"

// Ports records which port each shard of a cluster has on the front ports. It replaces a list of a lower version.
//
// Like [Members], it needs no level. A snapshot holds it as decisions in the history of one shard, its holder, which
// are never trimmed away. When the holder is dropped, another shard of the cluster inherits them.
type Ports struct {
	// Ref is the holder.
	Ref
	List *shardlist.Ports
}

// heldPorts is a cluster's list, with the name of its holder.
type heldPorts struct {
	list   *shardlist.Ports
	holder string
}

// piecesOf cuts the text of a list into the longest texts that an entry or a snapshot may have.
func piecesOf(list *shardlist.Ports) (pieces []string) {
	for piece := range slices.Chunk([]byte(list.String()), nameBytesMax) {
		pieces = append(pieces, string(piece))
	}
	return pieces
}

func (r *Ports) code(c *codec) {
	c.ref(&r.Ref)
	var pieces []string
	if !c.reading {
		pieces = piecesOf(r.List)
	}
	each(c, &pieces, c.text)
	if c.reading {
		var err error
		r.List, err = shardlist.ParsePorts(strings.Join(pieces, ""))
		c.bad = c.bad || err != nil || r.List.Version == 0
	}
}

func (r *Ports) apply(l *Ledger, e *entry) error {
	p, err := l.open(e, r.Ref)
	if err != nil {
		return err
	}
	switch before := l.Ports(r.List.Cluster()); {
	case p.Shard.Cluster() != r.List.Cluster():
		return refuse("%q is no shard of the cluster %s", p.Name, r.List.Cluster())
	case before != nil && before.Version >= r.List.Version:
		return refuse("the ports of the cluster %s are at version %d", before.Cluster(), before.Version)
	}
	l.holdPorts(e, p, r.List)
	return nil
}

func (l *Ledger) holdPorts(e *entry, holder *Primary, list *shardlist.Ports) {
	l.dropPorts(list.Cluster())
	l.ports[list.Cluster()] = heldPorts{list: list, holder: holder.Name}
	for _, piece := range piecesOf(list) {
		l.remember(holder.Name, Decision{
			Index: e.index, At: e.at, By: e.by, Epoch: holder.ConfigEpoch, What: whatPorts, Detail: piece,
		})
	}
}

func (l *Ledger) dropPorts(cluster string) {
	held, isHeld := l.ports[cluster]
	for isHeld && slices.ContainsFunc(l.history[held.holder], isAboutPorts) {
		l.forgetDecision(held.holder, whatPorts)
	}
	delete(l.ports, cluster)
}

// bequeathPorts passes on the list of a holder that has been dropped, or has left its cluster.
func (l *Ledger) bequeathPorts(e *entry, name string) {
	for cluster, held := range l.ports {
		if held.holder != name {
			continue
		}
		l.dropPorts(cluster)
		all := l.Primaries()
		if i := slices.IndexFunc(all, func(p *Primary) bool { return p.Shard.Cluster() == cluster }); i >= 0 {
			l.holdPorts(e, all[i], held.list)
		}
		return
	}
}

func isAboutPorts(d Decision) bool { return d.What == whatPorts }

// restorePorts finds the list that p holds in a snapshot. It returns the history without a list that an older release
// has spoiled, which may have trimmed it or left it with a former shard.
func (l *Ledger) restorePorts(p *Primary, history []Decision) []Decision {
	var text strings.Builder
	for _, d := range history {
		if isAboutPorts(d) {
			text.WriteString(d.Detail)
		}
	}
	list, err := shardlist.ParsePorts(text.String())
	if err != nil || list.Cluster() != p.Shard.Cluster() || l.Ports(list.Cluster()) != nil {
		return slices.DeleteFunc(history, isAboutPorts)
	}
	l.ports[list.Cluster()] = heldPorts{list: list, holder: p.Name}
	return history
}

// Ports returns the list of a cluster, or nil if none has been agreed.
func (l *Ledger) Ports(cluster string) *shardlist.Ports { return l.ports[cluster].list }

// ClustersWithPorts returns the IDs of the clusters that have a list, in order.
func (l *Ledger) ClustersWithPorts() []string { return slices.Sorted(maps.Keys(l.ports)) }
