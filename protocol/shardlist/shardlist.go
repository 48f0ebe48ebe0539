// Package shardlist defines the lists of a strict cluster's members: what the sentinels' log says of a shard, and what
// a sentinel tells a server. It holds no rules; those are in package sentinel/monitor/members.
package shardlist

import (
	"errors"
	"slices"
	"strings"
)

const (
	// ClusterIDBytes is the length of a cluster's ID, with which the IDs of its shards begin.
	ClusterIDBytes = 16
	// idBytes is the length of a shard's or a node's ID.
	idBytes = 40
	// nodesMax limits the nodes of one list.
	nodesMax = 1 << 14

	soleWord = "sole"
)

var errMalformed = errors.New("the list of a shard's members is malformed")

// Identity says which shard a fleet is. It is zero for a fleet that is not a shard.
type Identity struct {
	ID string
	// Sole is set if the shard owns all slots, and knows no other shard.
	Sole bool
}

// Cluster returns the ID of the shard's cluster, or "".
func (i Identity) Cluster() string { return i.ID[:min(len(i.ID), ClusterIDBytes)] }

func (i Identity) words() []string {
	if i.Sole {
		return []string{i.ID, soleWord}
	}
	return []string{i.ID}
}

// cutIdentity reads the identity at the start of text, and returns the words after it.
func cutIdentity(text string) (i Identity, rest []string, ok bool) {
	words := strings.SplitN(text, " ", nodesMax+1)
	i.ID, rest = words[0], words[1:]
	if len(rest) > 0 && rest[0] == soleWord {
		i.Sole, rest = true, rest[1:]
	}
	return i, rest, IsID(i.ID) && len(words) <= nodesMax
}

// IsID reports whether text may be the ID of a shard or a node.
func IsID(text string) bool {
	return len(text) == idBytes && strings.Trim(text, "0123456789abcdefghijklmnopqrstuvwxyz") == ""
}

// Server is one server of a shard.
type Server struct {
	// NodeID is the server's identity on the cluster bus.
	NodeID string
	// Address is the host and client port, as in-sync sets spell them.
	Address string
}

// Shard is a shard with its servers.
type Shard struct {
	Identity
	Servers []Server
}

// Equal reports whether both have the same text.
func (s Shard) Equal(other Shard) bool {
	return s.Identity == other.Identity && slices.Equal(s.Servers, other.Servers)
}

// String is "<shard> [sole] <node>@<address>...", or "" for a fleet that is not a shard. The sentinels store this text,
// so its format must never change.
func (s Shard) String() string {
	words := s.words()
	for _, server := range s.Servers {
		words = append(words, server.NodeID+"@"+server.Address)
	}
	return strings.Join(words, " ")
}

// ParseShard reads what [Shard.String] writes.
func ParseShard(text string) (Shard, error) {
	if text == "" {
		return Shard{}, nil
	}
	identity, words, ok := cutIdentity(text)
	if !ok {
		return Shard{}, errMalformed
	}
	s := Shard{Identity: identity}
	for _, word := range words {
		id, address, _ := strings.Cut(word, "@")
		if !IsID(id) || address == "" {
			return Shard{}, errMalformed
		}
		s.Servers = append(s.Servers, Server{NodeID: id, Address: address})
	}
	return s, nil
}
