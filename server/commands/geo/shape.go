package geo

import (
	"math"

	"valkey/internal/crmath"
)

// shape is what a search looks within.
type shape struct {
	center  point
	unit    float64 // metres of the client's unit
	corners []point // of a polygon

	radius        float64 // of a circle, in metres
	box           bool
	width, height float64 // of a box, in metres
}

// gauge tests positions against a shape.
type gauge struct {
	*shape
	origin           // the shape's center
	limit  haversine // of a circle's radius, or of half a box's width
}

func (s *shape) gauge() gauge {
	g := gauge{s, originAt(s.center), haversineOf(s.radius)}
	if s.box {
		g.limit = haversineOf(s.width / 2)
	}
	return g
}

// has reports whether a position is within the shape, given its brackets.
func (g *gauge) has(p point, direct, across haversine) bool {
	switch {
	case g.corners != nil:
		return g.surrounds(p)
	case g.box:
		if g.limit.below(across) || latDistance(g.center, p) > g.height/2 {
			return false
		}
		return across.below(g.limit) || distance(p, point{g.center.lon, p.lat}) <= g.width/2
	}
	return direct.below(g.limit) || !g.limit.below(direct) && g.distance(p) <= g.radius
}

// surrounds reports whether a position is within the polygon: a ray from it to the east meets an odd number of sides.
// Sides are straight on the map, and do not cross the antimeridian.
func (s *shape) surrounds(p point) bool {
	inside := false
	b := s.corners[len(s.corners)-1]
	for _, a := range s.corners {
		if (a.lat > p.lat) != (b.lat > p.lat) && p.lon < float64((b.lon-a.lon)*(p.lat-a.lat)/(b.lat-a.lat))+a.lon {
			inside = !inside
		}
		b = a
	}
	return inside
}

// middle sets the center of a polygon: that of its corners on the sphere.
func (s *shape) middle() {
	var x, y, z float64
	for _, p := range s.corners {
		lon, lat := radians(p.lon), radians(p.lat)
		x += float64(crmath.Cos(lat) * crmath.Cos(lon))
		y += float64(crmath.Cos(lat) * crmath.Sin(lon))
		z += crmath.Sin(lat)
	}
	s.center = point{degrees(crmath.Atan2(y, x)), degrees(crmath.Atan2(z, hypot(x, y)))}
}

// bounds are the longitudes and latitudes that a shape reaches. Longitudes may go past the antimeridian.
type bounds struct{ west, east, south, north float64 }

func (s *shape) bounds() bounds {
	if s.corners != nil {
		b := bounds{lonMax, -lonMax, latMax, -latMax}
		for _, p := range s.corners {
			b.west, b.east = min(b.west, p.lon), max(b.east, p.lon)
			b.south, b.north = min(b.south, p.lat), max(b.north, p.lat)
		}
		return b
	}
	wide, high := s.radius, s.radius
	if s.box {
		wide, high = s.width/2, s.height/2
	}
	up := degrees(high / earthRadius)
	b := bounds{south: s.center.lat - up, north: s.center.lat + up}
	// The same distance is the most degrees where the shape is nearest to a pole.
	across := lonMax * 1.0
	if farthest := math.Abs(s.center.lat) + up; farthest < 90 {
		across = min(across, degrees(wide/earthRadius/crmath.Cos(radians(farthest))))
		if s.box { // its sides are chords of the circles of latitude
			chord := crmath.Sin(min(wide/earthRadius/2, math.Pi/2)) / crmath.Cos(radians(min(farthest, latMax)))
			across = max(across, degrees(2*crmath.Asin(min(chord, 1))))
		}
	}
	b.west, b.east = s.center.lon-across, s.center.lon+across
	return b
}

// reach returns the metres from the middle to what is farthest of the shape, or of its bounds.
func (s *shape) reach(b bounds) float64 {
	switch {
	case s.corners != nil:
		return max(
			distance(s.center, point{b.west, b.north}), distance(s.center, point{b.east, b.north}),
			distance(s.center, point{b.west, b.south}), distance(s.center, point{b.east, b.south}),
		)
	case s.box:
		return hypot(s.width/2, s.height/2)
	}
	return s.radius
}

func hypot(x, y float64) float64 { return math.Sqrt(float64(x*x) + float64(y*y)) }
