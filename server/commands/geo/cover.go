package geo

import (
	"math"
	"slices"
)

// A search reads the grid cell that contains the center of its shape, and the eight cells around it. It uses the finest
// grid (the largest step) at which those nine cells cover the shape.

// mercatorMax is half the width of the map in metres.
const mercatorMax = 20037726.37

// scores is the half-open score range [from, to).
type scores struct{ from, to float64 }

// beyond is the score range of positions exactly on the east or north edge of the map, which fall in a column or row
// past the last.
var beyond = scores{1 << (2 * stepMax), 1 << (2 * (stepMax + 1))}

// cellsMax is the most score ranges that a search reads: nine cells, and the range for the map's edge (see [beyond]).
const cellsMax = 10

// cover appends the score ranges that a search must read. They are in Valkey's order, because that is the order of an
// unsorted reply.
func (s *shape) cover(list []scores) []scores {
	b := s.bounds()
	step := startStep(s.reach(b), s.center.lat)
	if step > 1 && !s.roomy(b, step) {
		step--
	}
	for step > 1 && !s.covered(b, step) {
		step--
	}
	around := []struct{ x, y int }{{0, 0}, {0, 1}, {0, -1}, {1, 0}, {-1, 0}, {1, 1}, {-1, 1}, {1, -1}, {-1, -1}}
	mid, last := s.home(step), uint32(1)<<step-1
	for _, d := range around {
		x, y := (mid.x+uint32(d.x))&last, mid.y+uint32(d.y)
		if y > last { // A row below the first wraps around, so it is skipped too.
			continue
		}
		bits, shift := cell{x, y}.bits(), 2*(stepMax-step)
		r := scores{float64(bits << shift), float64((bits + 1) << shift)}
		if !slices.Contains(list, r) && b.touch(x, y, step) {
			list = append(list, r)
		}
	}
	if b.east >= lonMax || b.west <= -lonMax || b.north >= latMax {
		list = append(list, beyond)
	}
	return list
}

// startStep estimates the step at which a cell is as large as the shape. Towards the poles the cells become narrow.
func startStep(metres, lat float64) uint {
	if metres == 0 {
		return stepMax
	}
	step := -1
	for ; metres < mercatorMax; metres *= 2 {
		step++
	}
	if math.Abs(lat) > 66 {
		step--
	}
	if math.Abs(lat) > 80 {
		step--
	}
	return uint(min(max(step, 1), stepMax))
}

// home returns the cell that contains the shape's center, or the nearest cell if the center lies off the map.
func (s *shape) home(step uint) cell {
	lat := min(max(s.center.lat, -latMax), latMax)
	c, last := cellOf(point{s.center.lon, lat}, step), uint32(1)<<step-1
	return cell{min(c.x, last), min(c.y, last)}
}

// side returns the width and height of a cell at step, in degrees.
func side(step uint) (lon, lat float64) {
	n := float64(uint64(1) << step)
	return 2 * lonMax / n, 2 * latMax / n
}

// roomy reports whether the nine cells around the center extend at least as far as the bounds b. Any part of b that
// crosses the edge of the map counts as not reached, so searches near the edge use larger cells.
func (s *shape) roomy(b bounds, step uint) bool {
	mid, last := s.home(step), uint32(1)<<step-1
	wide, high := side(step)
	edge := func(n uint32, size, limit float64) float64 { return float64(float64(n&last)*size) - limit }
	return edge(mid.y+1, high, latMax)+high >= b.north && edge(mid.y-1, high, latMax) <= b.south &&
		edge(mid.x+1, wide, lonMax)+wide >= b.east && edge(mid.x-1, wide, lonMax) <= b.west
}

// covered reports whether the bounds b lie within the nine cells around the center, wrapping around the antimeridian.
func (s *shape) covered(b bounds, step uint) bool {
	mid := s.home(step)
	wide, high := side(step)
	columns, rows := 1<<step, 1<<step
	column := func(lon float64) int { return int(math.Floor((lon + lonMax) / wide)) }
	row := func(lat float64) int { return min(max(int(math.Floor((lat+latMax)/high)), 0), rows-1) }
	if row(b.south) < int(mid.y)-1 || row(b.north) > int(mid.y)+1 {
		return false
	}
	from, to := column(b.west), column(b.east)
	if columns <= 2 {
		return true
	}
	if to-from > 2 {
		return false
	}
	for ; from <= to; from++ {
		if d := (from - int(mid.x)) & (columns - 1); d > 1 && d != columns-1 {
			return false
		}
	}
	return true
}

// touch reports whether the cell at x, y overlaps b.
func (b bounds) touch(x, y uint32, step uint) bool {
	wide, high := side(step)
	south, west := float64(float64(y)*high)-latMax, float64(float64(x)*wide)-lonMax
	if south > b.north || south+high < b.south {
		return false
	}
	for _, turn := range []float64{0, 2 * lonMax, -2 * lonMax} { // The bounds may extend past the antimeridian.
		if west+turn <= b.east && west+turn+wide >= b.west {
			return true
		}
	}
	return false
}
