// Package backoff computes the pause before the next attempt, which doubles with each failure up to a limit. Pauses
// are durations, or whole numbers of any one unit.
package backoff

// Next returns the pause that follows last. It is first if last is 0.
func Next[T ~int64](last, first, longest T) T {
	if last > longest/2 { // Doubling could overflow.
		return longest
	}
	return min(max(2*last, first), longest)
}

// After returns the pause after so many earlier failures. It is first if there were none.
func After[T ~int64](failures int, first, longest T) T {
	pause := min(first, longest)
	for ; failures > 0 && 0 < pause && pause < longest; failures-- {
		pause = Next(pause, first, longest)
	}
	return pause
}
