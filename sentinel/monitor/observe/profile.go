package observe

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"valkey/protocol/archival"
	"valkey/protocol/outlook"
	"valkey/protocol/syncset"
)

// Profile is the part of Info that is used only for warnings and preferences, and never for safety.
type Profile struct {
	outlook.Outlook
	Zone    string
	Modules []string
	// LastDB is the number of the highest database that has a key.
	LastDB    uint64
	DataBytes uint64
	Maxmemory uint64
	// Unevictable is the bytes that eviction cannot free. Only a server that spares some databases reports it.
	Unevictable uint64
	// CopyNeeds names what a replica lacked for its last full sync; "" if nothing.
	CopyNeeds string
	// Failed is the first command from its primary that a replica could not run; "" if none.
	Failed string

	clients, maxclients uint64
	// rejections counts the connections or commands that the server has refused.
	rejections [rejectionKinds]uint64

	// countsReplicas is set if min-replicas-to-write is in use. A stock Valkey or Redis shows only whether it is, not its
	// value.
	countsReplicas bool

	// SetAsideItems is how many items the server has set aside: copies on disk of data that would have been destroyed.
	SetAsideItems uint64
	// SetAsideLatest is the name of the newest set-aside item, made of its time and its reason.
	SetAsideLatest string
	// SetAsideWhy is the reason for the newest set-aside item, as a sentence.
	SetAsideWhy string
	// SetAsideObstacle is what keeps the server from setting its data aside, and so makes it refuse a full sync.
	SetAsideObstacle string

	Shard Shard

	// Archives are those that the server knows, and Forgotten those that it was told to forget.
	Archives  []archival.State
	Forgotten archival.Places
}

func (p *Profile) readLine(key, value string) {
	switch key {
	case outlook.Field:
		p.Outlook = outlook.Parse(value)
	case "availability_zone":
		p.Zone = excerpt(value)
	case "module":
		p.addModule(strings.ToLower(excerpt(attribute(value, "name="))))
	case "used_memory_dataset":
		p.DataBytes = unsigned(value)
	case "min_slaves_good_slaves":
		p.countsReplicas = true
	case "maxmemory":
		p.Maxmemory = unsigned(value)
	case "mem_unevictable":
		p.Unevictable = unsigned(value)
	case "connected_clients":
		p.clients = unsigned(value)
	case "maxclients":
		p.maxclients = unsigned(value)
	case "rejected_connections":
		p.rejections[RejectsConnections] = unsigned(value)
	case "errorstat_OOM":
		p.rejections[RejectsForMemory] = unsigned(attribute(value, "count="))
	case "errorstat_NOREPLICAS":
		p.rejections[RejectsForReplicas] = unsigned(attribute(value, "count="))
	case "replica_copy_needs":
		p.CopyNeeds = excerpt(value)
	case "set_aside_items":
		p.SetAsideItems = unsigned(value)
	case "set_aside_latest":
		p.SetAsideLatest = excerpt(value)
	case "set_aside_latest_why":
		p.SetAsideWhy = excerpt(value)
	case "set_aside_obstacle":
		p.SetAsideObstacle = excerpt(value)
	case "replica_first_failed_command":
		p.Failed = excerpt(value)
	case archival.ForgottenField:
		p.Forgotten = archival.ParsePlaces(value)
	default:
		if numbered(key, "archive") && len(p.Archives) < 2*archival.PlacesMax {
			p.Archives = append(p.Archives, archival.ParseState(value))
		}
		if numbered(key, "db") {
			p.LastDB = max(p.LastDB, unsigned(key[len("db"):]))
		}
		p.Shard.readLine(key, value)
	}
}

func (p *Profile) addModule(name string) {
	switch {
	case len(p.Modules) >= modulesMax:
	case name == "lua", name == "vectorset": // Valkey and Redis list these built-in parts as modules.
	case name == "rejson":
		p.Modules = append(p.Modules, "json")
	default:
		p.Modules = append(p.Modules, name)
	}
}

// ReplicasNeeded returns how many replicas the server would need to accept writes as a primary (min-replicas-to-write).
// It assumes 1 for a stock server that uses the directive.
func (p *Profile) ReplicasNeeded() int {
	if p.MinReplicas <= 0 && p.countsReplicas {
		return 1
	}
	return int(min(max(p.MinReplicas, 0), replicasMax+1))
}

// Crowded reports whether the server's client count is within a tenth of maxclients. A full server is often just below
// the limit, as clients come and go.
func (p *Profile) Crowded() bool {
	return p.maxclients > 0 && p.clients >= p.maxclients-p.maxclients/10
}

// HasLittleToEvict reports whether what the server may not evict is within a tenth of its maxmemory. Its memory use
// gives no such notice, since a cache keeps that at the limit.
func (p *Profile) HasLittleToEvict() bool {
	return p.Maxmemory > 0 && p.Unevictable > p.Maxmemory-p.Maxmemory/10
}

// Shortfall says what the replica p lacks to hold the data that primary has, or could get with a single write: a
// module, databases or memory, for example. It returns "" if nothing is lacking.
func (p *Profile) Shortfall(primary *Profile) string {
	for _, module := range primary.Modules {
		if !slices.Contains(p.Modules, module) {
			return "lacks the module " + module
		}
	}
	lowerMaxmemory := p.Maxmemory != 0 && (primary.Maxmemory == 0 || p.Maxmemory < primary.Maxmemory)
	switch databases := max(primary.Databases, int64(primary.LastDB)+1); {
	case p.Databases > 0 && p.Databases < databases:
		return fmt.Sprintf("has %d of %d databases", p.Databases, databases)
	case p.MemoryBytes > 0 && uint64(p.MemoryBytes) < primary.DataBytes:
		return fmt.Sprintf("has only %d MiB of memory", p.MemoryBytes>>20)
	case lowerMaxmemory && p.Maxmemory < primary.DataBytes:
		return "has a maxmemory below the size of the data"
	case p.CopyNeeds != "" && p.CopyNeeds != outlook.NeedsRoom: // A lack of space to set data aside has its own warning.
		return "has refused a full sync because of its " + p.CopyNeeds
	case p.Failed != "":
		return "could not run the command " + p.Failed
	}
	return ""
}

// SyncsMuchFaster reports whether most fsyncs of other are slow compared with most fsyncs of p. It compares the lower
// quartile of other with the upper quartile of p, so two disks that slow down or recover together never differ: the
// lower quartile rises later and falls sooner.
func (p *Profile) SyncsMuchFaster(other *Profile) bool {
	own, others := time.Duration(p.FsyncUpperMs)*time.Millisecond, time.Duration(other.FsyncLowerMs)*time.Millisecond
	return own > 0 && others > syncset.SlowAbove(own)
}
