// Package strings holds the commands on string values.
//
// Each file holds one command or a few related ones: the declaration, then the handler. Options that several commands
// share are in options.go, and those that other families share too are in package args. Start reading at set.go, since
// most other commands do a part of what SET does.
package strings

import "valkey/server/engine"

// Commands lists the commands of this package.
var Commands = []engine.Command{
	Append, Decr, DecrBy, DelEx, DelIfEq, Digest, Get, GetDel, GetEx, GetRange, GetSet, Incr, IncrBy, IncrByFloat,
	IncrEx, LCS, MGet, MSet, MSetEx, MSetNX, PSetEx, Set, SetEx, SetNX, SetRange, StrLen, Substr,
}
