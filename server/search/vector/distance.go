package vector

import "math"

const (
	// lanes is how many rows a distance kernel (the assembly routines) compares with a query at once.
	lanes = 4
	// lineFloats is the number of floats in a cache line. Vectors are padded with zeros to whole lines.
	lineFloats = 16
)

// rowGroup holds pointers to the rows that one call of a distance kernel processes.
type rowGroup [lanes]*uint32

// sumGo is the portable equivalent of the assembly kernels, for one row.
func sumGo[T float32 | int16](m Metric, a []float32, b []T, scale float32) float32 {
	var s0, s1, s2, s3 float32
	for ; len(a) >= 4 && len(b) >= 4; a, b = a[4:], b[4:] {
		b0 := float32(b[0]) * scale
		b1 := float32(b[1]) * scale
		b2 := float32(b[2]) * scale
		b3 := float32(b[3]) * scale
		a0 := a[0]
		a1 := a[1]
		a2 := a[2]
		a3 := a[3]
		if m == L2 {
			a0 -= b0
			a1 -= b1
			a2 -= b2
			a3 -= b3
			b0 = a0
			b1 = a1
			b2 = a2
			b3 = a3
		}
		s0 += a0 * b0
		s1 += a1 * b1
		s2 += a2 * b2
		s3 += a3 * b3
	}
	return (s0 + s1) + (s2 + s3)
}

// measure appends to out a candidate for each node, with its distance from the padded vector from. The distance of two
// vectors is the same whichever of them is the query, and wherever the node is in nodes.
func (t *table) measure(out []candidate, from []float32, nodes []uint32) []candidate {
	if len(nodes) == 0 {
		return out
	}
	var rows, next rowGroup
	var sums [lanes]float32
	t.group(&next, nodes)
	for len(nodes) > 0 {
		now := nodes[:min(lanes, len(nodes))]
		rows, nodes = next, nodes[len(now):]
		if len(nodes) > 0 {
			t.group(&next, nodes)
		}
		if hasAVX2 {
			t.sumAVX2(&sums, from, &rows, &next)
		} else {
			t.sumGo(&sums, from, now)
		}
		for i, node := range now {
			out = append(out, newCandidate(t.metric.distance(sums[i]), node))
		}
	}
	return out
}

// group points g at the rows of the first nodes, repeating the last node if there are fewer than lanes.
func (t *table) group(g *rowGroup, nodes []uint32) {
	for i := range g {
		g[i] = &t.words.Items[int(nodes[min(i, len(nodes)-1)])*t.stride()]
	}
}

func (t *table) sumAVX2(sums *[lanes]float32, from []float32, rows, next *rowGroup) {
	switch {
	case t.packed && t.metric == L2:
		squaresPackedAVX2(&from[0], rows, next, t.floats, sums)
	case t.packed:
		dotPackedAVX2(&from[0], rows, next, t.floats, sums)
	case t.metric == L2:
		squaresAVX2(&from[0], rows, next, t.floats, sums)
	default:
		dotAVX2(&from[0], rows, next, t.floats, sums)
	}
}

func (t *table) sumGo(sums *[lanes]float32, from []float32, nodes []uint32) {
	for i, node := range nodes {
		row := t.row(node)
		if t.packed {
			sums[i] = sumGo(t.metric, from, view[int16](row, t.floats), math.Float32frombits(row[t.floats/2]))
		} else {
			sums[i] = sumGo(t.metric, from, view[float32](row, t.floats), 1)
		}
	}
}

// distance turns the sum of a kernel into a distance.
func (m Metric) distance(sum float32) float32 {
	switch {
	case m == L2:
		return sum
	case sum != sum: //nolint:gocritic // NaN: products overflowed in both directions
		return float32(math.Inf(1))
	}
	return 1 - sum
}

// normalize scales a vector to length 1. The zero vector is left unchanged, and so has a cosine distance of 1 from
// every vector.
func normalize(v []float32) {
	var squares float64
	for _, x := range v {
		squares += float64(x) * float64(x)
	}
	if squares == 0 {
		return
	}
	scale := 1 / math.Sqrt(squares)
	for i, x := range v {
		v[i] = float32(float64(x) * scale)
	}
}
