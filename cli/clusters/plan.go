package clusters

import (
	"math"
	"slices"
)

// share divides all slots into the given number of contiguous ranges of nearly equal size.
func share(nodes int) []slotSet {
	all := make([]slotSet, nodes)
	for i := range slotCount {
		all[min(i*nodes/slotCount, nodes-1)][i] = true
	}
	return all
}

// spread chooses the roles in a new cluster, where hosts[i] is the host of node i. primaryOf[i] is -1 if node i is a
// primary, and otherwise the index of its primary. Primaries are spread over as many hosts as possible. A replica
// shares a host with another node of its shard only if no swap of two replicas improves that.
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
	for n, i := range others { // Surplus replicas wrap around to the first primaries.
		primaryOf[i] = primaries[n%len(primaries)]
	}
	// crowd counts the other nodes of a replica's shard that are on the replica's host.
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

// move is a number of slots to transfer between two nodes, which are given by index.
type move struct{ from, to, slots int }

// balance returns the moves that give each node a share of the slots proportional to its weight. slots[i] is how many
// node i has now.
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
	// Shares are rounded down. As with Valkey's tool, the leftover slots go to the first nodes that have no surplus.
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

// take splits n among the sources in proportion to their slot counts, and returns how many slots each one gives up.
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
