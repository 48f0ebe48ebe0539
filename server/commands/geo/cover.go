package geo

import (
	"math"
	"slices"
)

// A search looks into the cell of the grid where the middle of its shape lies, and the eight around it. The step of the
// grid is the largest at which they cover the shape.

// mercatorMax is half the width of the map in metres.
const mercatorMax = 20037726.37

// scores is a range of scores; the second is not in it.
type scores struct{ from, to float64 }

// beyond are the scores of positions at the very end of the map: they lie in a column or row behind the last.
var beyond = scores{1 << (2 * stepMax), 1 << (2 * (stepMax + 1))}

// cellsMax is how many ranges a search has at most.
const cellsMax = 10

// cover appends the ranges that a search has to look into, in the order of Valkey, in which it replies what is not
// sorted.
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
		if y > last { // below the first, too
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

// home returns the cell of the middle, which may lie beyond the map.
func (s *shape) home(step uint) cell {
	lat := min(max(s.center.lat, -latMax), latMax)
	c, last := cellOf(point{s.center.lon, lat}, step), uint32(1)<<step-1
	return cell{min(c.x, last), min(c.y, last)}
}

// side returns the degrees of a cell.
func side(step uint) (lon, lat float64) {
	n := float64(uint64(1) << step)
	return 2 * lonMax / n, 2 * latMax / n
}

// roomy reports whether the cells around the middle reach as far as the shape does, on the map alone: what crosses its
// edge does not count as reached, so that near it cells are larger.
func (s *shape) roomy(b bounds, step uint) bool {
	mid, last := s.home(step), uint32(1)<<step-1
	wide, high := side(step)
	edge := func(n uint32, size, limit float64) float64 { return float64(float64(n&last)*size) - limit }
	return edge(mid.y+1, high, latMax)+high >= b.north && edge(mid.y-1, high, latMax) <= b.south &&
		edge(mid.x+1, wide, lonMax)+wide >= b.east && edge(mid.x-1, wide, lonMax) <= b.west
}

// covered reports whether the cells around the middle are all that the shape touches.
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

// touch reports whether a cell has a part of the bounds.
func (b bounds) touch(x, y uint32, step uint) bool {
	wide, high := side(step)
	south, west := float64(float64(y)*high)-latMax, float64(float64(x)*wide)-lonMax
	if south > b.north || south+high < b.south {
		return false
	}
	for _, turn := range []float64{0, 2 * lonMax, -2 * lonMax} { // past the antimeridian, too
		if west+turn <= b.east && west+turn+wide >= b.west {
			return true
		}
	}
	return false
}
