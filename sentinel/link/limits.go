package link

import "time"

const (
	// dialTimeout is how long a connection may take to open, TLS and login included.
	dialTimeout = 5 * time.Second
	// dialogueMax is how long the TLS handshake and the replies may take on the temporary connection of [Links.Rehearse].
	dialogueMax = 3 * time.Second
	// dialAgain is how long insist waits for an answer to a SYN before it starts another attempt.
	dialAgain = 50 * time.Millisecond
	// eventsMax is how many events may queue for the owner before connections stop reading.
	eventsMax = 1024
	// unsentBytesMax is how many bytes may queue for a peer that does not read, before its connection is closed.
	unsentBytesMax = 1 << 20
	// pendingMax is how many sends may await a reply, before the connection is closed.
	pendingMax = 4096
	// replyBytesMax is how much text of a reply is kept, which is enough for INFO. Longer text is truncated.
	replyBytesMax = 1 << 20
	// messageBytesMax is how much text of a Pub/Sub message is kept, which is enough for a hello.
	messageBytesMax = 4 << 10
	// elemsMax is how many elements a reply may have. SENTINEL QUORUM STATUS, one of the longest, has about forty.
	elemsMax = 256
	// reasonBytesMax is how much of a peer's error reply is quoted in an error.
	reasonBytesMax = 200
	// answerMax is the longest reply line that Ask accepts, during a login.
	answerMax = 512
	// loginBytesMax is how much a dialler may send inside TLS before it is admitted, a password included.
	loginBytesMax = 32 << 10
	// scramIterations is the PBKDF2 iteration count, as in RFC 7677. Every login pays that cost at both ends, even during
	// a failover.
	scramIterations = 4096
	// recordMax is how many bytes one record of an encrypted (sealed) connection carries.
	recordMax = 64 << 10
	// readerBytes is the size of a connection's read buffer. It is small because there may be very many connections; long
	// replies bypass it.
	readerBytes = 512
)
