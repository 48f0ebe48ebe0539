package page

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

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
	Verdict  verdict   `json:"verdict"`

	owned, served slot.Set
	fleets        []*fleet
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
	for i := range all {
		all[i].Verdict = all[i].judge()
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
	c.fleets = append(c.fleets, f)
	c.owned.Join(slots)
	if s.Serves {
		c.served.Join(slots)
	}
	c.Owned, c.Served = c.owned.Len(), c.served.Len()
}

// judge gives each question the answer of the shard that is worst off, since a key may be on any of them.
func (c *cluster) judge() verdict {
	problems := slices.Clone(c.Problems)
	for _, f := range c.fleets {
		problems = append(problems, f.Problems...)
	}
	survival := c.worst(func(v *verdict) answer { return v.Survival })
	survival.clause = strings.Replace(survival.clause, "the shard ", "the cluster ", 1)
	restore := c.worst(func(v *verdict) answer { return v.Restore })
	return conclude([]answer{c.service(), survival, restore}, problems)
}

func (c *cluster) service() answer {
	a, unserved := c.worst(func(v *verdict) answer { return v.Service }), slot.Count-c.Served
	slots := thousands(unserved) + " of " + thousands(slot.Count) + " slots"
	switch {
	case unserved == 0 && a.isTrouble():
		return a
	case unserved == 0:
		return isHealthy.answer("all "+thousands(slot.Count)+" slots are served", "Every shard's primary serves.")
	case a.isTrouble():
		a.clause = slots + " are not served"
		return a
	case len(c.Problems) > 0:
		return isRefusing.answer(slots+" are not known to be served", sentence(c.Problems[0].Summary))
	}
	return isMovingSlots.answer(slots+" are moving or not served", "The shards report a move of slots at different times.")
}

// thousands writes a number below a million as the rest of the page does.
func thousands(n int) string {
	if n < 1000 {
		return strconv.Itoa(n)
	}
	return fmt.Sprintf("%d,%03d", n/1000, n%1000)
}

// worst returns the least reassuring of the shards' answers to one question, and says whose it is.
func (c *cluster) worst(of func(*verdict) answer) answer {
	worst := c.fleets[0]
	for _, f := range c.fleets {
		a, known := of(&f.Verdict), of(&worst.Verdict)
		if a.condition < known.condition && a.isTrouble() || a.condition == isUnknown && !known.isTrouble() {
			worst = f
		}
	}
	a := of(&worst.Verdict)
	if slices.ContainsFunc(c.fleets, func(f *fleet) bool { return of(&f.Verdict).Text != a.Text }) {
		a.Text = "Shard " + worst.Name + ": " + a.Text
	}
	return a
}
