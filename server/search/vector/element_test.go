package vector

import (
	"encoding/hex"
	"math"
	"slices"
	"testing"
)

func TestBlobsAndArraysOfEachElementType(t *testing.T) {
	inf := float32(math.Inf(1))
	for _, c := range []struct {
		name, blob, array string
		want              []float32
	}{
		{"FLOAT32", "0000803f000020c0cdcccc3d", "[1,-2.5,0.1]", []float32{1, -2.5, 0.1}},
		{"FLOAT64", "000000000000f03f9a9999999999b9bf9c7500883ce4377e", "[1, -0.1, 1e300]", []float32{1, -0.1, inf}},
		{"FLOAT16", "003c662eff7b0100", "[1,0.1,65519,6e-8]", []float32{1, 0.0999755859375, 65504, 0x1p-24}},
		{"FLOAT16", "00fc00680000", "[-65520,2049,2e-8]", []float32{-inf, 2048, 0}},
		{"BFLOAT16", "803fcd3d80c3807f", "[1,0.1,-257,3.4e38]", []float32{1, 0.10009765625, -256, inf}},
	} {
		e, ok := ElementNamed(c.name)
		if !ok || e.String() != c.name {
			t.Fatalf("%s is %v", c.name, e)
		}
		blob, _ := hex.DecodeString(c.blob)
		if got, err := e.Decode(nil, blob); err != nil || !slices.Equal(got, c.want) {
			t.Errorf("%s %s: %v, %v", e, c.blob, got, err)
		}
		if got, err := e.DecodeJSON(nil, []byte(c.array)); err != nil || !slices.Equal(got, c.want) {
			t.Errorf("%s %s: %v, %v", e, c.array, got, err)
		}
		if _, err := e.Decode(nil, blob[1:]); err == nil {
			t.Errorf("%s: a part of a number was accepted", e)
		}
		if _, err := e.DecodeJSON(nil, []byte(`[1,"2"]`)); err == nil {
			t.Errorf("%s: a string was accepted", e)
		}
	}
}
