package schema

import (
	"cmp"
	"fmt"
	"math"
	"strings"
)

// The defaults of a VECTOR field.
const (
	defaultInitialCap     = 10 << 10
	defaultBlockSize      = 1024
	defaultM              = 16
	defaultEFConstruction = 200
	defaultEFRuntime      = 10
	defaultEpsilon        = 0.01
)

func (p *parser) vector(v *VectorOptions) error {
	algorithm, err := p.OneOf("HNSW", "FLAT")
	if err != nil {
		return err
	}
	words, whole, err := p.List()
	if err != nil {
		return err
	}
	if !whole {
		return errVectorCount(p.Words[p.At-1], algorithm, p.Left())
	}
	*v = VectorOptions{
		HNSW: algorithm == "HNSW", Dimensions: -1, InitialCap: defaultInitialCap, BlockSize: defaultBlockSize,
		M: defaultM, EFConstruction: defaultEFConstruction, EFRuntime: defaultEFRuntime, Epsilon: defaultEpsilon,
	}
	numbers := map[string]*int{"DIM": &v.Dimensions, "INITIAL_CAP": &v.InitialCap, "BLOCK_SIZE": &v.BlockSize}
	if v.HNSW {
		numbers["M"] = &v.M
		numbers["EF_CONSTRUCTION"] = &v.EFConstruction
		numbers["EF_RUNTIME"] = &v.EFRuntime
	}
	for args := (Args{Words: words}); args.More(); {
		word, _ := args.Next()
		switch option := strings.ToUpper(word); {
		case option == "TYPE":
			v.Element, err = args.OneOf("FLOAT32", "FLOAT64", "FLOAT16", "BFLOAT16")
		case option == "EPSILON":
			v.Epsilon, err = args.Float(math.MaxFloat32)
		case option == "DISTANCE_METRIC":
			v.Metric, err = args.OneOf("L2", "IP", "COSINE")
		case numbers[option] != nil:
			*numbers[option], err = args.Int()
		default:
			return errUnexpected(word)
		}
		if err != nil {
			return ValueError(word, err)
		}
	}
	switch {
	case v.Dimensions < 0:
		return errNoDimensions
	case v.Element == "":
		return errNoType
	case v.Metric == "":
		return errNoMetric
	}
	return v.check(p.limits)
}

func (v *VectorOptions) check(l Limits) error {
	err := InRange(v.Dimensions, 1, l.Dimensions, fmt.Sprintf(
		"The dimensions value must be a positive integer greater than 0 and less than or equal to %d.", l.Dimensions))
	if !l.Lenient {
		err = cmp.Or(err,
			Positive("INITIAL_CAP", v.InitialCap, capacityMax), Positive("BLOCK_SIZE", v.BlockSize, capacityMax))
	}
	if err != nil || !v.HNSW {
		return err
	}
	return cmp.Or(
		InRange(v.M, 2, l.M, fmt.Sprintf("M must be a positive integer greater than 2 and cannot exceed %d.", l.M)),
		Positive("EF_CONSTRUCTION", v.EFConstruction, l.EFConstruction),
		Positive("EF_RUNTIME", v.EFRuntime, l.EFRuntime),
	)
}
