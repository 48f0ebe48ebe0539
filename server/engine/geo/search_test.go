package geo

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"valkey/store"
	"valkey/store/zsets"
)

// scoreOf returns the score of a position.
func scoreOf(p point) float64 { return float64(cellOf(p, stepMax).bits()) }

// somewhere returns a position; many are near the edges of the map and at them.
func somewhere(r *rand.Rand) point {
	p := point{(r.Float64()*2 - 1) * lonMax, (r.Float64()*2 - 1) * latMax}
	switch r.IntN(6) {
	case 0:
		p.lon = math.Copysign(lonMax-r.Float64()*r.Float64(), p.lon)
	case 1:
		p.lat = math.Copysign(latMax-r.Float64()*5, p.lat)
	case 2:
		p.lon = math.Copysign(lonMax, p.lon)
	case 3:
		p.lat = math.Copysign(latMax, p.lat)
	}
	return p
}

func anyShape(r *rand.Rand) shape {
	size := math.Pow(10, 1+r.Float64()*6.5) // from 10 m to more than the earth
	s := shape{center: somewhere(r), unit: 1}
	switch r.IntN(3) {
	case 0:
		s.radius = size
	case 1:
		s.box, s.width, s.height = true, size, size*math.Pow(10, r.Float64()*2-1)
	default:
		around := 1 + r.Float64()*60
		for range 3 + r.IntN(5) {
			p := point{s.center.lon + (r.Float64()*2-1)*around, s.center.lat + (r.Float64()*2-1)*around}
			s.corners = append(s.corners, point{min(max(p.lon, -lonMax), lonMax), min(max(p.lat, -latMax), latMax)})
		}
		s.middle()
	}
	return s
}

// TestSearchFindsAll compares what the cells have with a look at every member.
func TestSearchFindsAll(t *testing.T) {
	st, err := store.New(store.Options{Databases: 1, ReserveBytes: 1 << 30, Kinds: []store.Kind{kind}})
	if err != nil {
		t.Fatal(err)
	}
	defer func() {
		if err := st.Close(); err != nil {
			t.Error(err)
		}
	}()
	r := rand.New(rand.NewPCG(36, 37))
	ed := st.DB(0).Make([]byte("k"), st.Hash([]byte("k")), kind, store.NoExpire)
	var scores []float64
	for i := range 3000 {
		score := scoreOf(somewhere(r))
		name := fmt.Appendf(nil, "%d", i)
		p := zsets.Set{Value: ed.Value()}.Find(name)
		zsets.Put(&ed, &p, name, score)
		scores = append(scores, score)
	}
	set := zsets.Of(ed.End())
	for i := range 4000 {
		s := search{shape: anyShape(r)}
		var want, got []string
		for k, score := range scores {
			if _, ok := s.has(pointOf(score)); ok {
				want = append(want, fmt.Sprint(k))
			}
		}
		for _, f := range s.run(set) {
			got = append(got, string(f.name))
		}
		slices.Sort(want)
		slices.Sort(got)
		if !slices.Equal(got, want) {
			t.Fatalf("search %d, %+v: found %d, want %d; cells %v", i, s.shape, len(got), len(want), s.cover())
		}
	}
}

// TestRoundTrip: a position is no further from its cell than the cell is large.
func TestRoundTrip(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for range 10_000 {
		p := somewhere(r)
		q := pointOf(scoreOf(p))
		if math.Abs(p.lon-q.lon) > 1e-5 || math.Abs(p.lat-q.lat) > 1e-5 {
			t.Fatalf("%v became %v", p, q)
		}
	}
	for _, score := range []float64{0, -1, 0.5, 1 << 60, 1e300, math.Inf(1), math.Inf(-1)} {
		if p := pointOf(score); !p.valid() {
			t.Errorf("%v is at %v", score, p)
		}
	}
}
