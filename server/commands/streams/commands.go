// Package streams holds the commands on streams. The data structure is in package store/streams.
//
// Each file holds one command or a few related ones: the declaration, the options, then the handler. id.go parses IDs,
// and reply.go writes entries. Start reading at xadd.go and xrange.go; for consumer groups, start at xread.go.
package streams

import "valkey/server/engine"

// Commands lists the commands of this package.
var Commands = []engine.Command{
	XAck, XAckDel, XAdd, XAutoClaim, XCfgSet, XClaim, XDel, XDelEx, XGroup, XIdmpRecord, XInfo, XLen, XNack, XPending,
	XRange, XRead, XReadGroup, XRevRange, XSetID, XTrim,
}
