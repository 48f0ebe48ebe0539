package preflight

import (
	"fmt"
	"maps"
	"strconv"
	"strings"

	"valkey/cli/remote"
	"valkey/cli/sentinels"
	"valkey/frontend/resp"
)

// Modules are the loaded modules.
var Modules = Aspect{"modules", readModules, withRemedy("give all servers the same loadmodule lines")}

func readModules(n *remote.Node) (map[string]string, error) {
	info, err := n.Repeatable("INFO", "modules")
	modules := map[string]string{}
	for name := range strings.FieldsSeq(sentinels.Modules(info)) {
		modules["module "+name] = name
	}
	return modules, err
}

// Functions are the function libraries, with their code.
var Functions = Aspect{"functions", readFunctions, withRemedy("send FUNCTION LOAD REPLACE or FUNCTION DELETE to " +
	"every primary, also to those without slots")}

func readFunctions(n *remote.Node) (map[string]string, error) {
	list, err := n.Repeatable("FUNCTION", "LIST", "WITHCODE")
	libraries := map[string]string{}
	for _, library := range sentinels.Rows(list) {
		libraries["function library "+library["library_name"]] = strings.TrimSpace(library["library_code"])
	}
	return libraries, err
}

// Indexes are the search indexes, aliases and word lists in the databases that model uses.
func Indexes(model *remote.Node) Aspect {
	read := func(n *remote.Node) (map[string]string, error) { return readIndexes(n, databasesInUse(model)) }
	return Aspect{"search indexes", read, withRemedy("shards exchange these within seconds, if primaryuser has " +
		"+@search +select ~*; see the primaries' logs")}
}

func readIndexes(n *remote.Node, databases []string) (map[string]string, error) {
	all := map[string]string{}
	if searches, err := n.Knows("ft._shard"); !searches {
		return all, err
	}
	n = n.Another() // The task's own connection has to stay in database 0.
	defer n.Close()
	for _, db := range databases {
		if db != "0" {
			if err := n.Order("SELECT", db); err != nil {
				return nil, err
			}
		}
		versions, err := n.Do("FT._SHARD", "VERSIONS", "")
		if err != nil {
			return nil, err
		}
		maps.Copy(all, parseDefinitions(versions.Elems, db))
	}
	return all, nil
}

// parseDefinitions reads the reply to FT._SHARD VERSIONS. After a digest, each definition has a name, a scope, a time,
// a count and that many words. A dropped one has no words.
func parseDefinitions(reply []resp.Value, db string) map[string]string {
	const head = 4
	found := map[string]string{}
	for rest := reply[min(1, len(reply)):]; len(rest) >= head; {
		count, err := strconv.Atoi(rest[head-1].Str)
		if err != nil || count < 0 || count > len(rest)-head {
			break
		}
		if count > 0 {
			name := fmt.Sprintf("search index %s (database %s)", sentinels.Word(rest[0]), db)
			found[name] += sentinels.Word(resp.Value{Kind: resp.KindArray, Elems: rest[head : head+count]})
		}
		rest = rest[head+count:]
	}
	return found
}
