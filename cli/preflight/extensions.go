package preflight

import (
	"fmt"
	"maps"
	"slices"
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

// libraryItem precedes a library's name in the items of Functions.
const libraryItem = "function library "

func readFunctions(n *remote.Node) (map[string]string, error) {
	list, err := n.Repeatable("FUNCTION", "LIST", "WITHCODE")
	libraries := map[string]string{}
	for _, library := range sentinels.Rows(list) {
		libraries[libraryItem+library["library_name"]] = strings.TrimSpace(library["library_code"])
	}
	return libraries, err
}

// RestoredFunctions names the libraries that change if one shard's primary is given a dump. codes has the dump's
// libraries by their names.
func RestoredFunctions(primary *remote.Node, codes map[string]string) (f Findings) {
	present, err := readFunctions(primary)
	if err != nil {
		f.note("the shard gets the file's functions, which cannot be compared with its own: %v", err)
		return f
	}
	var changes []string
	for name, code := range codes {
		item := libraryItem + name
		switch own, has := present[item]; {
		case !has:
			changes = append(changes, "adds the "+item)
		case own != strings.TrimSpace(code):
			changes = append(changes, "changes the "+item)
		}
		delete(present, item)
	}
	for item := range present {
		changes = append(changes, "deletes the "+item)
	}
	if len(changes) > 0 {
		slices.Sort(changes)
		f.doubt("on this shard alone, the restore %s: add --keys '*' --delete-extra to keep the present functions, or "+
			"give all shards the same ones afterwards", strings.Join(changes, ", "))
	}
	return f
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
