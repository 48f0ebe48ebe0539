// Package zsets holds the commands on sorted sets.
//
// Every range, whether by rank, score or member, is first converted to a pair of ranks (range.go), so that commands
// handle all three alike from there on. Start reading at add.go and range.go.
package zsets

import (
	"valkey/server/engine"
	"valkey/store"
	"valkey/store/zsets"
)

// Commands lists the commands of this package.
var Commands = []engine.Command{
	BZMPop, BZPopMax, BZPopMin, ZAdd, ZCard, ZCount, ZDiff, ZDiffStore, ZIncrBy, ZInter, ZInterCard, ZInterStore,
	ZLexCount, ZMove, ZMoveMember, ZMPop, ZMScore, ZPopMax, ZPopMin, ZRandMember, ZRange, ZRangeByLex, ZRangeByScore,
	ZRangeStore, ZRank, ZRem, ZRemRangeByLex, ZRemRangeByRank, ZRemRangeByScore, ZRevRange, ZRevRangeByLex,
	ZRevRangeByScore, ZRevRank, ZScan, ZScore, ZUnion, ZUnionStore,
}

var kind = zsets.Kind{}

// read returns the sorted set at argument i; a missing one is empty.
func read(c *engine.Call, i int) (zsets.Set, error) {
	en, err := c.ReadTyped(c.Key(i), store.ZSet)
	return zsets.Of(en), err
}
