package replay

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"valkey/archive/catalog"
	"valkey/archive/object"
	"valkey/archive/place"
	"valkey/server/aof"
)

// This file settles whose history a request means. No time is looked at here: the chain of an idle fleet trails that of
// a busy one, so a time would choose among fleets by accident. The exception is a chain that has ended long ago.

// Open lists the chains that a request may mean, so that the state of the others does not matter.
func (r *Reader) Open(ctx context.Context, p place.Place, want Request) (err error) {
	if r.Catalog, err = catalog.Find(ctx, p); err != nil {
		return err
	}
	var named []string
	for _, c := range r.Catalog.Unlisted {
		if want.hasName(c.Label) || slices.ContainsFunc(want.Chains, func(name string) bool { return isCalled(c, name) }) {
			named = append(named, c.Label)
		}
	}
	if err := r.Catalog.Add(ctx, func(label string) bool { return slices.Contains(named, label) }); err != nil {
		return err
	}
	isShard := func(l catalog.Line) bool { return l.Cluster() != "" }
	if lines := r.Catalog.Lines(); len(lines) > 0 && !slices.ContainsFunc(lines, isShard) {
		return nil
	}
	return r.Catalog.Add(ctx, func(label string) bool { return want.isExplicit() || !want.isForeign(label) })
}

func (want Request) isExplicit() bool {
	return len(want.Chains) > 0 || want.Fleet != "" || want.Shard != ""
}

func (want Request) hasName(label string) bool {
	return label == object.Label(want.Fleet) || label == object.Label(want.Shard)
}

func (want Request) isForeign(label string) bool {
	return slices.ContainsFunc(want.Foreign, func(name string) bool { return object.Label(name) == label })
}

func isCalled(c *catalog.Chain, name string) bool {
	return c.Name == strings.TrimSuffix(name, "/") || strings.HasSuffix(c.Name, "-"+name)
}

// lines returns those that the request allows. A chosen chain stands for its ancestors and its cluster too.
func (r *Reader) lines(want Request) ([]catalog.Line, error) {
	all := r.Catalog.Lines()
	switch others := r.Catalog.Unlisted; {
	case len(all) == 0 && len(others) > 0:
		return nil, fmt.Errorf("%s has no base of this fleet, but chains of other fleets that its sentinels watch. To "+
			"restore one of those here, add its name as in --fleet %s", r.Catalog, others[0].Label)
	case len(r.Catalog.Chains) == 0:
		return nil, fmt.Errorf("%s holds no archive: give --from exactly what run has as --to", r.Catalog)
	case len(all) == 0:
		return nil, fmt.Errorf("the archive in %s has no base: the archiver's log says whether one is under way", r.Catalog)
	}
	all, err := withChains(all, want.Chains)
	if err != nil {
		return nil, err
	}
	if want.Fleet != "" {
		if all = ofFleet(all, object.Label(want.Fleet)); len(all) == 0 {
			return nil, fmt.Errorf("the archive has no fleet called %q: see valkey-archive list", want.Fleet)
		}
	}
	if want.Shard != "" {
		all = slices.DeleteFunc(all, func(l catalog.Line) bool { return l[0].Label != object.Label(want.Shard) })
	}
	if len(all) == 0 {
		return nil, fmt.Errorf("the archive has no shard called %q: see valkey-archive list", want.Shard)
	}
	return all, nil
}

func withChains(all []catalog.Line, names []string) ([]catalog.Line, error) {
	if len(names) == 0 {
		return all, nil
	}
	var chosen []catalog.Line
	for _, name := range names {
		isNamed := func(c *catalog.Chain) bool { return isCalled(c, name) }
		i := slices.IndexFunc(all, func(l catalog.Line) bool { return slices.ContainsFunc(l, isNamed) })
		if i < 0 {
			return nil, fmt.Errorf("no chain with a base is called %q: see valkey-archive list", name)
		}
		chosen = append(chosen, all[i][slices.IndexFunc(all[i], isNamed):])
	}
	return slices.Concat(chosen, slices.DeleteFunc(all, func(l catalog.Line) bool {
		isRival := func(named catalog.Line) bool { return named[0].Label == l[0].Label }
		return l.Cluster() == "" || l.Cluster() != chosen[0].Cluster() || slices.ContainsFunc(chosen, isRival)
	})), nil
}

