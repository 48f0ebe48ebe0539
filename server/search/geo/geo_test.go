package geo_test

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"valkey/server/search/geo"
	"valkey/store/mem"
)

// chord computes the distance between two points without the haversine formula: it measures the straight line between
// them, and converts that to an arc.
func chord(a, b geo.Point) float64 {
	place := func(p geo.Point) (x, y, z float64) {
		lon, lat := p.Lon*math.Pi/180, p.Lat*math.Pi/180
		return math.Cos(lat) * math.Cos(lon), math.Cos(lat) * math.Sin(lon), math.Sin(lat)
	}
	ax, ay, az := place(a)
	bx, by, bz := place(b)
	return 2 * 6372797.560856 * math.Asin(min(math.Hypot(math.Hypot(ax-bx, ay-by), az-bz)/2, 1))
}

// TestAgainstList compares the index with a plain list. It uses clusters of points, including on the date line and near
// the poles, and circles of every size.
func TestAgainstList(t *testing.T) {
	arena, err := mem.New(mem.Options{ReserveBytes: 1 << 30})
	if err != nil {
		t.Fatal(err)
	}
	defer arena.Close()
	x, rng := geo.New(arena), rand.New(rand.NewPCG(1, 2))
	empty := arena.Used()
	towns := []geo.Point{
		{}, {Lon: 180, Lat: 10}, {Lon: -180, Lat: 10}, {Lon: 13, Lat: 52}, {Lon: 100, Lat: 85.05}, {Lon: -70, Lat: -85.05},
	}
	draw := func() geo.Point {
		for {
			p, spread := towns[rng.IntN(len(towns))], []float64{0, 0.001, 0.1, 3, 90}[rng.IntN(5)]
			p.Lon, p.Lat = p.Lon+spread*rng.NormFloat64(), p.Lat+spread*rng.NormFloat64()
			if p.Valid() {
				return p
			}
		}
	}
	docs, hits := make([][]geo.Point, 200), 0
	for step := range 1500 {
		doc := rng.IntN(len(docs))
		docs[doc] = nil
		for range rng.IntN(4) {
			docs[doc] = append(docs[doc], draw())
		}
		x.Set(uint32(doc), docs[doc])

		c := geo.Circle{Center: draw(), Metres: math.Pow(10, 7.5*rng.Float64())}
		var want []uint32
		for doc, points := range docs {
			if slices.ContainsFunc(points, func(p geo.Point) bool { return chord(c.Center, p) <= c.Metres }) {
				want = append(want, uint32(doc))
			}
		}
		if got := x.Match(c).ToArray(); !slices.Equal(got, want) {
			t.Fatalf("step %d: %+v matches %v, want %v", step, c, got, want)
		}
		hits += len(want)
	}
	if all := x.Match(geo.Circle{Metres: math.Inf(1)}); int(all.GetCardinality()) != x.Len() || hits < 10_000 {
		t.Errorf("the earth has %d of %d documents; the circles had %d", all.GetCardinality(), x.Len(), hits)
	}
	for doc := range docs {
		x.Set(uint32(doc), nil)
	}
	if x.Len() != 0 || x.ValueBytes() != 0 || arena.Used() > empty+1024 {
		t.Errorf("left: %d documents, %d bytes of values, %d of the arena", x.Len(), x.ValueBytes(), arena.Used()-empty)
	}
}

func TestParse(t *testing.T) {
	for _, text := range []string{"-1.5,2", " -1.5 , 2 ", "-1.5 2", "-15e-1,+2"} {
		if p, ok := geo.Parse(text); !ok || p != (geo.Point{Lon: -1.5, Lat: 2}) {
			t.Errorf("%q is %v, %v", text, p, ok)
		}
	}
	for _, text := range []string{"", "1", "1,", "1,2,3", "181,0", "0,86", "nan,0", "0,inf", "a,b"} {
		if p, ok := geo.Parse(text); ok {
			t.Errorf("%q is %v", text, p)
		}
	}
}
