// Package lists holds the commands on lists.
//
// Each file holds one command or a few related ones: the declarations, then the handlers. Start reading at ends.go,
// which has the shared code for parsing LEFT and RIGHT and for popping from either end. The data structure is in
// package valkey/store/lists.
package lists

import "valkey/server/engine"

// Commands lists the commands of this package.
var Commands = []engine.Command{
	BLMove, BLMPop, BLPop, BRPop, BRPopLPush, LIndex, LInsert, LLen, LMove, LMoveM, LMPop, LPop, LPos, LPush, LPushX,
	LRange, LRem, LSet, LTrim, RPop, RPopLPush, RPush, RPushX,
}
