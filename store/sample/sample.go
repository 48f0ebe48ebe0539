// Package sample draws distinct ranks, for the commands that return random elements of a value.
package sample

import (
	"iter"
	"math/bits"
	"math/rand/v2"
	"slices"
)

const (
	// stackWords is the size in 64-bit words of the stack-allocated bitmap. It suffices for any collection that has a
	// compact encoding under the default limits.
	stackWords = 8
	// wordsPerRank is the break-even point between fromBitmap and fromMap: this many bitmap words cost as much as drawing
	// one number with the map.
	wordsPerRank = 16
)

// Ranks yields n distinct numbers below total in ascending order; every such subset is equally likely. It needs at most
// n draws, by Floyd's algorithm.
func Ranks(r *rand.Rand, n, total int) iter.Seq[int] {
	return func(yield func(int) bool) {
		if total/64 > n*wordsPerRank {
			fromMap(r, n, total, yield)
		} else {
			fromBitmap(r, n, total, yield)
		}
	}
}

// fromBitmap implements Ranks with a bitmap. If n is more than half of total, it draws the ranks to leave out instead.
func fromBitmap(r *rand.Rand, n, total int, yield func(int) bool) {
	var room [stackWords]uint64
	drawn := append(room[:0], make([]uint64, (total+63)/64)...)
	var invert uint64
	if n > total/2 {
		n = total - n
		invert = ^uint64(0)
	}
	for top := total - n; top < total; top++ {
		rank := r.IntN(top + 1)
		if drawn[rank/64]&(1<<(rank%64)) != 0 {
			rank = top
		}
		drawn[rank/64] |= 1 << (rank % 64)
	}
	for i, word := range drawn {
		for word ^= invert; word != 0; word &= word - 1 {
			if rank := i*64 + bits.TrailingZeros64(word); rank >= total || !yield(rank) {
				return
			}
		}
	}
}

func fromMap(r *rand.Rand, n, total int, yield func(int) bool) {
	ranks := make([]int, 0, n)
	drawn := make(map[int]bool, n)
	for top := total - n; top < total; top++ {
		rank := r.IntN(top + 1)
		if drawn[rank] {
			rank = top
		}
		drawn[rank] = true
		ranks = append(ranks, rank)
	}
	slices.Sort(ranks)
	for _, rank := range ranks {
		if !yield(rank) {
			return
		}
	}
}
