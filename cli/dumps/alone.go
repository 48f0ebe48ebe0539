package dumps

import (
	"valkey/cli/sentinels"
	"valkey/protocol/syncset"
)

// MayLackLoneWrites reports whether former is from a server that served alone, and d does not show that it continues
// that data. former may then be the only copy of some writes.
func (d *Dump) MayLackLoneWrites(former *Dump) bool {
	lone, _ := former.history()
	if !lone.IsOfOne() {
		return false
	}
	end := syncset.Position{Set: lone.Number, Offset: sentinels.Row(former.Head).Int("repl-offset")}
	last, ancestry := d.history()
	isForcedSince := ancestry.Floor.Above(lone.Number)
	return lone.Number.Above(last.Number) || isForcedSince || !ancestry.Includes(last.Number, end)
}

// history returns the last in-sync set in the dump, and its ancestry. A field that is missing or malformed gives zero.
func (d *Dump) history() (syncset.Set, syncset.Ancestry) {
	last, _ := syncset.ParseSet(d.Head["repl-sync-set"])
	ancestry, _ := syncset.ParseAncestry(d.Head["repl-sync-ancestry"], last.Number)
	return last, ancestry
}
