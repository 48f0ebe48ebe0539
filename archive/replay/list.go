package replay

import (
	"context"
	"fmt"
	"slices"

	"valkey/archive/catalog"
	"valkey/cli/report"
	"valkey/server/aof"
)

// List prints the times that can be restored and the gaps, as far as the names of the objects tell.
func (r *Reader) List(ctx context.Context, want Request) error {
	for _, c := range r.Catalog.Chains {
		if _, _, hasBase := c.Period(); !hasBase && c.Tail.End != 0 {
			r.UI.Say("The chain %s has no base, so nothing of it can be restored.", c.Name)
		}
	}
	lines, err := r.lines(want)
	for _, l := range lines {
		r.UI.Say("History of %s:", l[0].Label)
		var reached int64
		for _, c := range slices.Backward(l) {
			survey, err := c.Survey(ctx, 0)
			if err != nil {
				return err
			}
			reached = r.listChain(c, survey, reached)
		}
	}
	return err
}

// listChain takes the last second of the chains before c, and returns the last of c.
func (r *Reader) listChain(c *catalog.Chain, survey *catalog.Survey, reached int64) int64 {
	r.UI.Say("  chain %s%s", c.Name, describe(c))
	gapUntil := func(last int64) {
		if reached != 0 && reached < last {
			r.UI.Say("    gap from %s to %s", aof.FormatTime(reached+1), aof.FormatTime(last))
			reached = last
		}
	}
	for _, s := range survey.Spans {
		if s.First <= s.Last {
			gapUntil(s.First - 1)
			r.UI.Say("    from %s to %s, with %s", aof.FormatTime(s.First), aof.FormatTime(s.Last),
				report.Count(len(s.Bases), "base"))
			reached = s.Last
		}
	}
	gapUntil(c.Tail.Next - 1)
	for _, flush := range survey.Flushes {
		r.UI.Say("    flush %d at %s", flush.Offset, aof.FormatTime(flush.Second))
	}
	for _, fault := range faultsOf(c, survey) {
		r.UI.Say("    warning: %v", fault)
	}
	return reached
}

func faultsOf(c *catalog.Chain, survey *catalog.Survey) (all []error) {
	for _, fault := range c.Faults {
		all = append(all, fault)
	}
	for _, hole := range survey.Holes {
		all = append(all, hole)
	}
	return all
}

// describe returns what tells a chain from others, to follow its name.
func describe(c *catalog.Chain) string {
	b := c.LastBase()
	if b == nil {
		return ""
	}
	text := fmt.Sprintf(": %s in its last base, then %s of stream", report.Count(b.Keys, "key"),
		report.Size(max(c.Tail.Written-b.Offset, 0)))
	if b.Cluster != "" {
		text += ", a shard of the cluster " + b.Cluster
	}
	if b.Recipients != "" {
		text += ", encrypted"
	}
	return text
}
