package tasks

import (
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

func noteOtherDatabases(p *plan, primary *remote.Node) {
	databases := databasesWithKeys(primary)
	var parts []string
	for _, db := range slices.Sorted(maps.Keys(databases)) {
		if db != 0 {
			parts = append(parts, fmt.Sprintf("database %d has %s", db, report.Count(databases[db], "key")))
		}
	}
	if len(parts) > 0 {
		p.doubt("%s. Those stay, but most cluster clients reach only database 0", strings.Join(parts, ", "))
	}
}

// noteMisfits adds the commands that a cluster would refuse to the plan. It sums SLOTMAP MISFITS over all servers, as
// replicas serve reads and any server may have been the primary.
func noteMisfits(r *runner, p *plan, f *fleet) error {
	const kind, subject, count = 0, 1, 2 // column indexes
	sums := map[string]map[string]int64{}
	for _, n := range f.servers() {
		v, err := n.Repeatable("SLOTMAP", "MISFITS")
		if err != nil {
			return err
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
	for _, name := range slices.Sorted(maps.Keys(sums)) {
		text, known := misfitTexts[name]
		if !known {
			text = name
		}
		p.doubt("%s: %s", text, listCounts(sums[name]))
	}
	if len(sums) == 0 {
		r.ui.Checked("no client has sent a command that a cluster refuses")
	}
	p.note("%s. A job that has not run in that time is not covered", describeCounting(f))
	return nil
}

func describeCounting(f *fleet) string {
	uptime := time.Duration(f.primary.Info.Int("uptime_in_seconds")) * time.Second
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

// noteMultiKeyCommands estimates from the command statistics which commands a cluster would refuse, and adds them to
// the plan. It replaces noteMisfits for a fleet whose servers do not count such calls yet.
func noteMultiKeyCommands(p *plan, f *fleet) {
	calls := map[string]int64{}
	for _, n := range f.servers() {
		if err := addMultiKeyCalls(calls, n, n == f.primary); err != nil {
			p.note("the commands in use are not checked: %v", err)
			return
		}
	}
	if len(calls) == 0 {
		p.note("no client has sent a transaction, or a command that takes several keys")
	} else {
		p.note("these commands can take several keys or another database, and a cluster refuses a call whose keys "+
			"are in several slots: %s", listCounts(calls))
	}
	p.note("%s. With cluster-enabled yes, the servers count exactly the calls that would fail", describeCounting(f))
}

// addMultiKeyCalls adds to calls how often n has run each command that can take several keys or another database.
// Unless withWrites is set, only reads count, since a replica's statistics include its primary's writes.
func addMultiKeyCalls(calls map[string]int64, n *remote.Node, withWrites bool) error {
	const flags, firstKey, lastKey = 2, 3, 4 // indexes in an entry of COMMAND INFO
	stats, err := n.Repeatable("INFO", "commandstats")
	if err != nil {
		return err
	}
	for field, value := range sentinels.Info(stats) {
		name, isCommand := strings.CutPrefix(field, "cmdstat_")
		if !isCommand || infoValue(value, "calls") == 0 {
			continue
		}
		v, err := n.Repeatable("COMMAND", "INFO", name)
		if err != nil {
			return err
		}
		if len(v.Elems) != 1 || len(v.Elems[0].Elems) <= lastKey {
			continue
		}
		spec := v.Elems[0].Elems
		has := func(flag string) bool { return slices.Contains(strings.Fields(sentinels.Word(spec[flags])), flag) }
		several := spec[firstKey].Int != spec[lastKey].Int || has("movablekeys")
		if (several || slices.Contains([]string{"exec", "move", "swapdb"}, name)) && (withWrites || has("readonly")) {
			calls[name] += infoValue(value, "calls")
		}
	}
	return nil
}
