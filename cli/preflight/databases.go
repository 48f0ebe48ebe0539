package preflight

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"valkey/cli/remote"
	"valkey/cli/report"
)

// OtherDatabases names the keys that most cluster clients could not reach.
func OtherDatabases(primary *remote.Node) (f Findings) {
	databases := DatabasesWithKeys(primary)
	var parts []string
	for _, db := range slices.Sorted(maps.Keys(databases)) {
		if db != 0 {
			parts = append(parts, fmt.Sprintf("database %d has %s", db, report.Count(databases[db], "key")))
		}
	}
	if len(parts) > 0 {
		f.doubt("%s. Those stay, but most cluster clients reach only database 0", strings.Join(parts, ", "))
	}
	return f
}

// databasesInUse returns 0, followed by the other databases in which n has keys.
func databasesInUse(n *remote.Node) []string {
	databases := []string{"0"}
	for _, db := range slices.Sorted(maps.Keys(DatabasesWithKeys(n))) {
		if db != 0 {
			databases = append(databases, strconv.Itoa(db))
		}
	}
	return databases
}

// DatabasesWithKeys returns the number of keys by database, from a server's info.
func DatabasesWithKeys(n *remote.Node) map[int]int64 {
	found := map[int]int64{}
	for field, value := range n.Info {
		number, isDatabase := strings.CutPrefix(field, "db")
		if db, err := strconv.Atoi(number); isDatabase && err == nil && infoValue(value, "keys") > 0 {
			found[db] = infoValue(value, "keys")
		}
	}
	return found
}

// infoValue returns the number called name in an INFO value such as "keys=1,expires=0", or 0 if it is missing.
func infoValue(list, name string) int64 {
	for pair := range strings.SplitSeq(list, ",") {
		if value, found := strings.CutPrefix(pair, name+"="); found {
			n, _ := strconv.ParseInt(value, 10, 64)
			return n
		}
	}
	return 0
}
