package slotmap

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"valkey/internal/slot"
	"valkey/protocol/shardlist"
)

// A shard ID, which is also used on the cluster bus, is its cluster's ID followed by random hex digits. A cluster ID
// begins with idMark. That letter is no hex digit, so nodes can tell from a shard ID alone whether it belongs to their
// strict cluster.
const (
	idMark          = "s"
	idLength        = 40
	clusterIDLength = shardlist.ClusterIDBytes
)

// VersionMax is the highest version that an operator's Claim may use. It leaves enough versions for any number of
// moves.
const VersionMax = 1 << 60

// format is the format version that begins the text of every record.
const format = "1"

var stateNames = [...]string{"absent", "owned", "prepared", "given", "superseded"}

// String returns the state's name in slot map records and in replies.
func (s State) String() string { return stateNames[s] }

// NewShardID returns a shard ID in cluster, filled up from random, which has 40 hex digits. If cluster is empty, the ID
// starts a new cluster.
func NewShardID(cluster, random string) string {
	if cluster == "" {
		cluster = idMark
	}
	return cluster + random[len(cluster):]
}

// IsShardID reports whether an ID is that of a shard of a strict cluster.
func IsShardID(id string) bool { return len(id) == idLength && isMarkedHex(id) }

// IsClusterID reports whether an ID is that of a strict cluster.
func IsClusterID(id string) bool { return len(id) == clusterIDLength && isMarkedHex(id) }

func isMarkedHex(id string) bool {
	digits, marked := strings.CutPrefix(id, idMark)
	return marked && strings.Trim(digits, "0123456789abcdef") == ""
}

// ClusterOf returns the ID of a shard's cluster, or "" if the shard belongs to no strict cluster.
func ClusterOf(shard string) string {
	if !IsShardID(shard) {
		return ""
	}
	return shard[:clusterIDLength]
}

// String encodes the record for replication streams and files: the format version, the shard ID, and for each range of
// slots a word such as "0-99:owned:3" or "100-100:given:4:<peer>".
func (r Record) String() string {
	b := []byte(format + " " + r.Shard)
	for _, run := range r.Runs {
		b = fmt.Appendf(b, " %d-%d:%s:%d", run.First, run.Last, run.State, run.Version)
		if run.Peer != "" {
			b = append(append(b, ':'), run.Peer...)
		}
	}
	return string(b)
}

var (
	errFormat = errors.New("the slot map has an unknown format, and may come from a later release")
	errShard  = errors.New("the slot map names no shard")
)

// Parse reads what [Record.String] writes.
func Parse(text string) (Record, error) {
	words := strings.SplitN(text, " ", slot.Count+3)
	switch {
	case words[0] != format:
		return Record{}, errFormat
	case len(words) < 2 || !IsShardID(words[1]):
		return Record{}, errShard
	}
	r := Record{Shard: words[1]}
	free := 0
	for _, word := range words[2:] {
		run, ok := parseRun(word)
		if !ok || run.First < free || run.Peer == r.Shard {
			return Record{}, fmt.Errorf("the slot map has the invalid entry %.100q", word)
		}
		r.add(run)
		free = run.Last + 1
	}
	return r, nil
}

func parseRun(word string) (run Run, ok bool) {
	fields := strings.SplitN(word, ":", 4)
	if len(fields) < 3 {
		return Run{}, false
	}
	firstText, lastText, _ := strings.Cut(fields[0], "-")
	first, firstErr := strconv.ParseUint(firstText, 10, 16)
	last, lastErr := strconv.ParseUint(lastText, 10, 16)
	version, versionErr := strconv.ParseUint(fields[2], 10, 63)
	state := slices.Index(stateNames[:], fields[1])
	if errors.Join(firstErr, lastErr, versionErr) != nil || state < 0 || first > last || last >= slot.Count {
		return Run{}, false
	}
	run = Run{slot.Range{First: int(first), Last: int(last)}, Entry{State: State(state), Version: version}}
	if run.State == Absent || run.State == Owned {
		return run, len(fields) == 3
	}
	run.Peer = fields[len(fields)-1]
	// Version 0 occurs with a peer only after Hiding, or if two shards both began as standalone fleets.
	return run, IsShardID(run.Peer) && (version > 0 || run.State == Superseded)
}
