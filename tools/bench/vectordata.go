package main

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"unsafe"
)

const (
	neighbours = 10

	// timedQueries is large enough that a query finds little of its part of the index in the CPU caches. Recall is
	// computed on the first checkedQueries.
	timedQueries   = 1000
	checkedQueries = 200
)

// vectorFilters lists the query filters. A value n lets every nth document pass.
var vectorFilters = []int{1, 10, 100}

// vectorData holds count pseudo-random vectors, followed by the query vectors. Like embeddings, they lie in clusters
// near a subspace of fewer dimensions.
type vectorData struct {
	count, dim int
	floats     []float32
}

func newVectorData(count, dim int) *vectorData {
	const clusters, latent, noise = 64, 24, 0.5
	random := rand.New(rand.NewPCG(uint64(count), uint64(dim)))
	normal := func(n int) []float32 {
		v := make([]float32, n)
		for i := range v {
			v[i] = float32(random.NormFloat64())
		}
		return v
	}
	centres, axes := normal(clusters*latent), normal(latent*dim)
	d := &vectorData{count: count, dim: dim, floats: normal((count + timedQueries) * dim)}
	for v := range slices.Chunk(d.floats, dim) {
		for i := range v {
			v[i] *= noise
		}
		for axis, centre := range centres[random.IntN(clusters)*latent:][:latent] {
			weight := centre + float32(random.NormFloat64())
			for i, x := range axes[axis*dim:][:len(v)] {
				v[i] += weight * x
			}
		}
	}
	return d
}

func (d *vectorData) name() string { return fmt.Sprintf("%d × %d: ", d.count, d.dim) }

func (d *vectorData) vector(i int) []float32 { return d.floats[i*d.dim:][:d.dim] }

// blob returns vector i in the binary form that a hash stores, assuming a little-endian machine.
func (d *vectorData) blob(i int) []byte {
	return unsafe.Slice((*byte)(unsafe.Pointer(&d.floats[i*d.dim])), 4*d.dim)
}

func (d *vectorData) query(i int) []float32 { return d.vector(d.count + i) }

// squaredDistance is a reference L2 distance that shares no code with the index. The dimension must be a multiple of 4.
func squaredDistance(a, b []float32) float32 {
	var s0, s1, s2, s3 float32
	for ; len(a) >= 4 && len(b) >= 4; a, b = a[4:], b[4:] {
		d0 := a[0] - b[0]
		d1 := a[1] - b[1]
		d2 := a[2] - b[2]
		d3 := a[3] - b[3]
		s0 += d0 * d0
		s1 += d1 * d1
		s2 += d2 * d2
		s3 += d3 * d3
	}
	return s0 + s1 + s2 + s3
}

// radii returns, for each checked query, the squared distance to the farthest of its true neighbours. It considers only
// the documents whose number is divisible by the parameter every.
func (d *vectorData) radii(every int) []float32 {
	nearest := make([][]float32, checkedQueries)
	for doc := 0; doc < d.count; doc += every {
		for q, sorted := range nearest {
			distance := squaredDistance(d.vector(doc), d.query(q))
			if len(sorted) < neighbours || distance < sorted[neighbours-1] {
				at, _ := slices.BinarySearch(sorted, distance)
				nearest[q] = slices.Insert(sorted, at, distance)[:min(len(sorted)+1, neighbours)]
			}
		}
	}
	radii := make([]float32, len(nearest))
	for q, sorted := range nearest {
		radii[q] = sorted[neighbours-1]
	}
	return radii
}

// recall returns the share of the checked queries' hits that are true neighbours.
func (d *vectorData) recall(docs []uint32, every int, radii []float32) float64 {
	found := 0
	for q, radius := range radii {
		for _, doc := range slices.Compact(slices.Sorted(slices.Values(docs[q*neighbours:][:neighbours]))) {
			passes := int(doc) < d.count && int(doc)%every == 0
			if passes && squaredDistance(d.vector(int(doc)), d.query(q)) <= radius {
				found++
			}
		}
	}
	return float64(found) / float64(len(radii)*neighbours)
}
