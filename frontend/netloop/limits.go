package netloop

import "time"

const (
	// waitMax bounds a loop's wait for sockets. Its periodic work is done between waits.
	waitMax = 100 * time.Millisecond

	// eventsMax is how many ready descriptors one wait returns.
	eventsMax = 512

	// sharedBytes is the size of the buffer into which all of a loop's connections read, one after another. When it is
	// full, the requests in it are executed.
	sharedBytes = 512 << 10

	// readMax is how much one connection reads in one loop iteration.
	readMax = 64 << 10

	// readBigMax replaces readMax in the middle of a big argument, and for a connection that has sent one before.
	readBigMax = 256 << 10

	// commandsPerConnMax is how many requests of one connection one round executes; the rest waits for the next round.
	commandsPerConnMax = 1024

	// commandsMax is how many requests a round collects before it executes them. More would save next to nothing, and
	// would keep the first clients of a deep pipeline waiting for their replies.
	commandsMax = 1024

	// commandsSyncedMax replaces commandsMax while each batch of requests ends with an fsync.
	commandsSyncedMax = 8192

	// carryMax is the longest incomplete request that is copied into the shared buffer, ahead of the next read. A longer
	// one stays in its query buffer, and the next read appends to it.
	carryMax = 4 << 10

	// bigArgument is the argument length from which reads stop exactly at the argument's end.
	bigArgument = 32 << 10

	// queryMin is the smallest query buffer allocated for an incomplete request.
	queryMin = 16 << 10

	// queryTrusted is the most memory allocated for an announced argument length before the bytes arrive: a megabyte, plus
	// some for the rest of the request. Beyond that, the buffer is at most twice what has been received.
	queryTrusted = 1<<20 + 4<<10

	// queryLarge is the capacity from which a query buffer that held many small arguments is freed at the next small
	// request. Such requests are rare, whereas a client that sends one big argument usually sends more.
	queryLarge = 256 << 10

	// readAheadMax is how much is read ahead from a connection that waits for the server. It is well below the smallest
	// query buffer limit.
	readAheadMax = 128 << 10

	// streamAheadMax is how much input is read ahead from a multiplexed connection whose requests are on hold, if back
	// pressure is allowed (Conn.PushBack). It is well below what a session can carry to another server.
	streamAheadMax = 16 << 20

	// linkReadMax is how much a multiplexed link from a front port reads in one loop iteration.
	linkReadMax = 256 << 10

	// linkBacklogMax is the amount of unsent output at which the loop stops reading a multiplexed link. The data of the
	// link's streams reaches it only in a migration; otherwise it takes control frames that the peer leaves unread.
	linkBacklogMax = 1 << 20

	// linkWarningEvery is the minimum interval between a loop's warnings about broken links.
	linkWarningEvery = 10 * time.Second

	// mappedMin is the size from which a query buffer is allocated with mmap instead of on the heap.
	mappedMin = 1 << 20

	// loanMin is the argument length from which the loop asks Config.Lend for memory. It is this high because Valkey's
	// tests expect a client to keep its query buffer after an argument of 400 KB.
	loanMin = 512 << 10

	// queryUnauthMax is the query buffer limit of an unauthenticated client.
	queryUnauthMax = 1 << 20

	// flushMax is how much is written to one socket in one loop iteration; see also Loop.sourceShare.
	flushMax = 1 << 20

	// chunksPerWrite is the most chunks in one writev.
	chunksPerWrite = 256
	// chunksOffered is how many of those count against the output limits; see resp.Unsent.Offered.
	chunksOffered = 64

	// coalesceMax is the longest reply that is copied into the spare capacity of the previous chunk, instead of becoming a
	// separate chunk.
	coalesceMax = 4 << 10

	// coalesceBytes is the size of the buffer that coalesced replies share while the socket is full.
	coalesceBytes = 2 * coalesceMax

	// recycledMax is the largest reply buffer that is kept for reuse, and recycledBytes limits a loop's total.
	recycledMax   = 1 << 20
	recycledBytes = 4 << 20

	// argvKept is the largest capacity of Loop.argv that stays allocated while no round needs it.
	argvKept = 64 << 10

	// sweepEvery is the interval between sweeps, which shrink oversized query buffers. One sweep checks at most sweepMax
	// buffers. A connection counts as idle after idleSweeps sweeps without input.
	sweepEvery = 100 * time.Millisecond
	sweepMax   = 1024
	idleSweeps = 20

	// Shrinking a buffer turns the old one into garbage that no memory limit accounts for. So a sweep stops after copying
	// sweepBytesMax, and skips a buffer of which less than 1/sweepGainParts is unused.
	sweepBytesMax  = 1 << 20
	sweepGainParts = 8

	// sealedMax is how much ciphertext a TLS connection reads in one round. sealMax is how much output is encrypted at a
	// time.
	sealedMax = 64 << 10
	sealMax   = 64 << 10

	// handshakesMax limits the concurrent TLS handshakes. handshakeMax is the default of Config.HandshakeMax.
	handshakesMax = 10000
	handshakeMax  = 10 * time.Second

	// acceptMax is the default of Config.AcceptMax.
	acceptMax = 10

	// acceptTLSMax is the default of Config.AcceptTLSMax.
	acceptTLSMax = 1

	// acceptPause is how long accepting pauses when the process has no descriptors left.
	acceptPause = 100 * time.Millisecond

	// backlogDefault is the default of Config.Backlog.
	backlogDefault = 511

	// queryBufferMax is the default of Config.QueryBufferMax.
	queryBufferMax = 1 << 30

	// Loops merge onto one thread (merge.go) when together they were busy for less than 1/mergeBusyShare of a mergeWindow.
	// They separate again when they were busy for 1/partBusyShare of a partWindow. Up to arrivalsMax loops can merge in
	// one turn.
	mergeWindow    = 500 * time.Millisecond
	mergeBusyShare = 4
	partWindow     = 20 * time.Millisecond
	partBusyShare  = 2
	arrivalsMax    = 16
)
