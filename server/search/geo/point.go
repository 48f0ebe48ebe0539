package geo

import (
	"math"
	"strconv"
	"strings"
)

// The bounds of a position and the earth's radius in metres are those of GEOADD and GEODIST.
const (
	lonMax      = 180
	latMax      = 85.05112878
	earthRadius = 6372797.560856

	radiansPerDegree = math.Pi / 180
)

// Point is a position in degrees.
type Point struct{ Lon, Lat float64 }

// Valid reports whether a point is within the bounds.
func (p Point) Valid() bool { return math.Abs(p.Lon) <= lonMax && math.Abs(p.Lat) <= latMax }

// Parse parses a longitude and a latitude, separated by a comma or a space. It reports false unless the point is valid.
func Parse(text string) (p Point, ok bool) {
	lon, lat, found := strings.Cut(text, ",")
	if !found {
		lon, lat, _ = strings.Cut(strings.TrimSpace(text), " ")
	}
	p = Point{parseDegrees(lon), parseDegrees(lat)}
	return p, p.Valid()
}

func parseDegrees(text string) float64 {
	v, err := strconv.ParseFloat(strings.TrimSpace(text), 64)
	if err != nil {
		return math.NaN()
	}
	return v
}

// ParseUnit returns the length in metres of the unit m, km, mi or ft. It ignores case.
func ParseUnit(name string) (metres float64, ok bool) {
	switch strings.ToLower(name) {
	case "m":
		return 1, true
	case "km":
		return 1000, true
	case "mi":
		return 1609.34, true
	case "ft":
		return 0.3048, true
	}
	return 0, false
}

// Distance returns the metres between two points on a sphere, by the haversine formula.
func Distance(a, b Point) float64 {
	north, east := math.Sin((b.Lat-a.Lat)*radiansPerDegree/2), math.Sin((b.Lon-a.Lon)*radiansPerDegree/2)
	h := north*north + math.Cos(a.Lat*radiansPerDegree)*math.Cos(b.Lat*radiansPerDegree)*east*east
	return 2 * earthRadius * math.Asin(math.Sqrt(min(h, 1)))
}

// Circle is the area within Metres of Center, which must be a valid point.
type Circle struct {
	Center Point
	Metres float64
}

// reach returns by how many degrees the longitude and latitude of a point in the circle can differ from the center's.
func (c Circle) reach() (lon, lat float64) {
	const margin = 1e-6 // The margin, in degrees, allows for rounding errors.
	angle := c.Metres / earthRadius
	lat = angle/radiansPerDegree + margin
	if hasPole := math.Abs(c.Center.Lat)+lat >= 90; hasPole {
		return lonMax, lat
	}
	return math.Asin(math.Sin(angle)/math.Cos(c.Center.Lat*radiansPerDegree))/radiansPerDegree + margin, lat
}
