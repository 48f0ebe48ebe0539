package ledger

import (
	"slices"
	"strings"
)

// restorePrefix begins a restore mark: a pseudo replication id which shows that an operator's restore replaced the
// data. In Lineages the mark follows the id that the restore began. It is recorded as an ordinary [Lineage], so earlier
// releases keep it as an id that no server has.
const restorePrefix = "restore:"

// RestoreMark returns a pseudo replication id which records that the replication id given as history began with an
// operator's restore.
func RestoreMark(history string) string {
	mark := restorePrefix + history
	return mark[:min(len(mark), LineageBytesMax)]
}

// Restored reports whether an operator's restore has replaced the data of the replication id lineages[index]. That is
// so if a [RestoreMark] is among the newer ids.
func Restored(lineages []string, index int) bool {
	return slices.ContainsFunc(lineages[:index], func(name string) bool { return strings.HasPrefix(name, restorePrefix) })
}
