package monitor

import (
	"cmp"
	"slices"
	"time"
)

// Replicas that get another address at each restart, as those in containers do, would leave a dead one behind each
// time, until an operator says RESET. So a dead one that the primary does not name is hidden once another replica has
// come since it answered last: one for one. It is looked after all the same, and shown when it answers.

// superseded are the dead replicas in whose place others have come.
func (w *watched) superseded() (out []*instance) {
	var dead []*instance
	for _, i := range w.replicas {
		if i.down() && (i.named == 0 || i.named < w.primary.infoAt) {
			dead = append(dead, i)
		}
	}
	if len(dead) == 0 {
		return nil
	}
	came := make([]time.Duration, 0, len(w.replicas))
	for _, i := range w.replicas {
		came = append(came, i.met)
	}
	slices.Sort(came)
	slices.SortFunc(dead, func(a, b *instance) int { return cmp.Compare(a.link.lastGood, b.link.lastGood) })
	for _, i := range dead {
		n, _ := slices.BinarySearch(came, i.link.lastGood+1)
		if n == len(came) {
			break // nor has any come since the others answered
		}
		out, came = append(out, i), came[n+1:]
	}
	return out
}

// discard lets the superseded replicas go, where there is no room for another one.
func (w *watched) discard() {
	gone := w.superseded()
	w.replicas = slices.DeleteFunc(w.replicas, func(i *instance) bool { return slices.Contains(gone, i) })
	for _, i := range gone {
		i.drop()
	}
}
