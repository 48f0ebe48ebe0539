package geo

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"

	"valkey/store"
	"valkey/store/zsets"
)

// scoreOf returns the score of a position.
func scoreOf(p point) float64 { return float64(cellOf(p, stepMax).bits()) }

// somewhere returns a random position, often near or exactly on an edge of the map.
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
		s.box = true
		s.width = size
		s.height = size * math.Pow(10, r.Float64()*2-1)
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

// filled makes a sorted set of n members, each named by its index and positioned by place.
func filled(t testing.TB, n int, place func(*rand.Rand) point) (set zsets.Set, scores []float64) {
	t.Helper()
	st, err := store.New(store.Options{Databases: 1, ReserveBytes: 1 << 30, Kinds: []store.Kind{kind}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := st.Close(); err != nil {
			t.Error(err)
		}
	})
	r := rand.New(rand.NewPCG(36, 37))
	ed := st.DB(0).Make([]byte("k"), st.Hash([]byte("k")), kind, store.NoExpire)
	for i := range n {
		score := scoreOf(place(r))
		name := fmt.Appendf(nil, "%d", i)
		p := zsets.Set{Value: ed.Value()}.Find(name)
		zsets.Put(&ed, &p, name, score)
		scores = append(scores, score)
	}
	return zsets.Of(ed.End()), scores
}

// TestSearchFindsAll compares the search by cells with a brute-force check of every member.
func TestSearchFindsAll(t *testing.T) {
	set, scores := filled(t, 3000, somewhere)
	r := rand.New(rand.NewPCG(38, 39))
	for i := range 1000 {
		s := search{shape: anyShape(r)}
		var want, got []string
		g := s.gauge()
		for k, score := range scores {
			if unknown := (haversine{0, math.Inf(1)}); g.has(pointOf(score), unknown, unknown) {
				want = append(want, fmt.Sprint(k))
			}
		}
		got = s.names(set)
		checkRanking(t, s, set, order(1+i%2), 1+r.IntN(20))
		slices.Sort(want)
		slices.Sort(got)
		if !slices.Equal(got, want) {
			t.Fatalf("search %d, %+v: found %d, want %d; cells %v", i, s.shape, len(got), len(want), s.cover(nil))
		}
	}
}

func (s search) names(set zsets.Set) (names []string) {
	best := newRanking(&s)
	s.run(set, best)
	best.sort()
	for _, f := range best.list {
		names = append(names, string(best.name(f)))
	}
	return names
}

// checkRanking checks that a search limited to count members returns the first members of an unlimited search.
func checkRanking(t *testing.T, s search, set zsets.Set, o order, count int) {
	t.Helper()
	s.order = o
	all := s.names(set)
	s.count = int64(count)
	if got := s.names(set); !slices.Equal(got, all[:min(count, len(all))]) {
		t.Fatalf("%+v: found %v of %v", s, got, all)
	}
}

func TestBracketsHold(t *testing.T) {
	r := rand.New(rand.NewPCG(3, 4))
	for range 100_000 {
		a := originAt(somewhere(r))
		b := somewhere(r)
		share := math.Pow(10, -12*r.Float64()*r.Float64())
		b = point{a.lon + (b.lon-a.lon)*share, a.lat + (b.lat-a.lat)*share}
		direct, across := a.bracket(b)
		for h, metres := range map[*haversine]float64{&direct: a.distance(b), &across: distance(b, point{a.lon, b.lat})} {
			if exact := haversineOf(metres); h.below(exact) || exact.below(*h) {
				t.Fatalf("%v from %v: %v m are outside %v", b, a, metres, *h)
			}
		}
	}
}

// TestDistanceToTheLastDigit checks distances against the exact scores that Valkey stores for them.
func TestDistanceToTheLastDigit(t *testing.T) {
	member := pointOf(scoreOf(point{10, 50}))
	for from, want := range map[point]float64{{10.007, 50}: 500.3150669346736, {10.001, 50.001}: 132.18168267867466} {
		if got := distance(from, member); got != want {
			t.Errorf("from %v: %v, want %v", from, got, want)
		}
	}
}

func TestDegreesAreWrittenAsStrconvWritesThem(t *testing.T) {
	r := rand.New(rand.NewPCG(5, 6))
	for i := range 20_000 {
		f := somewhere(r).lon / float64(int(1)<<r.IntN(24))
		if i%2 == 0 {
			f = math.Trunc(f*(1<<18)) / (1 << 18) // This gives an exact tie between two 17-digit texts, or zero.
		}
		if got, want := string(appendDegrees(nil, f)), strconv.FormatFloat(f, 'f', 17, 64); got != want {
			t.Fatalf("%s, want %s", got, want)
		}
	}
}

func BenchmarkNearest(b *testing.B) {
	set, _ := filled(b, 100_000, func(r *rand.Rand) point { return point{13 + r.Float64(), 52 + r.Float64()} })
	for _, count := range []int64{10, 0} {
		b.Run(fmt.Sprint("count=", count), func(b *testing.B) {
			s := search{shape: shape{center: point{13.5, 52.5}, radius: 80_000}, order: nearest, count: count}
			for b.Loop() {
				best := newRanking(&s)
				s.run(set, best)
				best.sort()
			}
		})
	}
}

// TestRoundTrip checks that converting a position to a score and back moves it by no more than the size of a cell.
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
