package observe

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"valkey/internal/hosts"
	"valkey/protocol/syncset"
	"valkey/sentinel/ledger"
)

// Role is what a server says that it is.
type Role uint8

// The roles.
const (
	RolePrimary Role = iota
	RoleReplica
)

// String returns the role as INFO, events and SENTINEL replies spell it.
func (r Role) String() string { return [...]string{"master", "slave"}[r] }

// Info is a server's parsed INFO reply. Its direct fields keep their value when a reply lacks their line, as in stock
// Sentinel; the fields of Status are reset with each reply.
type Info struct {
	// RunID identifies the server's process.
	RunID string
	Role  Role
	// ReplID is the server's current replication id.
	ReplID string
	// ReplID2 is the server's previous replication id.
	ReplID2 string
	// ReplOffset is the server's offset in the stream ReplID ("master_repl_offset").
	ReplOffset uint64
	// NoReplicas is set if INFO shows "connected_slaves:0".
	NoReplicas bool
	// HasFailover is set if the server supports the FAILOVER command.
	HasFailover bool
	// InFailover is set while the server executes a FAILOVER command.
	InFailover bool

	// Upstream, LinkUp, Offset, Priority and Announced are from the last INFO in which the server was a replica. Upstream
	// is the address of the primary that it follows.
	Upstream  ledger.Addr
	LinkUp    bool
	Offset    uint64
	Priority  int
	Announced bool

	Status
}

// Status is the part of Info that only the latest reply determines.
type Status struct {
	// LinkDown is how long a replica's link to its primary has been down; 0 if it is up.
	LinkDown time.Duration
	// linkIdle is how long a link that is up has carried nothing.
	linkIdle time.Duration
	// NeverLinked is set for a replica that has not been linked to a primary since it started.
	NeverLinked bool
	// KeepsData is set for a replica that refuses to sync from a primary that came back without its data.
	KeepsData bool
	// ForkOffset is second_repl_offset: the offset at which ReplID took over from ReplID2, plus one. It is 0 or less if
	// there is no ReplID2.
	ForkOffset int64
	Loading    bool
	// Keys is the number of keys in all databases.
	Keys uint64
	AOF  bool
	// BegunEmpty is set if the server loaded no key from an RDB file when it started.
	BegunEmpty bool
	// Durable is set if the server keeps data on disk: it has an AOF, or has saved or loaded an RDB file.
	Durable bool
	// KnowsEpochs is set if the server accepts an epoch with a role change, and refuses one below RoleEpoch.
	KnowsEpochs bool
	// RoleEpoch is the epoch of the last role change that the server has obeyed.
	RoleEpoch ledger.Epoch
	// MinSync is min-sync-replicas, which is above 0 in strict mode.
	MinSync int
	// UsersDigest is acl_digest, a keyed hash of the ACL users: the name of the hash key, a dash, and the digest.
	UsersDigest string
	// Downstream are the replicas that the server lists.
	Downstream []ledger.Addr
	// Unsynced are the replicas in Downstream that are in a full sync.
	Unsynced []ledger.Addr
	// acks has the last acknowledgement of each replica in Downstream that is online.
	acks []ack
	// backlogStart is the offset of the first byte in the replication backlog.
	backlogStart uint64
	// Syncing is set for a replica that is in a full sync, or in a catch-up, which also sets CatchesUp.
	Syncing, CatchesUp bool
	// Stopping is set for a primary that asks for a hand-over before it shuts down.
	Stopping bool
	// badReplica says what is wrong with a replica's line that was ignored; "" if none was.
	badReplica string

	Profile Profile
}

// HistoryIn returns the index of the server's replication id in histories, or -1. A server takes a replication id only
// together with the data, so a match shows that it has a prefix of that stream. A server that was promoted, or has
// loaded an RDB file, is matched by its ReplID2.
func (i *Info) HistoryIn(histories []string) int {
	n := slices.Index(histories, i.ReplID)
	if n < 0 && i.ForkOffset > 0 {
		return slices.Index(histories, i.ReplID2)
	}
	return n
}

// End returns the server's replication offset, from the INFO field that fits its role.
func (i *Info) End() uint64 {
	if i.Role == RolePrimary {
		return i.ReplOffset
	}
	return i.Offset
}

// read parses the text of an INFO reply into i.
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
	case "master_last_io_seconds_ago":
		i.linkIdle = inSeconds(value)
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
	case "repl_backlog_first_byte_offset":
		i.backlogStart = unsigned(value)
	case "fencing_epoch", "role_epoch": // Servers up to 0.3.0 send only role_epoch.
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
	case "replica_catching_up":
		i.CatchesUp = value == "1"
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
		} else if lag := attribute(value, "lag="); lag != "" {
			i.acks = append(i.acks, ack{from: a, offset: unsigned(attribute(value, "offset=")), age: inSeconds(lag)})
		}
	}
}

// numbered reports whether key is prefix followed by a number, as in db0.
func numbered(key, prefix string) bool {
	rest, ok := strings.CutPrefix(key, prefix)
	return ok && rest != "" && rest[0] >= '0' && rest[0] <= '9'
}

// attribute returns the value after prefix in a list such as keys=3,expires=0, or "".
func attribute(list, prefix string) string {
	for item := range strings.SplitSeq(list, ",") {
		if value, ok := strings.CutPrefix(item, prefix); ok {
			return value
		}
	}
	return ""
}

// unsigned parses a decimal number, and returns 0 if s is malformed.
func unsigned(s string) uint64 {
	n, _ := strconv.ParseUint(s, 10, 64)
	return n
}

// inSeconds parses a number of seconds, and returns 0 if s is malformed or negative.
func inSeconds(s string) time.Duration {
	return time.Duration(min(unsigned(s), secondsMax)) * time.Second
}

func alphanumeric(s string) bool {
	return !strings.ContainsFunc(s, func(c rune) bool {
		return (c < '0' || c > '9') && (c < 'a' || c > 'z') && (c < 'A' || c > 'Z')
	})
}
