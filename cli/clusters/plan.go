package clusters

import (
	"math"
	"slices"
)

// share divides the slots among so many nodes, in rows.
func share(nodes int) []slotSet {
	all := make([]slotSet, nodes)
	for i := range slotCount {
		all[min(i*nodes/slotCount, nodes-1)][i] = true
	}
	return all
}

// spread chooses the primaries of a new cluster among nodes on these hosts, and whose replica each other node is: -1
// for a primary, else the primary's place. Primaries lie on as many hosts as there are, and a replica beside its
// primary, or beside another of its replicas, only where no exchange of two helps.
func spread(hosts []string, replicas int) (primaryOf []int) {
	primaryOf = make([]int, len(hosts))
	leads, onHost := make([]bool, len(hosts)), map[string]int{}
	for range len(hosts) / (replicas + 1) {
		best := -1
		for i, host := range hosts {
			if !leads[i] && (best < 0 || onHost[host] < onHost[hosts[best]]) {
				best = i
			}
		}
		leads[best] = true
		onHost[hosts[best]]++
	}
	var primaries, others []int
	for i := range hosts {
		if leads[i] {
			primaries = append(primaries, i)
			primaryOf[i] = -1
		} else {
			others = append(others, i)
		}
	}
	for n, i := range others { // what is left over goes to the first again
		primaryOf[i] = primaries[n%len(primaries)]
	}
	// crowd is how many nodes of a family a replica has beside it.
	crowd := func(replica int) (n int) {
		for i, host := range hosts {
			if i != replica && host == hosts[replica] && (i == primaryOf[replica] || primaryOf[i] == primaryOf[replica]) {
				n++
			}
		}
		return n
	}
	for better := true; better; {
		better = false
		for _, a := range others {
			for _, b := range others {
				before := crowd(a) + crowd(b)
				primaryOf[a], primaryOf[b] = primaryOf[b], primaryOf[a]
				if crowd(a)+crowd(b) < before {
					better = true
				} else {
					primaryOf[a], primaryOf[b] = primaryOf[b], primaryOf[a]
				}
			}
		}
	}
	return primaryOf
}

// move is slots that go from one node to another, by their places.
type move struct{ from, to, slots int }

// balance says what to move so that each node has its share of the slots by weight.
func balance(slots []int, weights []float64) (moves []move) {
	total, weight := 0, 0.0
	for i := range slots {
		total += slots[i]
		weight += weights[i]
	}
	if weight == 0 {
		return nil
	}
	surplus, rest := make([]int, len(slots)), 0
	for i := range slots {
		surplus[i] = slots[i] - int(float64(total)*weights[i]/weight)
		rest += surplus[i]
	}
	// Shares are rounded down. As with Valkey's tool, the first nodes that have nothing to give get the rest.
	before := slices.Clone(surplus)
	for _, gives := range []bool{false, true} {
		for i := 0; i < len(slots) && rest > 0; i++ {
			if weights[i] > 0 && gives == (before[i] > 0) {
				surplus[i]--
				rest--
			}
		}
	}
	for from, to := 0, 0; ; {
		for from < len(slots) && surplus[from] <= 0 {
			from++
		}
		for to < len(slots) && surplus[to] >= 0 {
			to++
		}
		if from == len(slots) || to == len(slots) {
			return moves
		}
		n := min(surplus[from], -surplus[to])
		surplus[from] -= n
		surplus[to] += n
		moves = append(moves, move{from, to, n})
	}
}

// take says how many slots each source gives so that they make n, in proportion to what it has.
func take(slots []int, n int) []int {
	weights, gives := make([]float64, len(slots)), make([]int, len(slots))
	total := 0
	for i, s := range slots {
		weights[i] = float64(s)
		total += s
	}
	end, given := 0.0, 0
	for i := range slots {
		end += float64(n) * weights[i] / float64(max(total, 1))
		gives[i] = int(math.Round(end)) - given
		given += gives[i]
	}
	return gives
}
