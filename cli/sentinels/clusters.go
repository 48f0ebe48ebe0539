package sentinels

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"valkey/internal/slot"
)

// rangesShown is the most slot ranges that a shard's line lists.
const rangesShown = 4

// clusterReport describes one strict cluster: those of the watched primaries that are its shards.
type clusterReport struct {
	ID       string        `json:"id"`
	Warnings string        `json:"warnings"`
	Shards   []shardReport `json:"shards"`
}

type shardReport struct {
	Name      string `json:"name"`
	Serves    bool   `json:"serves"`
	Slots     int64  `json:"slots"`
	Ranges    string `json:"ranges"`
	Exporting int64  `json:"exporting-slots"`
	Importing int64  `json:"importing-slots"`

	record Row
}

// clustersOf groups the primaries that are shards by their strict cluster. The result is never nil.
func clustersOf(primaries []Row) []clusterReport {
	all := []clusterReport{}
	for _, p := range primaries {
		if p["shard-cluster"] == "" {
			continue
		}
		at := slices.IndexFunc(all, func(c clusterReport) bool { return c.ID == p["shard-cluster"] })
		if at < 0 {
			at = len(all)
			all = append(all, clusterReport{ID: p["shard-cluster"], Warnings: p["cluster-warnings"]})
		}
		all[at].Shards = append(all[at].Shards, shardReport{
			Name: p["name"], Serves: health(p) == "up" && p["sync-lease"] == "held", Slots: p.Int("shard-slots"),
			Ranges: p["shard-slot-ranges"], Exporting: p.Int("shard-exporting-slots"),
			Importing: p.Int("shard-importing-slots"), record: p,
		})
	}
	return all
}

// print writes a line for each shard.
func (c *clusterReport) print(w io.Writer) {
	var served slot.Set
	for _, s := range c.Shards {
		if s.Serves {
			slots, _ := slot.ParseRanges(s.Ranges) // Garbled ranges count as none.
			served.Join(slots)
		}
	}
	fmt.Fprintf(w, "cluster %s: these shards serve %d of %d slots\n", c.ID, served.Len(), slot.Count)
	fmt.Fprintln(w, "  shard\tprimary\tstate\tslots\tranges")
	for _, s := range c.Shards {
		state := health(s.record)
		if state == "up" && !s.Serves {
			state = "without its lease"
		}
		fmt.Fprintf(w, "  %s\t%s\t%s\t%d\t%s\n", s.Name, s.record.Addr(), state, s.Slots, saySlots(s.record))
	}
}

// saySlots lists a shard's first slot ranges, and the numbers of slots that it is exporting and importing.
func saySlots(primary Row) string {
	words := strings.Fields(primary["shard-slot-ranges"])
	if more := len(words) - rangesShown; more > 0 {
		words = append(words[:rangesShown], fmt.Sprintf("and %d more", more))
	}
	if n := primary.Int("shard-exporting-slots"); n > 0 {
		words = append(words, fmt.Sprintf("(%d leaving)", n))
	}
	if n := primary.Int("shard-importing-slots"); n > 0 {
		words = append(words, fmt.Sprintf("(%d arriving)", n))
	}
	return strings.Join(words, " ")
}

// warnOfClusters writes each cluster's warnings once, although the record of every shard repeats them.
func warnOfClusters(w io.Writer, primaries []Row) {
	for _, c := range clustersOf(primaries) {
		if c.Warnings != "" {
			fmt.Fprintf(w, "cluster %s: warning: %s\n", c.ID, c.Warnings)
		}
	}
}
