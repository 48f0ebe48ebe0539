package clusters

import (
	"strconv"
	"strings"

	"valkey/cli/options"
	"valkey/frontend/resp"
)

// infoFields returns the INFO fields whose names begin with prefix, keyed by the rest of the name.
func infoFields(info resp.Value, prefix string) map[string]string {
	fields := map[string]string{}
	for line := range strings.Lines(info.Str) {
		name, value, isField := strings.Cut(strings.TrimSpace(line), ":")
		if rest, wanted := strings.CutPrefix(name, prefix); isField && wanted {
			fields[rest] = value
		}
	}
	return fields
}

func infoField(info resp.Value, name string) string { return infoFields(info, name)[""] }

// fieldsOf converts a reply of alternating names and values into a map.
func fieldsOf(v resp.Value) map[string]string {
	fields := map[string]string{}
	for i := 0; i+1 < len(v.Elems); i += 2 {
		fields[v.Elems[i].Str] = v.Elems[i+1].Str
	}
	return fields
}

// keysByDatabase counts the keys of the databases that have any.
func (n *node) keysByDatabase() (map[int]int64, error) {
	v, err := n.do("INFO", "keyspace")
	keys := map[int]int64{}
	for db, value := range infoFields(v, "db") {
		count, _, _ := strings.Cut(strings.TrimPrefix(value, "keys="), ",")
		if number, _ := strconv.ParseInt(count, 10, 64); number > 0 {
			keys[options.Atoi(db)] = number
		}
	}
	return keys, err
}

// writes holds the INFO statistics that reveal writes to a server. Neither field is enough alone: a save resets the
// change counter, and a write command may have changed nothing.
type writes struct {
	changes string
	// calls holds the cmdstat_ fields of INFO, by command name.
	calls map[string]string
}

// readWrites returns n's current write statistics. They are blank if the server refuses INFO.
func (n *node) readWrites() writes {
	v, _ := n.try("INFO", "all")
	changes := infoField(v, "rdb_changes_since_last_save") + " " + infoField(v, "rdb_last_save_time")
	return writes{changes, infoFields(v, "cmdstat_")}
}

// writtenSince reports whether a client has changed n's data since before was read.
func (n *node) writtenSince(before writes) bool {
	now := n.readWrites()
	if now.changes == before.changes {
		return false
	}
	for name, calls := range now.calls {
		if calls != before.calls[name] && name != "migrate" && n.mayWrite(name) {
			return true
		}
	}
	return false
}

// mayWrite reports whether COMMAND INFO flags command as a write. It assumes so if the server gives no answer.
func (n *node) mayWrite(command string) bool {
	const flags = 2 // The index of the flags in an entry of COMMAND INFO.
	v, err := n.try("COMMAND", "INFO", command)
	if err != nil || len(v.Elems) != 1 || len(v.Elems[0].Elems) <= flags {
		return true
	}
	for _, flag := range v.Elems[0].Elems[flags].Elems {
		if flag.Str == "write" {
			return true
		}
	}
	return false
}
