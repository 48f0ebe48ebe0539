package clustering

import (
	"cmp"
	"slices"

	"valkey/internal/integer"
	"valkey/internal/slot"
	"valkey/server/cluster/routing"
	"valkey/server/commands/args"
	"valkey/server/engine"
)

// metric is one per-slot statistic of CLUSTER SLOT-STATS.
type metric struct {
	name string
	of   func(c *engine.Call, slot int) int64
}

// metrics are in the order of the reply. All but the first need cluster-slot-stats-enabled.
var metrics = []metric{
	{"key-count", func(c *engine.Call, n int) int64 { return int64(c.Server.Keyspace.SlotKeys(n)) }},
	{"cpu-usec", func(c *engine.Call, n int) int64 { return routing.Of(c.Server).Usage(n).Us }},
	{"network-bytes-in", func(c *engine.Call, n int) int64 { return routing.Of(c.Server).Usage(n).BytesIn }},
	{"network-bytes-out", func(c *engine.Call, n int) int64 { return routing.Of(c.Server).Usage(n).BytesOut }},
}

func slotStats(c *engine.Call) (err error) {
	shown := metrics
	if !c.Config.ClusterSlotStatsEnabled {
		shown = metrics[:1]
	}
	list := slices.Collect(routing.View(c.Server).Myself.Shard().Slots.All())
	switch {
	case c.Is(2, "slotsrange") && len(c.Argv) == 5:
		list, err = selectRange(c, list)
	case c.Is(2, "orderby"):
		list, err = selectTop(c, list, shown)
	default:
		err = c.ErrSubcommandSyntax()
	}
	if err != nil {
		return err
	}
	c.Reply.Array(len(list))
	for _, n := range list {
		c.Reply.Array(2)
		c.Reply.Int(int64(n))
		c.Reply.Map(len(shown))
		for _, m := range shown {
			c.Reply.BulkString(m.name)
			c.Reply.Int(m.of(c, n))
		}
	}
	return nil
}

func selectRange(c *engine.Call, list []int) ([]int, error) {
	first, err := args.Slot(c.Argv[3])
	if err != nil {
		return nil, err
	}
	last, err := args.Slot(c.Argv[4])
	if err != nil {
		return nil, err
	}
	if first > last {
		return nil, errStatsRange(first, last)
	}
	return slices.DeleteFunc(list, func(n int) bool { return n < first || n > last }), nil
}

// selectTop sorts the slots in list by the ORDERBY metric and applies LIMIT. On a tie, the lower slot number comes
// first.
func selectTop(c *engine.Call, list []int, shown []metric) ([]int, error) {
	by := slices.IndexFunc(shown, func(m metric) bool { return c.Is(3, m.name) })
	if by < 0 {
		return nil, errMetric
	}
	limit, sign, err := parseOrder(c)
	if err != nil {
		return nil, err
	}
	weights := make([]int64, slot.Count)
	for _, n := range list {
		weights[n] = sign * shown[by].of(c, n)
	}
	slices.SortFunc(list, func(a, b int) int { return cmp.Or(cmp.Compare(weights[a], weights[b]), a-b) })
	return list[:min(limit, len(list))], nil
}

// parseOrder parses the LIMIT and ASC or DESC options. sign is 1 for ASC and -1 for DESC, the default.
func parseOrder(c *engine.Call) (limit int, sign int64, err error) {
	limit, sign = slot.Count, -1
	limits, directions := 0, 0
	for i := 4; i < len(c.Argv); i++ {
		switch {
		case c.Is(i, "limit") && i+1 < len(c.Argv):
			i++
			n, ok := integer.Parse(c.Argv[i])
			if !ok || n < 1 || n > slot.Count {
				return 0, 0, errStatsLimit
			}
			limit = int(n)
			limits++
		case c.Is(i, "asc"):
			sign = 1
			directions++
		case c.Is(i, "desc"):
			directions++
		default:
			return 0, 0, engine.ErrSyntax
		}
		if limits > 1 || directions > 1 {
			return 0, 0, errStatsFilters
		}
	}
	return limit, sign, nil
}
