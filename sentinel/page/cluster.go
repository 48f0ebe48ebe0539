package page

import (
	"slices"

	"valkey/internal/slot"
)

// cluster describes one strict cluster, as far as this sentinel watches its shards.
type cluster struct {
	ID    string `json:"id"`
	Owned int    `json:"owned-slots"`
	// Served counts the slots whose primary is up and holds its lease.
	Served   int       `json:"served-slots"`
	Shards   []shard   `json:"shards"`
	Problems []problem `json:"problems"`

	owned, served slot.Set
}

// shard describes a fleet as one shard of a strict cluster.
type shard struct {
	Name      string   `json:"name"`
	Key       string   `json:"key"`
	Serves    bool     `json:"serves"`
	Slots     int64    `json:"slots"`
	Ranges    [][2]int `json:"ranges"`
	Exporting int64    `json:"exporting-slots"`
	Importing int64    `json:"importing-slots"`

	// name is the exact name of the primary; Name is its printable form.
	name string
}

// clustersOf groups the fleets that are shards by their cluster, preserving their order.
func clustersOf(fleets []fleet) (all []cluster) {
	for i := range fleets {
		f := &fleets[i]
		id := f.Record["shard-cluster"]
		if id == "" {
			continue
		}
		at := slices.IndexFunc(all, func(c cluster) bool { return c.ID == id })
		if at < 0 {
			problems := problemList{all: []problem{}}
			problems.add("", f.Record["cluster-warnings"]) // Every shard has the same cluster warnings.
			at = len(all)
			all = append(all, cluster{ID: id, Problems: problems.all})
		}
		all[at].add(f)
	}
	return all
}

func (c *cluster) add(f *fleet) {
	r := f.Record
	s := shard{
		name: f.name, Name: f.Name, Key: f.Key, Serves: f.serving(), Slots: r.number("shard-slots"), Ranges: [][2]int{},
		Exporting: r.number("shard-exporting-slots"), Importing: r.number("shard-importing-slots"),
	}
	slots, _ := slot.ParseRanges(r["shard-slot-ranges"]) // The monitor formatted the ranges, so they always parse.
	for _, span := range slots.Ranges() {
		s.Ranges = append(s.Ranges, [2]int{span.First, span.Last})
	}
	c.Shards = append(c.Shards, s)
	c.owned.Join(slots)
	if s.Serves {
		c.served.Join(slots)
	}
	c.Owned, c.Served = c.owned.Len(), c.served.Len()
}
