package preflight

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"valkey/cli/remote"
	"valkey/cli/sentinels"
)

// CarryOver names the settings, modules, indexes and commands that the clients of from would miss on the servers to,
// which may be of another product. where says where the settings of those are changed.
func CarryOver(from *remote.Node, to []*remote.Node, where string) (f Findings) {
	for _, a := range []Aspect{clientSettings(where), moduleFamilies, indexNames} {
		differing, err := a.differences(from, to)
		f.addDifferences(a, from.Target.Address(), differing)
		if err != nil {
			f.doubt("the %s cannot be compared: %v", a.name, err)
		}
	}
	if err := f.addCommands(from, to[0]); err != nil {
		f.doubt("the commands cannot be compared: %v", err)
	}
	return f
}

// ScriptsLeft notes that from has more cached scripts than to.
func ScriptsLeft(from, to *remote.Node) (f Findings) {
	if from.Info.Int("number_of_cached_scripts") > to.Info.Int("number_of_cached_scripts") {
		f.note("cached scripts stay behind unless a front port carries them, so EVALSHA may get NOSCRIPT once. Most " +
			"libraries then load the script again")
	}
	return f
}

// clientLimits are the directives for which a higher value takes nothing from clients.
var clientLimits = []string{"databases", "maxclients", "maxmemory", "proto-max-bulk-len", "client-query-buffer-limit"}

func clientSettings(where string) Aspect {
	directives := slices.Concat(clientLimits, []string{
		"maxmemory-policy", "notify-keyspace-events", "timeout", "lua-time-limit", "appendfsync",
		"client-output-buffer-limit",
	})
	read := func(n *remote.Node) (map[string]string, error) {
		values := map[string]string{}
		for _, name := range directives { // Redis 6 takes only one name at a time.
			value, _, err := n.Directive(name)
			if err != nil {
				return nil, err
			}
			values[name] = value
		}
		// Products differ in the order of these letters, and the replicas' limit does not concern clients.
		values["notify-keyspace-events"] = string(slices.Sorted(slices.Values([]byte(values["notify-keyspace-events"]))))
		if classes := strings.Fields(values["client-output-buffer-limit"]); len(classes) == 12 {
			values["client-output-buffer-limit"] = strings.Join(slices.Delete(classes, 4, 8), " ")
		}
		return values, nil
	}
	return Aspect{"settings", read, func(d difference) string {
		wanted, _ := strconv.ParseInt(d.wanted, 10, 64)
		found, _ := strconv.ParseInt(d.found, 10, 64)
		if slices.Contains(clientLimits, d.item) && found > wanted && wanted > 0 { // A maxmemory of 0 is no limit.
			return ""
		}
		return fmt.Sprintf("the setting %s is %q on %s, and %q on %s: to keep it, set it %s", d.item, d.wanted, d.model,
			d.found, d.servers, where)
	}}
}

// moduleFamilies are the modules, under names that Redis's and ours share. Redis 8 always has vector sets, whose use
// shows among the commands.
var moduleFamilies = Aspect{"modules", func(n *remote.Node) (map[string]string, error) {
	modules, err := readModules(n)
	families := map[string]string{}
	for _, name := range modules {
		if name = strings.Replace(strings.ToLower(name), "rejson", "json", 1); name != "vectorset" {
			families["module "+name] = ""
		}
	}
	return families, err
}, ifMissing("load it there if clients use it")}

var indexNames = Aspect{"search indexes", func(n *remote.Node) (map[string]string, error) {
	names := map[string]string{}
	if searches, err := n.Knows("ft._list"); !searches {
		return names, err
	}
	list, err := n.Repeatable("FT._LIST")
	for _, name := range list.Elems {
		names["search index "+sentinels.Word(name)] = ""
	}
	return names, err
}, ifMissing("create it again afterwards")}

func ifMissing(remedy string) func(difference) string {
	return func(d difference) string {
		if !d.missing {
			return ""
		}
		return withRemedy(remedy)(d)
	}
}

// addCommands names the commands that clients have run on from, and that to lacks.
func (f *Findings) addCommands(from, to *remote.Node) error {
	stats, err := from.Repeatable("INFO", "commandstats")
	if err != nil {
		return err
	}
	lacking, used := map[string]int64{}, sentinels.Info(stats)
	for _, field := range slices.Sorted(maps.Keys(used)) {
		name := strings.TrimPrefix(field, "cmdstat_")
		known, err := to.Knows(name)
		if err != nil {
			return err
		}
		if calls := infoValue(used[field], "calls"); !known && calls > 0 && servesApplications(from, name) {
			lacking[strings.ToUpper(strings.ReplaceAll(name, "|", " "))] = calls
		}
	}
	if len(lacking) > 0 {
		f.doubt("clients have used commands that %s lacks: %s", to.Target.Address(), listCounts(lacking))
	}
	f.addUnlocked(from, to)
	return nil
}

// servesApplications is false for the commands of operators, and for the optional ones that set a connection up.
func servesApplications(n *remote.Node, command string) bool {
	const categories = 6                             // the index in an entry of COMMAND INFO
	v, _ := n.Repeatable("COMMAND", "INFO", command) // Without an answer, the command counts.
	if len(v.Elems) != 1 || len(v.Elems[0].Elems) <= categories {
		return true
	}
	has := strings.Fields(sentinels.Word(v.Elems[0].Elems[categories]))
	return !slices.Contains(has, "@admin") && !slices.Contains(has, "@connection")
}

// addUnlocked names the commands that from hides with rename-command, as far as that is customary.
func (f *Findings) addUnlocked(from, to *remote.Node) {
	var unlocked []string
	for _, name := range []string{"CONFIG", "EVAL", "FLUSHALL", "FLUSHDB", "KEYS", "SHUTDOWN"} {
		had, err := from.Knows(name)
		if has, _ := to.Knows(name); has && !had && err == nil {
			unlocked = append(unlocked, name)
		}
	}
	if len(unlocked) > 0 {
		f.doubt("%s has renamed or disabled %s, and %s has not: deny them to the applications' users",
			from.Target.Address(), strings.Join(unlocked, ", "), to.Target.Address())
	}
}
