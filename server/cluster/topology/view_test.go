package topology

import (
	"math/rand/v2"
	"testing"

	"valkey/internal/slot"
)

// TestOwnersFollowTheNodesSlots checks the slot-to-owner index of random cluster views. Every second view has the slot
// ranges of the one before, so that the two share an index.
func TestOwnersFollowTheNodesSlots(t *testing.T) {
	var previous *View
	for round := range uint64(24) {
		r := rand.New(rand.NewPCG(round/2, 0))
		v := &View{Nodes: []*Node{{}, {}, {}}}
		var want [slot.Count]*Node
		var owner *Node
		runs := 0
		for n := range want {
			if n == 0 || r.IntN(1<<(round/2)) == 0 {
				owner = append(v.Nodes, nil)[r.IntN(len(v.Nodes)+1)]
			}
			if owner == nil {
				continue
			}
			want[n] = owner
			owner.Slots.Add(n)
			if n == 0 || want[n-1] != owner {
				runs++
			}
		}
		v.IndexSlots(previous)
		for n := range want {
			if v.Owner(n) != want[n] || len(v.Runs) != runs {
				t.Fatalf("round %d: slot %d has another owner, or %d runs are not %d", round, n, len(v.Runs), runs)
			}
		}
		previous = v
	}
}
