// Package hashes holds the commands on hashes.
//
// Each file is a command or a tight group: its declaration, then its handler. fields.go is what a client sees of a
// hash: fields whose time has passed are not there for it, though they may still be stored. Start reading at set.go.
package hashes

import "valkey/server/engine"

// Commands is the family.
var Commands = []engine.Command{
	HDel, HExists, HExpire, HExpireAt, HExpireTime, HGet, HGetAll, HGetDel, HGetEx, HIncrBy, HIncrByFloat, HKeys, HLen,
	HMGet, HMSet, HPersist, HPExpire, HPExpireAt, HPExpireTime, HPTTL, HRandField, HScan, HSet, HSetEx, HSetNX, HStrLen,
	HTTL, HVals,
}
