package vector

import "math"

const (
	// lanes is how many rows a kernel compares with a query at once.
	lanes = 4
	// lineFloats is a cache line. Rows are padded with zeros to whole lines.
	lineFloats = 16
)

// rowGroup is the beginnings of the rows for one call of a kernel.
type rowGroup [lanes]*float32

// dotGo is the portable twin of dotAVX2, for one row.
func dotGo(a, b []float32) float32 {
	var s0, s1, s2, s3 float32
	for len(a) >= 4 && len(b) >= 4 {
		s0 += a[0] * b[0]
		s1 += a[1] * b[1]
		s2 += a[2] * b[2]
		s3 += a[3] * b[3]
		a, b = a[4:], b[4:]
	}
	return (s0 + s1) + (s2 + s3)
}

// squaresGo is the portable twin of squaresAVX2, for one row.
func squaresGo(a, b []float32) float32 {
	var s0, s1, s2, s3 float32
	for len(a) >= 4 && len(b) >= 4 {
		d0, d1, d2, d3 := a[0]-b[0], a[1]-b[1], a[2]-b[2], a[3]-b[3]
		s0 += d0 * d0
		s1 += d1 * d1
		s2 += d2 * d2
		s3 += d3 * d3
		a, b = a[4:], b[4:]
	}
	return (s0 + s1) + (s2 + s3)
}

// measure appends to out a candidate for each node, with its distance from a padded vector. The distance of two
// vectors does not depend on their order or on their place in the list.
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
		switch {
		case !hasAVX2:
			t.sumGo(&sums, from, now)
		case t.metric == L2:
			squaresAVX2(&from[0], &rows, &next, t.stride, &sums)
		default:
			dotAVX2(&from[0], &rows, &next, t.stride, &sums)
		}
		for i, node := range now {
			out = append(out, newCandidate(t.metric.distance(sums[i]), node))
		}
	}
	return out
}

// group fills a rowGroup with the first nodes, repeating the last one if there are too few.
func (t *table) group(g *rowGroup, nodes []uint32) {
	for i := range g {
		g[i] = &t.floats.Items[int(nodes[min(i, len(nodes)-1)])*t.stride]
	}
}

func (t *table) sumGo(sums *[lanes]float32, from []float32, nodes []uint32) {
	for i, node := range nodes {
		if t.metric == L2 {
			sums[i] = squaresGo(from, t.row(node))
		} else {
			sums[i] = dotGo(from, t.row(node))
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

// normalize scales a vector to length 1. The zero vector stays, and is at distance 1 from all.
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
