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

// Limits of kept sessions. keep.CarriedMax is another.
const (
	strangerMax      = 64 << 10  // So many untaken bytes are kept for a client that has not logged in.
	untakenPooledMax = 256 << 10 // A larger buffer of untaken bytes is not reused.
	refusalBytesMax  = 2 << 10   // So much of a server's refusal is read.

	handshakeMax = 10 * time.Second // A client's TLS handshake may take so long.
	farewellMax  = time.Second      // A former primary has so long to hand a session over.
	abandonAfter = time.Second / 2  // A client that has hung up after so long without a server has given up.
	idlePauseMax = 5 * time.Second  // An idle session without a server tries again after this time at the latest.
	probeEvery   = time.Minute      // A primary that keeps no sessions is asked again after this time.
	renewEvery   = time.Second      // The certificate files are looked at so often.
)
