package repl

import (
	"fmt"
	"strconv"
)

// Generations is the number of distinct generations. A generation is a small number that tells a primary from its
// predecessors. It is encoded in the replication id, so it reaches replicas and files in every release's formats.
const Generations = 1 << 11

// generationDigits is how many digits at the end of an id hold its generation.
const generationDigits = 3

// Generation returns the small number in the replication id that tells this primary from its predecessors (see
// [Generations]). It changes when the server takes over another process's replication stream.
func (h *History) Generation() uint64 { return generationOf(h.id) }

func generationOf(id string) uint64 {
	n, _ := strconv.ParseUint(id[max(len(id)-generationDigits, 0):], 16, 64) // A malformed id has generation 0.
	return n % Generations
}

// newIDOf returns a random replication id with the given generation.
func newIDOf(generation uint64) string {
	return fmt.Sprintf("%s%0*x", NewID()[generationDigits:], generationDigits, generation%Generations)
}

// successorID returns the replication id for a history that continues id. The generation advances by less than half of
// Generations, so it differs from the last two. The step is random, because two servers may continue the same history.
func successorID(id string) string {
	// The randomness comes from NewID, the only source that the simulator seeds.
	step := 1 + generationOf(NewID())%(Generations/2-1)
	return newIDOf(generationOf(id) + step)
}
