package repl

import (
	"fmt"
	"strconv"
)

// Generations is how many generations there are. A history's generation is a small number that tells a primary from
// those before it. It is a part of the id, so it reaches replicas and files in every release's formats.
const Generations = 1 << 11

// generationDigits is how many digits at the end of an id hold its generation.
const generationDigits = 3

// Generation returns the history's generation. It changes when the server begins to continue another process's history.
func (h *History) Generation() uint64 { return generationOf(h.id) }

func generationOf(id string) uint64 {
	n, _ := strconv.ParseUint(id[max(len(id)-generationDigits, 0):], 16, 64) // A malformed id has generation 0.
	return n % Generations
}

// newIDOf is NewID for a given generation.
func newIDOf(generation uint64) string {
	return fmt.Sprintf("%s%0*x", NewID()[generationDigits:], generationDigits, generation%Generations)
}

// successorID makes the id of a history that continues another. Two steps never go full circle, so its generation
// differs from the last two. The step is random, because two servers may continue the same history.
func successorID(id string) string {
	step := 1 + generationOf(NewID())%(Generations/2-1) // The simulator seeds the source of ids, and no other.
	return newIDOf(generationOf(id) + step)
}
