package preflight

import (
	"slices"
	"strings"

	"valkey/cli/remote"
	"valkey/cli/sentinels"
)

// MultiKeyCommands estimates from the command statistics which commands a cluster would refuse. It replaces Misfits for
// a fleet whose servers do not count such calls yet.
func MultiKeyCommands(primary *remote.Node, servers []*remote.Node) (f Findings) {
	calls := map[string]int64{}
	for _, n := range servers {
		if err := addMultiKeyCalls(calls, n, n == primary); err != nil {
			f.note("the commands in use are not checked: %v", err)
			return f
		}
	}
	if len(calls) == 0 {
		f.note("no client has sent a transaction, or a command that takes several keys")
	} else {
		f.note("these commands can take several keys or another database, and a cluster refuses a call whose keys "+
			"are in several slots: %s", listCounts(calls))
	}
	f.note("%s. With cluster-enabled yes, the servers count exactly the calls that would fail",
		describeCounting(primary))
	return f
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
