package preflight

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"valkey/cli/remote"
	"valkey/cli/report"
	"valkey/cli/sentinels"
)

// misfitTexts explains each kind in SLOTMAP MISFITS, which counts the commands that would not work in a cluster.
var misfitTexts = map[string]string{
	"cross-slot":   "these commands had keys in several slots, and will be refused; give such keys one {hash tag}",
	"script-slots": "scripts ran these commands on a second slot; give a script's keys one {hash tag}",
	"database":     "commands ran in these databases, which most cluster clients cannot select",
	"unavailable":  "a cluster refuses these commands, or the form in which they were sent",
}

// strayTexts is like misfitTexts, for the kinds that work until slots move.
var strayTexts = map[string]string{
	"script-keys":   "these scripts, whose text SCRIPT SHOW has," + strayEffect,
	"function-keys": "these functions" + strayEffect,
	"module-keys":   "modules ran these commands outside the slot of their caller's keys, which fails once slots move",
	"watch-slots": "transactions watched keys in another slot than their own, which guards nothing once slots move; " +
		"give such keys one {hash tag}",
}

const strayEffect = " used keys outside the slot of the keys that they declare. Once slots move, they miss those " +
	"keys or fail halfway; declare a key, and give all others its {hash tag}"

// Misfits names what the clients of a fleet do that will not work in a cluster. clean is set if the servers have looked
// for all of that, and found nothing.
func Misfits(primary *remote.Node, servers []*remote.Node) (f Findings, clean bool, err error) {
	sums, err := sumMisfits(servers)
	if err != nil {
		return nil, false, err
	}
	for _, kind := range slices.Sorted(maps.Keys(sums)) {
		f.doubt("%s: %s", cmp.Or(misfitTexts[kind], strayTexts[kind], kind), listCounts(sums[kind]))
	}
	f.noteUncounted(servers)
	clean = len(f) == 0
	f.noteLocalFeatures(primary, servers)
	f.note("%s. A job that has not run in that time is not covered", describeCounting(primary))
	return f, clean, nil
}

// Strays names what the clients of a cluster's only shard do that will not work once slots have moved.
func Strays(primary *remote.Node, servers []*remote.Node) (f Findings) {
	sums, err := sumMisfits(servers)
	if err != nil {
		f.note("the keys that scripts use are not checked: %v", err)
	}
	for _, kind := range slices.Sorted(maps.Keys(sums)) {
		if text := strayTexts[kind]; text != "" {
			f.doubt("%s: %s. After a fix, CONFIG RESETSTAT clears a server's counts", text, listCounts(sums[kind]))
		}
	}
	f.noteUncounted(servers)
	f.noteLocalFeatures(primary, servers)
	return f
}

func (f *Findings) noteUncounted(servers []*remote.Node) {
	older := slices.DeleteFunc(slices.Clone(servers), func(n *remote.Node) bool {
		info, err := n.Repeatable("INFO", "cluster")
		return err != nil || sentinels.Info(info)["shard_stray_calls"] != ""
	})
	if len(older) > 0 {
		f.note("the release on %s does not count scripts that use undeclared keys, which fail once slots move. "+
			"Upgrade first, or review the scripts", remote.Addresses(older))
	}
}

// noteLocalFeatures names the features in use that cover only one shard. Many cluster clients make up for that.
func (f *Findings) noteLocalFeatures(primary *remote.Node, servers []*remote.Node) {
	used := map[string]bool{}
	for _, n := range servers {
		info, _ := n.Repeatable("INFO", "commandstats") // This is only a hint.
		stats := sentinels.Info(info)
		for _, name := range []string{"keys", "scan", "randomkey", "flushdb", "flushall", "script|load"} {
			if infoValue(stats["cmdstat_"+name], "calls") > 0 {
				used[strings.ToUpper(strings.ReplaceAll(name, "|", " "))] = true
			}
		}
	}
	if events, _, _ := primary.Directive("notify-keyspace-events"); events != "" {
		used["keyspace notifications"] = true
	}
	if len(used) > 0 {
		f.note("these are in use and cover only one shard, so clients have to go to every primary once slots move: %s",
			strings.Join(slices.Sorted(maps.Keys(used)), ", "))
	}
}

// sumMisfits sums SLOTMAP MISFITS by kind and subject. It takes all servers, as replicas serve reads and any server may
// have been the primary.
func sumMisfits(servers []*remote.Node) (map[string]map[string]int64, error) {
	const kind, subject, count = 0, 1, 2 // column indexes
	sums := map[string]map[string]int64{}
	for _, n := range servers {
		v, err := n.Repeatable("SLOTMAP", "MISFITS")
		if err != nil {
			return sums, err
		}
		for _, row := range v.Elems {
			if len(row.Elems) <= count {
				continue
			}
			name := sentinels.Word(row.Elems[kind])
			if sums[name] == nil {
				sums[name] = map[string]int64{}
			}
			sums[name][sentinels.Word(row.Elems[subject])] += row.Elems[count].Int
		}
	}
	return sums, nil
}

func describeCounting(primary *remote.Node) string {
	uptime := time.Duration(primary.Info.Int("uptime_in_seconds")) * time.Second
	return fmt.Sprintf("each server counts commands since its start or CONFIG RESETSTAT, the primary for %s at most",
		uptime)
}

func listCounts(counts map[string]int64) string {
	var parts []string
	for _, name := range slices.Sorted(maps.Keys(counts)) {
		parts = append(parts, fmt.Sprintf("%s (%s)", name, report.Count(counts[name], "time")))
	}
	return strings.Join(parts, ", ")
}
