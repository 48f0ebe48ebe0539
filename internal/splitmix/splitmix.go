// Package splitmix is the generator SplitMix64 (Steele, Lea and Flood, 2014). Its state is one word that the caller
// keeps, so every draw of the store replays from a seed.
package splitmix

import "math/bits"

// Next steps the state and returns 64 random bits.
func Next(state *uint64) uint64 {
	*state += 0x9e3779b97f4a7c15
	z := *state
	z = (z ^ z>>30) * 0xbf58476d1ce4e5b9
	z = (z ^ z>>27) * 0x94d049bb133111eb
	return z ^ z>>31
}

// Below steps the state and returns a number below n.
func Below(state *uint64, n uint64) uint64 {
	hi, _ := bits.Mul64(Next(state), n)
	return hi
}
