package hotkeys

import (
	"math"

	"valkey/internal/splitmix"
)

// Sampler picks accesses at random. It draws the gap to the next pick instead of deciding on each access, which is the
// same distribution at the cost of a countdown. Each event loop has its own.
type Sampler struct {
	random uint64
	// percent is the sampling percentage for which gap was drawn.
	percent int64
	// gap is the number of accesses to skip before the next pick.
	gap int
}

// NewSampler returns a sampler with a seed.
func NewSampler(seed uint64) Sampler { return Sampler{random: seed} }

// Picks reports whether to sample this access. It does so for percent % of the accesses on average.
func (s *Sampler) Picks(percent int64) bool {
	if s.gap > 0 && s.percent == percent {
		s.gap--
		return false
	}
	return s.draw(percent)
}

// draw is the slow path of Picks, taken when the gap (the number of calls to skip between samples) is used up or the
// percentage has changed. It picks the next gap at random.
func (s *Sampler) draw(percent int64) (picked bool) {
	picked = s.percent == percent || splitmix.Below(&s.random, 100) < uint64(percent)
	s.percent, s.gap = percent, 0
	if percent < 100 {
		const bits = 53
		uniform := float64(splitmix.Next(&s.random)>>(64-bits)+1) / (1 << bits) // uniform is in (0, 1].
		s.gap = int(math.Log(uniform) / math.Log1p(-float64(percent)/100))
	}
	return picked
}
