package outlook

import (
	"hash/crc32"
	"slices"
	"strconv"
	"strings"
)

// compared lists the directives for which clients would notice a different value after a failover. Their digests are
// sent in this order, so new names must be appended.
var compared = [...]string{
	"maxmemory", "maxmemory-policy", "maxmemory-clients", "appendonly", "appendfsync", "save",
	"stop-writes-on-bgsave-error", "min-replicas-to-write", "min-replicas-max-lag", "min-sync-replicas",
	"notify-keyspace-events", "maxclients", "timeout", "proto-max-bulk-len", "client-query-buffer-limit",
	"client-output-buffer-limit", "busy-reply-threshold",
	EvictableDatabases, "sync-serve-alone",
}

const (
	// EvictableDatabases is the directive that spares databases from eviction.
	EvictableDatabases = "evictable-databases"
	// AllDatabases is its default, and what holds on a server that lacks it.
	AllDatabases = "all"
)

// Directives returns the names of the directives that should match across a failover.
func Directives() []string { return slices.Clone(compared[:]) }

// Settings holds a digest of each directive that should match across a failover (see [compared]), or 0 for one that the
// server does not report.
type Settings [len(compared)]uint32

// SettingsOf computes the digests. value must return a directive's value as CONFIG GET shows it.
func SettingsOf(value func(directive string) string) (s Settings) {
	for i, name := range compared {
		s[i] = digestOf(value(name))
	}
	return s
}

var allDigest = digestOf(AllDatabases)

func digestOf(value string) uint32 { return max(crc32.ChecksumIEEE([]byte(value)), 1) }

// Differences lists the directives that the replica s and its primary both report, but with different values. A replica
// that is too old for EvictableDatabases differs from a primary that uses it: once promoted, it would evict any key.
func (s *Settings) Differences(primary *Settings) (names []string) {
	for i, name := range compared {
		own := s[i]
		if own == 0 && name == EvictableDatabases {
			own = allDigest
		}
		if own != 0 && primary[i] != 0 && own != primary[i] {
			names = append(names, name)
		}
	}
	return names
}

// item encodes the settings as an item of Outlook.String, or returns "" if there are none.
func (s *Settings) item() string {
	if *s == (Settings{}) {
		return ""
	}
	var digests [len(compared)]string
	for i, digest := range s {
		digests[i] = strconv.FormatUint(uint64(digest), 16)
	}
	return ",settings=" + strings.Join(digests[:], "/")
}

func parseSettings(text string) (s Settings) {
	for i := range s {
		var digits string
		digits, text, _ = strings.Cut(text, "/")
		if digest, err := strconv.ParseUint(digits, 16, 32); err == nil {
			s[i] = uint32(digest)
		}
	}
	return s
}
