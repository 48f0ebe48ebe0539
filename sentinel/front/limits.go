package front

import "time"

const (
	// chunkBytes is one read. It is also all that is kept for a peer that does not read: the other side is then not read.
	chunkBytes = 64 << 10
	eventsMax  = 256 // A relay or a loop takes so many events in one round.
	handedMax  = 256 // So many connections may be on their way to one.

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
	readMax         = 256 << 10 // A socket is read, or its backlog written, up to so many bytes in a turn.
	aheadMax        = 64 << 10  // A client is not read while so many of its bytes have yet to be sent.
	strangerMax     = 64 << 10  // This is readMax and keep.CarriedMax for a client that has not logged in.
	refusalBytesMax = 2 << 10   // So much of a server's refusal is read.

	// A session holds heldAnywayMax bytes of replies back for an anchor, and more only while those of its loop have no
	// more than surplusMax beyond that.
	heldAnywayMax = 256 << 10
	surplusMax    = 256 << 20
	// An anchor is confirmed after confirmAfter if the session has written, or has got more than unconfirmedMax bytes.
	confirmAfter   = 100 * time.Millisecond
	unconfirmedMax = 4 << 10
	// Without --wait-milliseconds, a covered session waits so much longer than the sentinels' down-after-milliseconds.
	failoverAllowance = 3 * time.Second

	looksMax    = 4   // A turn asks so many more times what is ready, before it writes to the links.
	linksMax    = 128 // Sessions are spread over so many of a server's loops at most.
	resumingMax = 64  // A session that is not busy waits while so many of its loop resume over links.
	dialingMax  = 8   // This takes its place if each needs a connection of its own.

	// A former primary has farewellMax to hand a session over. That time starts again with each progressBytes that it
	// sends, up to backlogMax in all.
	farewellMax   = time.Second
	progressBytes = 16 << 10
	backlogMax    = time.Minute
	// This replaces farewellMax for a session that can do without a hand-over.
	coveredFarewellMax = 10 * time.Millisecond
	// Such a session does not wait at all for a server that has sent nothing for so long.
	silentAfter = 150 * time.Millisecond

	handshakeMax = 10 * time.Second      // A client's TLS handshake may take so long.
	abandonAfter = time.Second / 2       // A client that has hung up after so long without a server has given up.
	silenceMax   = 50 * time.Millisecond // So has one that hangs up so long after its last bytes, if a pause holds those.
	idlePauseMax = 5 * time.Second       // An idle session without a server tries again after this time at the latest.
	probeEvery   = time.Minute           // A primary that knows no sessions, or no links, is asked again after this time.
	renewEvery   = time.Second           // The certificate files are looked at so often.
)
