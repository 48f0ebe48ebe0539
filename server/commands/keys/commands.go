// Package keys holds the commands that work on keys of any type, on their expiry times, and on whole databases.
//
// Each file holds one command or a few related ones: the declaration, then the handler. Start reading at rename.go,
// which shows how a write reports two keys and their events as a single change.
package keys

import "valkey/server/engine"

// Commands lists the commands of this package.
var Commands = []engine.Command{
	Copy, DBSize, Del, Dump, Exists, Expire, ExpireAt, ExpireTime, FlushAll, FlushDB, Keys, Migrate, Move, Object,
	Persist, PExpire, PExpireAt, PExpireTime, PTTL, RandomKey, Rename, RenameNX, Restore, RestoreAsking, Scan,
	SwapDB, Touch, TTL, Type, Unlink,
}
