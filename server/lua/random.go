package lua

// Random is the drand48 generator, which Valkey uses instead of C's rand. The zero value is the state of an unseeded
// process.
type Random struct {
	state  uint64 // only the lower 48 bits are used
	seeded bool
}

const (
	randomStart = 0x1234ABCD330E // the state before any Seed
	randomLow   = 0x330E         // the state's lower 16 bits after Seed
	randomMax   = 1<<31 - 1
)

// Seed restarts the sequence from seed.
func (r *Random) Seed(seed int32) { r.state, r.seeded = uint64(uint32(seed))<<16|randomLow, true }

// next advances the state, and returns its upper 31 bits.
func (r *Random) next() uint32 {
	if !r.seeded {
		r.state, r.seeded = randomStart, true
	}
	r.state = (r.state*0x5DEECE66D + 0xB) & (1<<48 - 1)
	return uint32(r.state >> 17)
}

// Float is the next number in [0, 1).
func (r *Random) Float() float64 { return float64(r.next()%randomMax) / randomMax }
