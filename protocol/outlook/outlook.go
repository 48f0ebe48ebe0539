// Package outlook is what a process reports to the sentinels so that they can warn early of problems that only a
// failover would expose, since a failover needs new connections and may need a full sync. It also defines the messages
// of a rehearsal, a trial run of those connections. The package is pure.
package outlook

import (
	"fmt"
	"strconv"
	"strings"
)

// Field is the INFO field that carries a server's [Outlook], its report of problems that a failover would expose. Only
// sentinels see it.
const Field = "failover_outlook"

// NeedsRoom is the value of the INFO field replica_copy_needs on a replica that refuses a full sync because it cannot
// first save its data to a set-aside file.
const NeedsRoom = "set-aside-room"

// Outlook is one process's report. The zero value stands for a process that sends none, and shows no problem.
type Outlook struct {
	Expiry

	// Databases is the number of databases, or 0 if unknown.
	Databases int64
	// MemoryBytes is the memory that the system allows the process, or 0 if unknown.
	MemoryBytes int64
	// MinReplicas is min-replicas-to-write: as a primary, the server would refuse writes with fewer replicas.
	MinReplicas int64

	// FsyncLowerMs and FsyncUpperMs are the quartiles of the recent fsync durations under appendfsync always. The upper
	// one is rounded up, so it is 0 only if they are unknown.
	FsyncLowerMs, FsyncUpperMs int64

	// Rehearses says that the server can test, on request, the replication links that a failover would need; see [Order].
	Rehearses bool
	// ShowsLife says that the server takes liveness connections; see [LivenessCommand].
	ShowsLife bool
	// TellsShardPorts says that the server gives the clients of a cluster's front port the ports of that front port, and
	// not the servers' own addresses.
	TellsShardPorts bool
	// Changes increases whenever the process's settings or certificates change.
	Changes uint64
	// Refusal is DiskError or OutOfMemory if the server would refuse writes as a primary, however many replicas it had.
	Refusal string
	// Missed says that a replica reports priority 0 only because it has failed to execute a command that its primary
	// replicated.
	Missed bool
	// Restored says that the server's current replication history began with a restore, and so continues no earlier one.
	Restored bool
	// Relapses says that a replica loses the stream soon after each of its full syncs.
	Relapses bool
	// Unlogged says that a replica acknowledges no write in strict mode, because it has yet to write its AOF.
	Unlogged bool
	// DiskHangs says that a sync of the configuration file does not end, so that a change of role would not either.
	DiskHangs bool
	// IgnoresDisk says that a replica goes on replicating in spite of DiskError, and does not exit.
	IgnoresDisk bool

	Settings Settings
	// Reach says which servers the reporter can open new connections to. Only sentinels report it.
	Reach Reach
}

// The values of Outlook.Refusal, which are the error codes that writing clients would get.
const (
	DiskError   = "MISCONF"
	OutOfMemory = "OOM"
)

// Expiry describes the certificate that expires first among those due for renewal, by the process's own clock.
type Expiry struct {
	// EndsAt is the expiry as a Unix time in seconds, or 0 if no certificate is due.
	EndsAt  int64
	Expired bool
}

// String encodes the outlook as a comma-separated list of name=value items.
func (o Outlook) String() string {
	text := fmt.Sprintf("cert_ends=%d,cert_expired=%t,databases=%d,memory=%d", o.EndsAt, o.Expired, o.Databases,
		o.MemoryBytes)
	if o.Rehearses {
		text += ",rehearses=true,changes=" + strconv.FormatUint(o.Changes, 10)
	}
	if o.ShowsLife {
		text += ",liveness=true"
	}
	if o.TellsShardPorts {
		text += ",shard_ports=true"
	}
	if o.Refusal != "" {
		text += ",refusal=" + o.Refusal
	}
	if o.MinReplicas != 0 {
		text += ",min_replicas=" + strconv.FormatInt(o.MinReplicas, 10)
	}
	if o.Missed {
		text += ",missed=true"
	}
	if o.Restored {
		text += ",restored=true"
	}
	if o.Relapses {
		text += ",relapses=true"
	}
	if o.Unlogged {
		text += ",unlogged=true"
	}
	if o.DiskHangs {
		text += ",disk_hangs=true"
	}
	if o.IgnoresDisk {
		text += ",ignores_disk=true"
	}
	if o.FsyncLowerMs != 0 || o.FsyncUpperMs != 0 {
		text += fmt.Sprintf(",fsync_lower_ms=%d,fsync_upper_ms=%d", o.FsyncLowerMs, o.FsyncUpperMs)
	}
	return text + o.Settings.item() + tagsItem("unreached", o.Reach.Unreached) + tagsItem("reached", o.Reach.Reached) +
		tagsItem("refusals", o.Reach.Refusals)
}

// Parse reads what String writes. It skips what it does not understand, so that later releases can add to the list.
func Parse(text string) (o Outlook) {
	for item := range strings.SplitSeq(text, ",") {
		name, value, _ := strings.Cut(item, "=")
		n, _ := strconv.ParseInt(value, 10, 64) // 0 if the value is not a number
		switch on := value == "true"; name {
		case "cert_ends":
			o.EndsAt = n
		case "cert_expired":
			o.Expired = on
		case "databases":
			o.Databases = n
		case "memory":
			o.MemoryBytes = n
		case "min_replicas":
			o.MinReplicas = n
		case "rehearses":
			o.Rehearses = on
		case "liveness":
			o.ShowsLife = on
		case "shard_ports":
			o.TellsShardPorts = on
		case "changes":
			o.Changes = uint64(n)
		case "refusal":
			if value == DiskError || value == OutOfMemory {
				o.Refusal = value
			}
		case "missed":
			o.Missed = on
		case "restored":
			o.Restored = on
		case "relapses":
			o.Relapses = on
		case "unlogged":
			o.Unlogged = on
		case "disk_hangs":
			o.DiskHangs = on
		case "ignores_disk":
			o.IgnoresDisk = on
		case "fsync_lower_ms":
			o.FsyncLowerMs = n
		case "fsync_upper_ms":
			o.FsyncUpperMs = n
		case "unreached":
			o.Reach.Unreached = parseTags(value)
		case "reached":
			o.Reach.Reached = parseTags(value)
		case "refusals":
			o.Reach.Refusals = parseTags(value)
		case "settings":
			o.Settings = parseSettings(value)
		}
	}
	return o
}
