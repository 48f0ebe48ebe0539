package geo

import (
	"fmt"
	"math"

	"valkey/frontend/resp"
	"valkey/internal/double"
	"valkey/server/engine"
)

// Wire errors of this family.
const (
	errUnit        = resp.Error("ERR unsupported unit provided. please use M, KM, FT, MI")
	errRadius      = resp.Error("ERR need numeric radius")
	errRadiusMinus = resp.Error("ERR radius cannot be negative")
	errWidth       = resp.Error("ERR need numeric width")
	errHeight      = resp.Error("ERR need numeric height")
	errBoxMinus    = resp.Error("ERR height or width cannot be negative")
	errCorners     = resp.Error("ERR invalid number of vertices")
	errFewCorners  = resp.Error("ERR GEOSEARCH BYPOLYGON must have at least 3 vertices")
	errCount       = resp.Error("ERR COUNT must be > 0")
	errAny         = resp.Error("ERR the ANY argument requires COUNT argument")
	errStoreWith   = resp.Error("ERR STORE option in GEORADIUS is not compatible with WITHDIST, WITHHASH and WITHCOORD " +
		"options")
	errSearchStoreWith = resp.Error("ERR GEOSEARCHSTORE is not compatible with WITHDIST, WITHHASH and WITHCOORD options")
)

func errPosition(p point) error {
	return engine.Errorf("invalid longitude,latitude pair %s,%s", decimal(p.lon), decimal(p.lat))
}

// decimal formats f like C's %f.
func decimal(f float64) string {
	if math.IsInf(f, 0) {
		return string(double.Append(nil, f))
	}
	return fmt.Sprintf("%f", f)
}

func errMember(member []byte) error { return engine.Errorf("member %s does not exist", member) }

func errFrom(c *engine.Call) error {
	return engine.Errorf("exactly one of FROMMEMBER or FROMLONLAT can be specified for %s", c.Argv[0])
}

func errBy(c *engine.Call) error {
	return engine.Errorf("exactly one of BYRADIUS, BYBOX and BYPOLYGON can be specified for %s", c.Argv[0])
}
