package shardlist

import (
	"errors"
	"net/url"
	"slices"
	"strconv"
	"strings"
)

// The limits of Ports. A shard beyond them gets no port.
const (
	PortsMax      = 1000
	PortsBytesMax = 128 << 10
	// formerMax limits Ports.Former. The earliest names stay, since front ports are set up with those.
	formerMax = 100
	// versionMax leaves room for any number of changes.
	versionMax = 1 << 53
)

const (
	portsWord    = "ports"
	vacantWord   = "-"
	formerPrefix = "+"
)

var errMalformedPorts = errors.New("the list of the shards' ports is malformed")

// Named is a shard with the name under which the sentinels watch it.
type Named struct{ ID, Name string }

// Cluster returns the ID of the shard's cluster, or "" for a fleet that is no shard.
func (n Named) Cluster() string { return Identity{ID: n.ID}.Cluster() }

// Ports says which port each shard of a cluster has on the front ports (docs/adr/0029-a-port-for-each-shard.md). It is
// immutable.
type Ports struct {
	// Version grows with each change. It is 0 for a list that the sentinels have not agreed on, which has a single fleet.
	Version uint64
	// Shards is indexed by the distance from a front port's --port. The place of a removed shard is zero, or vacant.
	// A fleet that is no shard yet has no ID.
	Shards []Named
	// Former has the names that shards of the cluster once had.
	Former []string
}

// Cluster returns the ID of the cluster, or "" for a fleet that is no shard.
func (p *Ports) Cluster() string { return p.first().Cluster() }

func (p *Ports) first() Named {
	if i := slices.IndexFunc(p.Shards, func(s Named) bool { return s != Named{} }); i >= 0 {
		return p.Shards[i]
	}
	return Named{}
}

// HasSeveralShards reports whether more than one port has a shard.
func (p *Ports) HasSeveralShards() bool {
	first := p.first()
	return slices.ContainsFunc(p.Shards, func(s Named) bool { return s != Named{} && s != first })
}

// IsVacant reports whether no shard has the port at a distance.
func (p *Ports) IsVacant(distance int) bool {
	return distance >= len(p.Shards) || p.Shards[distance] == Named{}
}

// AskedAt returns the shard about which the port at a distance asks the sentinels. A vacant port asks about the first
// shard, which keeps it in touch with them, but must send no client there: one with an old table of slots would count
// that shard twice.
func (p *Ports) AskedAt(distance int) Named {
	if p.IsVacant(distance) {
		return p.first()
	}
	return p.Shards[distance]
}

// Knows reports whether a shard of the cluster has that name, or once had it.
func (p *Ports) Knows(name string) bool {
	return hasName(p.Shards, name) || slices.Contains(p.Former, name)
}

func hasName(shards []Named, name string) bool {
	return slices.ContainsFunc(shards, func(s Named) bool { return s.Name == name && s != Named{} })
}

func hasID(shards []Named, id string) bool {
	return slices.ContainsFunc(shards, func(s Named) bool { return s.ID == id })
}

// Updated returns the list for a cluster of which the sentinels watch these shards. That is p itself if nothing has
// changed. New shards take the next ports, in the given order. Of the vacant ports only the first is used again, since
// new clients need that one.
//
// isWhole reports whether the watched shards own all slots. Until then any other shard keeps its port: the sentinels
// may only have forgotten it, and it still serves.
func (p *Ports) Updated(watched []Named, isWhole func() bool) *Ports {
	next := &Ports{Version: p.Version + 1, Shards: slices.Clone(p.Shards), Former: slices.Clone(p.Former)}
	for i, s := range p.Shards {
		if s != (Named{}) && !slices.Contains(watched, s) {
			next.replace(i, successor(s, next.Shards, watched, isWhole))
		}
	}
	for _, s := range watched {
		switch {
		case hasID(next.Shards, s.ID):
		case len(next.Shards) > 0 && next.IsVacant(0):
			next.Shards[0] = s
		case len(next.Shards) < PortsMax:
			next.Shards = append(next.Shards, s)
		}
	}
	if slices.Equal(next.Shards, p.Shards) || len(next.String()) > PortsBytesMax {
		return p
	}
	return next
}

// successor returns what takes the place of s, which is not watched: the same shard under another name, a new shard
// under the same name, nothing, or s itself.
func successor(s Named, listed, watched []Named, isWhole func() bool) Named {
	if i := slices.IndexFunc(watched, func(w Named) bool { return w.ID == s.ID }); i >= 0 {
		return watched[i]
	}
	if i := slices.IndexFunc(watched, func(w Named) bool { return w.Name == s.Name && !hasID(listed, w.ID) }); i >= 0 {
		return watched[i]
	}
	if isWhole() {
		return Named{}
	}
	return s
}

func (p *Ports) replace(i int, s Named) {
	name := p.Shards[i].Name
	p.Shards[i] = s
	if !p.Knows(name) && len(p.Former) < formerMax {
		p.Former = append(p.Former, name)
	}
}

// String is "ports <version>", then "<id>=<name>" or "-" for each port, and then "+<name>" for each former name. Names
// are escaped as in a URL. The sentinels store this text, so its format must never change.
func (p *Ports) String() string {
	words := []string{portsWord, strconv.FormatUint(p.Version, 10)}
	for _, s := range p.Shards {
		if s == (Named{}) {
			words = append(words, vacantWord)
		} else {
			words = append(words, s.ID+"="+url.QueryEscape(s.Name))
		}
	}
	for _, name := range p.Former {
		words = append(words, formerPrefix+url.QueryEscape(name))
	}
	return strings.Join(words, " ")
}

// ParsePorts reads what [Ports.String] writes.
func ParsePorts(text string) (*Ports, error) {
	rest, isPorts := strings.CutPrefix(text, portsWord+" ")
	version, rest, _ := strings.Cut(rest, " ")
	number, err := strconv.ParseUint(version, 10, 64)
	if !isPorts || err != nil || number > versionMax || len(text) > PortsBytesMax {
		return nil, errMalformedPorts
	}
	p := &Ports{Version: number}
	for word := range strings.SplitSeq(rest, " ") {
		if !p.parseWord(word) || len(p.Shards) > PortsMax || len(p.Former) > formerMax {
			return nil, errMalformedPorts
		}
	}
	if !p.isValid() {
		return nil, errMalformedPorts
	}
	return p, nil
}

func (p *Ports) parseWord(word string) (ok bool) {
	if word == vacantWord {
		p.Shards = append(p.Shards, Named{})
		return true
	}
	if escaped, isFormer := strings.CutPrefix(word, formerPrefix); isFormer {
		name, err := url.QueryUnescape(escaped)
		p.Former = append(p.Former, name)
		return err == nil
	}
	id, escaped, isShard := strings.Cut(word, "=")
	name, err := url.QueryUnescape(escaped)
	isRepeated := id != "" && hasID(p.Shards, id)
	p.Shards = append(p.Shards, Named{ID: id, Name: name})
	return isShard && err == nil && !isRepeated && (IsID(id) || id == "" && p.Version == 0)
}

func (p *Ports) isValid() bool {
	cluster := p.Cluster()
	isForeign := func(s Named) bool { return s != Named{} && !strings.HasPrefix(s.ID, cluster) }
	return p.first() != Named{} && !slices.ContainsFunc(p.Shards, isForeign) && (p.Version > 0 || len(p.Shards) == 1)
}
