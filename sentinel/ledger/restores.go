package ledger

import (
	"slices"
	"strings"
)

// restorePrefix begins a restore mark: a pseudo replication id which shows that an operator's restore replaced the
// data. In Lineages the mark follows the id that the restore began. It is recorded as an ordinary [Lineage], so earlier
// releases keep it as an id that no server has.
const restorePrefix = "restore:"

// RestoreMark returns the mark which shows that the replication id history began with a restore.
func RestoreMark(history string) string {
	mark := restorePrefix + history
	return mark[:min(len(mark), LineageBytesMax)]
}

// Restored reports whether a restore has replaced the data of the replication id lineages[index]: a restore mark is
// among the newer ids.
func Restored(lineages []string, index int) bool {
	return slices.ContainsFunc(lineages[:index], func(name string) bool { return strings.HasPrefix(name, restorePrefix) })
}
