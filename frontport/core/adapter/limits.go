package adapter

import "time"

const (
	// inspectedMax is how many bytes of an incomplete request are collected. A longer one passes in pieces, unread.
	inspectedMax = 256 << 10
	// transactionMax limits the copies of queued requests, and so the open transaction that a session carries.
	transactionMax = 8 << 20
	// headBytes is how much of an ordinary reply is kept. That reaches to the first word of a Pub/Sub message.
	headBytes = 48
	// idleBytesMax is the largest buffer that an idle session keeps.
	idleBytesMax = 4 << 10

	// scriptsMax and scriptBytesMax limit the scripts that an event loop remembers.
	scriptsMax     = 1000
	scriptBytesMax = 8 << 20
	// carriersMax is how many idle sessions of an event loop take one script along.
	carriersMax = 8
	// carriedScriptBytesMax limits those that one session takes to the next primary.
	carriedScriptBytesMax = 1 << 20

	// waitMin is the shortest timeout that a blocked command is given. Redis 6.2 rounds a millisecond down to "for ever".
	waitMin = 10 * time.Millisecond
)
