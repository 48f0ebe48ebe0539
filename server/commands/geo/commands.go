// Package geo holds the commands on positions, which are members of sorted sets whose scores are geohashes.
//
// Start reading at geohash.go and search.go; cover.go says where a search looks.
package geo

import (
	"valkey/frontend/command"
	"valkey/server/engine"
	"valkey/store"
	"valkey/store/zsets"
)

// Commands is the family.
var Commands = []engine.Command{
	GeoAdd, GeoDist, GeoHash, GeoPos, GeoRadius, GeoRadiusByMember, GeoRadiusByMemberRO, GeoRadiusRO, GeoSearch,
	GeoSearchStore,
}

var kind = zsets.Kind{}

// read returns the sorted set at argument i; a missing one is empty.
func read(c *engine.Call, i int) (zsets.Set, error) {
	en, err := c.ReadTyped(c.Key(i), store.ZSet)
	return zsets.Of(en), err
}

// unit is the argument that names one of the units.
var unit = command.OneOf("unit", command.Token("m", "M"), command.Token("km", "KM"), command.Token("ft", "FT"),
	command.Token("mi", "MI"))
