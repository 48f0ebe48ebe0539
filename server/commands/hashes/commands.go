// Package hashes holds the commands on hashes.
//
// Each file holds one command or a few related ones: the declaration, then the handler. fields.go has the client's view
// of a hash, which hides expired fields even if they are still stored. Start reading at set.go.
package hashes

import "valkey/server/engine"

// Commands lists the commands of this package.
var Commands = []engine.Command{
	HDel, HExists, HExpire, HExpireAt, HExpireTime, HGet, HGetAll, HGetDel, HGetEx, HIncrBy, HIncrByFloat, HKeys, HLen,
	HMGet, HMSet, HPersist, HPExpire, HPExpireAt, HPExpireTime, HPTTL, HRandField, HScan, HSet, HSetEx, HSetNX, HStrLen,
	HTTL, HVals,
}
