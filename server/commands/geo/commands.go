// Package geo holds the geospatial commands. A position is a member of a sorted set whose score is a geohash.
//
// Start reading at geohash.go and search.go; cover.go chooses the score ranges that a search reads.
package geo

import (
	"valkey/frontend/command"
	"valkey/server/engine"
	"valkey/store"
	"valkey/store/zsets"
)

// Commands lists the commands of this package.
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

// unit declares the argument that names a unit of length.
var unit = command.OneOf("unit", command.Token("m", "M"), command.Token("km", "KM"), command.Token("ft", "FT"),
	command.Token("mi", "MI"))
