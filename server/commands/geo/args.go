package geo

import (
	"valkey/internal/double"
	"valkey/server/engine"
)

// position parses a longitude at argument i and a latitude at argument i+1.
func position(c *engine.Call, i int) (p point, err error) {
	if p.lon, err = double.Parse(c.Argv[i]); err != nil {
		return p, engine.ErrNotFloat
	}
	if p.lat, err = double.Parse(c.Argv[i+1]); err != nil {
		return p, engine.ErrNotFloat
	}
	if !p.valid() {
		return p, errPosition(p)
	}
	return p, nil
}

// metres returns the length in metres of the unit named by argument i.
func metres(c *engine.Call, i int) (float64, error) {
	switch {
	case c.Is(i, "m"):
		return 1, nil
	case c.Is(i, "km"):
		return 1000, nil
	case c.Is(i, "ft"):
		return 0.3048, nil
	case c.Is(i, "mi"):
		return 1609.34, nil
	}
	return 0, errUnit
}

// parseCircle reads a radius and its unit from argument i on.
func (s *shape) parseCircle(c *engine.Call, i int) (err error) {
	if s.radius, err = double.Parse(c.Argv[i]); err != nil {
		return errRadius
	}
	if s.radius < 0 {
		return errRadiusMinus
	}
	s.unit, err = metres(c, i+1)
	s.radius *= s.unit
	return err
}

// parseBox reads a width, a height and their unit from argument i on.
func (s *shape) parseBox(c *engine.Call, i int) (err error) {
	if s.width, err = double.Parse(c.Argv[i]); err != nil {
		return errWidth
	}
	if s.height, err = double.Parse(c.Argv[i+1]); err != nil {
		return errHeight
	}
	if s.width < 0 || s.height < 0 {
		return errBoxMinus
	}
	s.unit, err = metres(c, i+2)
	s.box = true
	s.width *= s.unit
	s.height *= s.unit
	return err
}

// parsePolygon parses the number of corners at argument i and the corners after it. It returns the index of the last
// argument consumed.
func (s *shape) parsePolygon(c *engine.Call, i int) (last int, err error) {
	n, err := c.Int(i)
	if err != nil || int64(int32(n)) != n {
		return i, errCorners
	}
	if n < 3 || n > int64(len(c.Argv)-i-1)/2 {
		return i, errFewCorners
	}
	s.unit, s.corners = 1, make([]point, n)
	for k := range s.corners {
		if s.corners[k], err = position(c, i+1+2*k); err != nil {
			return i, err
		}
	}
	s.middle()
	return i + 2*int(n), nil
}
