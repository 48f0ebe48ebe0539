package configs

import (
	"math"
	"strconv"
)

// BloomOptions are the directives of the module bf.
type BloomOptions struct {
	BfBloomCapacity         int64
	BfBloomExpansion        int64
	BfBloomFpRate           Fraction
	BfBloomTighteningRatio  Fraction
	BfBloomMemoryUsageLimit int64
	BfBloomUseRandomSeed    bool
	BfBloomDefragEnabled    bool
}

func bloomTopic() topic {
	return topic{title: "Bloom filters (loadmodule bf)", module: &BloomModule, rows: []Directive{
		{Name: "bf.bloom-capacity", kind: number{100, 1, longMax, plain},
			Doc: "Items that the first filter of a new value holds."},
		{Name: "bf.bloom-expansion", kind: number{2, 0, math.MaxUint32, plain},
			Doc: "How many times larger each further filter of a new value is; 0 makes values that do not scale."},
		{Name: "bf.bloom-fp-rate", kind: fraction{"0.01", "error rate"},
			Doc: "False positive rate of the first filter of a new value."},
		{Name: "bf.bloom-tightening-ratio", kind: fraction{"0.5", "tightening ratio"},
			Doc: "False positive rate of each further filter, relative to the one before."},
		{Name: "bf.bloom-memory-usage-limit", kind: number{128 << 20, 0, longMax, plain},
			Doc: "Bytes that a client can make one value grow to. Under redisbloom.so the default is 4 GiB."},
		{Name: "bf.bloom-use-random-seed", kind: yesno{def: true},
			Doc: "Seed the hash functions of each new value at random."},
		{Name: "bf.bloom-defrag-enabled", kind: yesno{def: true},
			Doc:   "Let active defragmentation move filters.",
			Inert: "activedefrag treats filters like other values"},
	}}
}

// Fraction is a number between 0 and 1, with the text that it was given as.
type Fraction struct {
	Value float64
	text  string
}

// fraction is a directive whose value is a Fraction.
type fraction struct{ def, noun string }

func (k fraction) reset(field any) { _ = k.set(field, []string{k.def}) }

func (k fraction) set(field any, args []string) error {
	v, err := strconv.ParseFloat(args[0], 64)
	switch {
	case err != nil:
		return refusal("Invalid floating-point value")
	case v > 0 && v < 1:
		*field.(*Fraction) = Fraction{v, args[0]}
		return nil
	}
	return refusal("ERR (0 < " + k.noun + " range < 1)")
}

func (k fraction) get(field any) string { return field.(*Fraction).text }

func (k fraction) lines(field any) []line { return []line{{k.get(field), k.get(field) != k.def}} }