// ofFleet returns the lines with a label, and the other shards of their clusters.
func ofFleet(all []catalog.Line, label string) []catalog.Line {
	return slices.DeleteFunc(slices.Clone(all), func(l catalog.Line) bool {
		return !slices.ContainsFunc(all, func(named catalog.Line) bool {
			return named[0].Label == label && (named[0] == l[0] || l.Cluster() != "" && l.Cluster() == named.Cluster())
		})
	})
}

// fleets sorts lines by their fleets. One has the shards of a cluster, and the lines that have followed each other, as
// after FORCE or a power cut. A base that retention has spared goes with the first fleet of its name.
func fleets(lines []catalog.Line) (all [][]catalog.Line) {
	var remnants []catalog.Line
	for _, l := range lines {
		if l[0].IsRemnant() {
			remnants = append(remnants, l)
			continue
		}
		own := []catalog.Line{l}
		all = slices.DeleteFunc(all, func(fleet []catalog.Line) bool {
			isSame := slices.ContainsFunc(fleet, l.BelongsWith)
			if isSame {
				own = append(fleet, own...)
			}
			return isSame
		})
		all = append(all, own)
	}
	for _, l := range remnants {
		if i := slices.IndexFunc(all, func(fleet []catalog.Line) bool { return hasLabel(fleet, l[0].Label) }); i >= 0 {
			all[i] = append(all[i], l)
		} else {
			all = append(all, []catalog.Line{l})
		}
	}
	return all
}

func hasLabel(fleet []catalog.Line, label string) bool {
	return slices.ContainsFunc(fleet, func(l catalog.Line) bool { return l[0].Label == label })
}

// formerKeepSeconds stands for the retention of a chain that does not record one.
const formerKeepSeconds = 7 * 24 * 3600

// withoutOutlived leaves out the lines that have ended before a second, and whose whole retention a later line of their
// name has outlived. That line has then expired the bases which could show that both are of one fleet.
func (r *Reader) withoutOutlived(lines []catalog.Line, second int64) []catalog.Line {
	return slices.DeleteFunc(slices.Clone(lines), func(l catalog.Line) bool {
		_, last := period(l)
		base := l[0].LastBase()
		isOutlived := base != nil && last < second && slices.ContainsFunc(lines, func(later catalog.Line) bool {
			_, laterLast := period(later)
			return later[0].Label == l[0].Label && !later.IsRivalOf(l) && !later.BelongsWith(l) && !l[0].IsRemnant() &&
				laterLast-last > cmp.Or(base.KeepSeconds, formerKeepSeconds)
		})
		if isOutlived {
			r.UI.Say("Note: the chain %s is left out, since it has ended at %s.", l[0].Name, aof.FormatTime(last))
		}
		return isOutlived
	})
}

// checkOneHistory fails unless the lines are of one fleet, of which no copy was archived beside it.
func checkOneHistory(lines []catalog.Line) error {
	isOne := len(fleets(lines)) == 1
	for i, l := range lines {
		isRival := func(other catalog.Line) bool { return other[0].Label == l[0].Label && other.IsRivalOf(l) }
		isOne = isOne && !slices.ContainsFunc(lines[:i], isRival)
	}
	if isOne {
		return nil
	}
	heads := make([]*catalog.Chain, len(lines))
	for i, l := range lines {
		heads[i] = l[0]
	}
	return errSeveral(heads)
}

func errSeveral(chains []*catalog.Chain) error {
	var list strings.Builder
	for _, c := range chains {
		first, last, _ := c.Period()
		fmt.Fprintf(&list, "\n  --chain %s  %s to %s%s", c.Name, aof.FormatTime(first), aof.FormatTime(last), describe(c))
		if len(c.Faults) > 0 {
			fmt.Fprintf(&list, "; %v", c.Faults[0])
		}
	}
	if slices.ContainsFunc(chains, func(c *catalog.Chain) bool { return c.Label != chains[0].Label }) {
		fmt.Fprintf(&list, "\nA name of a primary chooses too, as in --fleet %s", chains[0].Label)
	}
	return fmt.Errorf("the archive has several histories, as of different fleets, after FORCE, or after a shard has lost "+
		"its data. Choose one:%s", &list)
}
