package keep

import "time"

// CarriedMax limits the size in bytes of a session's state. It also limits the requests, and the replies, that a
// session carries to another server.
const CarriedMax = 64 << 20

// NamesPerRequestMax is how many subscriptions one request rebuilds. Between two requests the server serves other
// clients, and drops the confirmations, which would otherwise add up to a subscriber's output limit.
const NamesPerRequestMax = 1024

// obstacleBytesMax limits the body of a KindObstacle frame.
const obstacleBytesMax = 1 << 10

// Kept sessions get random client ids from IDMin up to IDEnd, so that each can keep its id on another server. The range
// lies above a server's sequential ids, and within the integers that JavaScript represents exactly.
const (
	IDMin = 1 << 44
	IDEnd = 1 << 53
)

// CursorMark is the highest bit of the cursors that the SCAN family gives to a kept session.
const CursorMark = 1 << 30

// OldPause is how long the old server of a move takes no writes after the sentinels have announced that it is the
// primary again. It keeps no messages for subscribers, so those must arrive first.
const OldPause = 500 * time.Millisecond
