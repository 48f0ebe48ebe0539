package observe

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"valkey/frontend/syncset"
	"valkey/internal/hosts"
	"valkey/sentinel/ledger"
)

// Role is what a server says that it is.
type Role uint8

// The roles.
const (
	RolePrimary Role = iota
	RoleReplica
)

// String is the role's word in INFO, events and records.
func (r Role) String() string { return [...]string{"master", "slave"}[r] }

// Info is what a server's INFO says. The first two groups of fields keep their value when a reply lacks the line, as
// in stock Sentinel; those of Status do not.
type Info struct {
	RunID       string // of the process
	Role        Role
	ReplID      string // the history that it writes or copies
	ReplID2     string // the history before that
	ReplOffset  uint64 // its end of ReplID
	NoReplicas  bool   // "connected_slaves:0"
	HasFailover bool   // it knows the FAILOVER command
	InFailover  bool   // and is executing one

	// These are from the last time that it was a replica.
	Upstream  ledger.Addr // the primary that it names
	LinkUp    bool
	Offset    uint64
	Priority  int
	Announced bool

	Status
}

// Status is the part of Info that only the latest reply determines.
type Status struct {
	LinkDown    time.Duration // for how long a replica's link has been down; 0 if it is up
	NeverLinked bool          // it has not been linked to a primary since it started
	KeepsData   bool          // it refuses a primary that came back without data
	ForkOffset  int64         // where ReplID leaves ReplID2, plus one; 0 or less if there is no ReplID2
	Loading     bool
	Keys        uint64 // in all databases
	AOF         bool
	BegunEmpty  bool          // it loaded no key from a dump when it started
	Durable     bool          // it keeps data on its disk
	KnowsEpochs bool          // it refuses orders of an epoch below RoleEpoch
	RoleEpoch   ledger.Epoch  // of the last order that it obeyed
	MinSync     int           // min-sync-replicas; above 0 in strict mode
	UsersDigest string        // acl_digest: the name of a key, a dash, and the digest
	Downstream  []ledger.Addr // the replicas that it lists
	Unsynced    []ledger.Addr // Those of them are in a full sync.
	Syncing     bool          // It is a replica in a full sync.
	Stopping    bool          // It asks for a hand-over before it shuts down.
	badReplica  string        // what is wrong with a line about one that is left out

	Profile Profile
}

// HistoryIn returns which of the histories the server has a beginning of, -1 for none. A server takes a replication id
// only together with the data. One that was promoted, or has loaded a dump, names that id as its ReplID2.
func (i *Info) HistoryIn(histories []string) int {
	n := slices.Index(histories, i.ReplID)
	if n < 0 && i.ForkOffset > 0 {
		return slices.Index(histories, i.ReplID2)
	}
	return n
}

// End is how far the server has got in its history.
func (i *Info) End() uint64 {
	if i.Role == RolePrimary {
		return i.ReplOffset
	}
	return i.Offset
}

// read takes in a reply.
func (i *Info) read(text string) {
	i.Status = Status{}
	for line := range strings.SplitSeq(text, "\r\n") {
		if key, value, ok := strings.Cut(line, ":"); ok {
			i.readLine(key, value)
			i.Profile.readLine(key, value)
		}
	}
}

func (i *Info) readLine(key, value string) {
	switch key {
	case "run_id":
		if len(value) == runIDBytes && alphanumeric(value) {
			i.RunID = value
		}
	case "role":
		if n := slices.Index([]string{"master", "slave"}, value); n >= 0 {
			i.Role = Role(n)
		}
	case "master_link_down_since_seconds":
		seconds, _ := strconv.ParseInt(value, 10, 64)
		i.LinkDown, i.NeverLinked = time.Duration(min(max(1, seconds), secondsMax))*time.Second, seconds < 0
	case "loading":
		i.Loading = value == "1"
	case "aof_enabled":
		i.AOF = value != "0"
		i.Durable = i.Durable || i.AOF
	case "rdb_saves":
		i.Durable = i.Durable || value != "0"
	case "rdb_last_load_keys_loaded":
		i.BegunEmpty = value == "0"
		i.Durable = i.Durable || !i.BegunEmpty
	case syncset.StoppingField:
		i.Stopping = true
	case "master_failover_state":
		i.HasFailover, i.InFailover = true, value != "no-failover"
	case "connected_slaves":
		i.NoReplicas = value == "0"
	case "master_replid":
		i.ReplID = value
	case "master_replid2":
		i.ReplID2 = value
	case "second_repl_offset":
		i.ForkOffset, _ = strconv.ParseInt(value, 10, 64)
	case "master_repl_offset":
		i.ReplOffset = unsigned(value)
	case "fencing_epoch", "role_epoch": // servers up to 0.3.0 have only the second
		i.KnowsEpochs, i.RoleEpoch = true, ledger.Epoch(unsigned(value))
	case "acl_digest":
		i.UsersDigest = value
	case "min_sync_replicas":
		i.MinSync, _ = strconv.Atoi(value)
	case "master_host":
		i.Upstream.Host = value
		if !hosts.IsHost(value, true) {
			i.Upstream.Host = ""
		}
	case "master_port":
		i.Upstream.Port, _ = strconv.Atoi(value)
	case "master_link_status":
		i.LinkUp = value == "up"
	case "master_sync_in_progress":
		i.Syncing = value == "1"
	case "slave_priority":
		i.Priority, _ = strconv.Atoi(value)
	case "replica_keeps_data_seconds":
		i.KeepsData = true
	case "slave_repl_offset":
		i.Offset = unsigned(value)
	case "replica_announced":
		i.Announced = value != "0"
	default:
		if numbered(key, "db") {
			i.Keys += unsigned(attribute(value, "keys="))
		} else if numbered(key, "slave") {
			i.readReplica(value)
		}
	}
}

// readReplica reads a line about a replica: ip=...,port=..., or ip,port,state from old servers.
func (i *Info) readReplica(value string) {
	host, port := attribute(value, "ip="), attribute(value, "port=")
	if old := strings.SplitN(value, ",", 3); len(old) == 3 && !strings.Contains(value, "ip=") {
		host, port = old[0], old[1]
	}
	switch n, err := strconv.ParseUint(port, 10, 16); {
	case len(value) > replicaLineMax:
		i.badReplica = "too long"
	case err != nil || n == 0 || !hosts.IsHost(host, true):
		i.badReplica = "malformed: " + excerpt(value)
	default:
		a := ledger.Addr{Host: host, Port: int(n)}
		i.Downstream = append(i.Downstream, a)
		if state := attribute(value, "state="); state != "" && state != "online" {
			i.Unsynced = append(i.Unsynced, a)
		}
	}
}

// numbered reports whether a key is a prefix and a number, as db0 is.
func numbered(key, prefix string) bool {
	rest, ok := strings.CutPrefix(key, prefix)
	return ok && rest != "" && rest[0] >= '0' && rest[0] <= '9'
}

// attribute finds a value in a list such as keys=3,expires=0.
func attribute(list, prefix string) string {
	for item := range strings.SplitSeq(list, ",") {
		if value, ok := strings.CutPrefix(item, prefix); ok {
			return value
		}
	}
	return ""
}

// unsigned reads a number; garbage is 0.
func unsigned(s string) uint64 {
	n, _ := strconv.ParseUint(s, 10, 64)
	return n
}

func alphanumeric(s string) bool {
	return !strings.ContainsFunc(s, func(c rune) bool {
		return (c < '0' || c > '9') && (c < 'a' || c > 'z') && (c < 'A' || c > 'Z')
	})
}
