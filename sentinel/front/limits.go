package front

import "time"

const (
	// chunkBytes is one read. It is also all that is kept for a peer that does not read: the other side is then not read.
	chunkBytes = 64 << 10
	eventsMax  = 256 // of one round of a relay
	handedMax  = 256 // connections on their way to a relay

	askPeriod   = 250 * time.Millisecond // between questions to a sentinel, beside those that its events cause
	answerMax   = 2 * time.Second        // for a sentinel's answer, before its connections are made again
	viewMemory  = 10 * time.Second       // for which a lost sentinel's answer counts beside those of a majority
	dialMax     = time.Second            // for one try to reach the primary
	dialPause   = 20 * time.Millisecond  // after the first that fails; it doubles up to askPeriod
	acceptPause = 50 * time.Millisecond  // after accept has failed, as when descriptors run out
	logEvery    = 10 * time.Second       // between lines about clients that were turned away

	lingerMax     = time.Second // for a client that was turned away to read why
	lingeringMax  = 64          // such clients at a time; further ones are closed at once
	reservedFiles = 256         // descriptors beside the two of each client
)
