package geo

import (
	"math"

	"valkey/internal/crmath"
)

// shape is the area of a search: a circle, a box or a polygon.
type shape struct {
	center point
	// unit is the length in metres of the unit that the client uses.
	unit float64
	// corners are the vertices of a polygon, or nil for another shape.
	corners []point

	// radius is the radius of a circle, in metres.
	radius float64
	box    bool
	// width and height are the sides of a box, in metres.
	width, height float64
}

// gauge tests positions against a shape.
type gauge struct {
	*shape
	// origin is the shape's center.
	origin
	// limit holds the haversine bounds of a circle's radius, or of half a box's width.
	limit haversine
}

func (s *shape) gauge() gauge {
	g := gauge{s, originAt(s.center), haversineOf(s.radius)}
	if s.box {
		g.limit = haversineOf(s.width / 2)
	}
	return g
}

// has reports whether p is within the shape. direct and across are cheap bounds, from origin.bracket, on the distances
// to p from the center and from the center's meridian.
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

// middle sets a polygon's center to the centroid of its corners on the sphere.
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

// bounds is the bounding box of a shape, in degrees. Its longitudes may extend past the antimeridian.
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
	// A given distance spans the most degrees of longitude where the shape is nearest to a pole.
	across := lonMax * 1.0
	if farthest := math.Abs(s.center.lat) + up; farthest < 90 {
		across = min(across, degrees(wide/earthRadius/crmath.Cos(radians(farthest))))
		if s.box { // A box's width is a great-circle distance, which spans more longitude than an equal arc of a parallel.
			chord := crmath.Sin(min(wide/earthRadius/2, math.Pi/2)) / crmath.Cos(radians(min(farthest, latMax)))
			across = max(across, degrees(2*crmath.Asin(min(chord, 1))))
		}
	}
	b.west, b.east = s.center.lon-across, s.center.lon+across
	return b
}

// reach returns the distance in metres from the center to the farthest point of the shape. For a polygon it measures to
// the farthest corner of the bounding box b.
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
