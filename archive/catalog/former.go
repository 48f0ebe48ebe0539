package catalog

import "slices"

// FormerStretches returns what a restore of the last keepSeconds may need beside the [Chain.Window] of c. That is in
// the lines which have ended before c: those of removed shards, and those whose last writes FORCE or a power cut has
// dropped. Only listed chains count, so the catalog must have no other shard that is still in the cluster.
func (c *Chain) FormerStretches(keepSeconds int64) (kept []Stretch) {
	own := append(Line{c}, c.Ancestors()...)
	for _, l := range c.catalog.Lines() {
		isOfFleet := own.Cluster() != "" && l.Cluster() == own.Cluster()
		if l[0].Label == c.Label { // A rival is a copy of the fleet, whose own archiver reads it.
			isOfFleet = (isOfFleet || l.IsKinOf(own)) && !l.IsRivalOf(own)
		}
		if left := keepSeconds - max(c.Tail.Second-l[0].Tail.Second, 0); isOfFleet && left >= 0 && !slices.Contains(l, c) {
			stretches, _ := l[0].Window(left)
			kept = append(kept, stretches...)
		}
	}
	return kept
}
