package sample

import (
	"math/bits"
	"math/rand/v2"
	"slices"
	"testing"
)

func TestRanksRiseAndDiffer(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for _, total := range []int{0, 1, 2, 63, 64, 65, 512, 513, 5000} {
		for _, n := range []int{0, min(total, 3), total / 2, (total + 1) / 2, total * 9 / 10, total} {
			ranks := slices.Collect(Ranks(r, n, total))
			if len(ranks) != n {
				t.Fatalf("%d of %d: got %d ranks", n, total, len(ranks))
			}
			last := -1
			for _, rank := range ranks {
				if rank <= last || rank >= total {
					t.Fatalf("%d of %d: %d follows %d", n, total, rank, last)
				}
				last = rank
			}
		}
	}
}

func TestEveryChoiceIsAsLikely(t *testing.T) {
	const total, choices, each = 6, 15, 1000 // There are 15 ways to take two of six, and as many to take four.
	r := rand.New(rand.NewPCG(1, 2))
	for _, draw := range []func(*rand.Rand, int, int, func(int) bool){fromBitmap, fromMap} {
		for _, n := range []int{2, 4} {
			counts := map[uint]int{}
			for range choices * each {
				var choice uint
				draw(r, n, total, func(rank int) bool {
					choice |= 1 << rank
					return true
				})
				counts[choice]++
			}
			for choice, count := range counts {
				if bits.OnesCount(choice) != n || count < each*85/100 || count > each*115/100 {
					t.Errorf("%d of %d: %06b came %d times, want about %d", n, total, choice, count, each)
				}
			}
		}
	}
}
