package catalog

import "slices"

// FormerStretches returns what a restore of the last keepSeconds may need beside the [Chain.Window] of c: the chains of
// removed shards, those whose last writes FORCE or a power cut has dropped, and the past that c shares with others.
// Only listed chains count, so the catalog must have no other shard that is still in the cluster.
func (c *Chain) FormerStretches(keepSeconds int64) (former []Stretch) {
	window, _ := c.Window(keepSeconds)
	for _, chain := range slices.Concat(c.catalog.Fleet(append(Line{c}, c.Ancestors()...))...) {
		last, end := chain.Tail.Second, chain.Tail.End
		for _, b := range slices.Backward(chain.Bases) {
			isSame := func(s Stretch) bool { return s.Base == b }
			isKnown := slices.ContainsFunc(window, isSame) || slices.ContainsFunc(former, isSame)
			if last > c.Tail.Second-keepSeconds && end != 0 && !isKnown {
				former = append(former, Stretch{chain, b, end})
			}
			last, end = b.Second, b.Offset
		}
	}
	return former
}
