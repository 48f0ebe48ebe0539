package geo

import (
	"math"

	"valkey/internal/crmath"
)

// A position is a member of a sorted set whose score is a 52-bit geohash. The map is halved 26 times (steps) in each
// direction, and the bits that select a half are interleaved, longitude first. Nearby positions therefore often have
// close scores, and a grid cell at any step is one contiguous range of scores.

const (
	stepMax = 26

	lonMax = 180
	latMax = 85.05112878 // the limit of the Mercator projection
)

// point is a position in degrees.
type point struct{ lon, lat float64 }

func (p point) valid() bool { return math.Abs(p.lon) <= lonMax && math.Abs(p.lat) <= latMax }

// cell is a cell of the grid that has 2^step columns and rows.
type cell struct{ x, y uint32 }

// cellOf returns the cell that contains p. A position exactly at the maximum longitude or latitude falls in a column or
// row past the last.
func cellOf(p point, step uint) cell { return cellIn(p, step, latMax) }

func cellIn(p point, step uint, lat float64) cell {
	n := float64(uint64(1) << step)
	x, y := (p.lon+lonMax)/(2*lonMax), (p.lat+lat)/(2*lat)
	return cell{uint32(x * n), uint32(y * n)}
}

// bits returns the cell's geohash.
func (c cell) bits() uint64 { return spread(c.x)<<1 | spread(c.y) }

// spread moves bit i of n to bit 2i, leaving zeros in between.
func spread(n uint32) uint64 {
	u := uint64(n)
	u = (u | u<<16) & 0x0000ffff0000ffff
	u = (u | u<<8) & 0x00ff00ff00ff00ff
	u = (u | u<<4) & 0x0f0f0f0f0f0f0f0f
	u = (u | u<<2) & 0x3333333333333333
	return (u | u<<1) & 0x5555555555555555
}

// gather undoes spread.
func gather(u uint64) uint32 {
	u &= 0x5555555555555555
	u = (u | u>>1) & 0x3333333333333333
	u = (u | u>>2) & 0x0f0f0f0f0f0f0f0f
	u = (u | u>>4) & 0x00ff00ff00ff00ff
	u = (u | u>>8) & 0x0000ffff0000ffff
	return uint32(u | u>>16)
}

// pointOf returns the position for a score: the center of its cell. Any score yields some position, even if it is not a
// geohash.
func pointOf(score float64) point {
	bits := uint64(1 << 63)
	if math.Abs(score) < 1<<63 {
		bits = uint64(int64(score))
	}
	x, y := middle(gather(bits>>1), lonMax), middle(gather(bits), latMax)
	return point{x, y}
}

// middle returns the center of column or row n on an axis from -limit to limit. The float64 conversions prevent a fused
// multiply-add, which would round once where Valkey rounds twice.
func middle(n uint32, limit float64) float64 {
	const cells = 1 << stepMax
	low := -limit + float64(float64(n)/cells*(2*limit))
	high := -limit + float64((float64(n)+1)/cells*(2*limit))
	return min(max((low+high)/2, -limit), limit)
}

const (
	alphabet = "0123456789bcdefghjkmnpqrstuvwxyz"
	textLen  = 11 // characters; the geohash has too few bits for the last, which is always '0'
)

// appendText appends the standard base-32 geohash of p. Unlike a score, that geohash spans latitudes from -90 to 90.
func appendText(b []byte, p point) []byte {
	bits := cellIn(p, stepMax, 90).bits()
	for i := 1; i < textLen; i++ {
		b = append(b, alphabet[bits>>(2*stepMax-5*i)&31])
	}
	return append(b, alphabet[0])
}

// earthRadius is the mean radius in metres.
const earthRadius = 6372797.560856

// radians converts degrees to radians. The float64 conversion forces the product to be rounded, as everywhere in this
// package where a product feeds a sum. Otherwise the compiler would fuse the two on some processors, and the last digit
// of a distance would differ.
func radians(degrees float64) float64 { return float64(degrees * (math.Pi / 180)) }

func degrees(radians float64) float64 { return radians / (math.Pi / 180) }

// origin is a position that distances are measured from.
type origin struct {
	point
	cosLat float64
}

func originAt(p point) origin { return origin{p, crmath.Cos(radians(p.lat))} }

// distance returns the metres between two positions on the sphere.
func distance(a, b point) float64 { return originAt(a).distance(b) }

func (a origin) distance(b point) float64 {
	const tiny = 1e-15 // A sine this small corresponds to a few nanometres.
	v := crmath.Sin(float64((radians(b.lon) - radians(a.lon)) / 2))
	if math.Abs(v) <= tiny {
		return latDistance(a.point, b)
	}
	from, to := radians(a.lat), radians(b.lat)
	u := crmath.Sin(float64((to - from) / 2))
	return 2 * earthRadius * crmath.Asin(math.Sqrt(float64(u*u)+float64(a.cosLat*crmath.Cos(to)*v*v)))
}

// haversine holds a lower and an upper bound on sin²(d/2), where d is a distance as an angle. The bounds let distances
// be compared without trigonometry.
type haversine struct{ low, high float64 }

// sinAtLeast returns a lower bound on sin(x). x itself is an upper bound.
func sinAtLeast(x float64) float64 {
	if s := x - x*x*x*(1./6); s > 0 {
		return s
	}
	return 0
}

// haversineOf returns a lower and an upper bound on the haversine of a distance in metres, widened to allow for the
// rounding errors of all formulas in this package.
func haversineOf(metres float64) haversine {
	const margin, slack = 1e-9, 1e-6
	low := sinAtLeast(max(metres-slack, 0) * ((1 - margin) / (2 * earthRadius)))
	high := (metres + slack) * ((1 + margin) / (2 * earthRadius))
	return haversine{low * low, high * high}
}

// below reports whether the distance h is certainly shorter than o.
func (h haversine) below(o haversine) bool { return h.high < o.low }

// bracket returns bounds on two distances, without trigonometry: direct is from the origin to b, and across is from the
// origin's meridian to b, at b's latitude. The bounds settle most comparisons. They rely on the slope of the cosine
// being at most 1.
func (a origin) bracket(b point) (direct, across haversine) {
	north, east := math.Abs(radians(b.lat)-radians(a.lat)), math.Abs(radians(b.lon)-radians(a.lon))
	u, v := sinAtLeast(north/2), sinAtLeast(east/2)
	cosLow, cosHigh := a.cosLat-north, a.cosLat+north
	if cosLow < 0 {
		cosLow = 0
	}
	low, high := cosLow*v*v, cosHigh*east*east/4
	return haversine{u*u + a.cosLat*low, north*north/4 + a.cosLat*high}, haversine{cosLow * low, cosHigh * high}
}

func latDistance(a, b point) float64 { return earthRadius * math.Abs(radians(b.lat)-radians(a.lat)) }
