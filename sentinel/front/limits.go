package front

import "time"

const (
	// chunkBytes is the size of a relay's read. It also bounds what a relay buffers for a socket that accepts no more,
	// because the relay then stops reading from the other side.
	chunkBytes = 64 << 10
	// eventsMax is the most epoll events that a relay or a loop fetches at once.
	eventsMax = 256
	// handedMax is the capacity of the channel that passes new connections to a relay, or jobs to a loop.
	handedMax = 256

	// askPeriod is the interval between polls of a sentinel. Its Pub/Sub events trigger extra polls.
	askPeriod = 250 * time.Millisecond
	// answerMax is how long a sentinel may take to answer before it is disconnected and dialed again.
	answerMax = 2 * time.Second
	// viewMemory is how long a lost sentinel's last answer still counts while a majority of the sentinels answers.
	viewMemory = 10 * time.Second
	// dialMax is the timeout of one attempt to connect to the primary.
	dialMax = time.Second
	// dialPause is the delay after the first failed attempt to reach the primary. It doubles up to askPeriod, or up to
	// idlePauseMax for an idle session.
	dialPause = 20 * time.Millisecond
	// acceptPause is the delay after a failed accept, as when file descriptors run out.
	acceptPause = 50 * time.Millisecond
	// logEvery is the minimum interval between log lines about clients that were turned away.
	logEvery = 10 * time.Second

	// lingerMax is how long a connection that is being closed stays open, so that the client can read the last reply.
	lingerMax = time.Second
	// lingeringMax limits how many refused clients at a time stay connected (for lingerMax) to read the error. Further
	// ones are closed at once.
	lingeringMax = 64
	// reservedFiles is the number of file descriptors set aside in addition to the two for each client.
	reservedFiles = 256
)

// Limits of kept sessions, which the front port carries over from one primary to the next. See also keep.CarriedMax.
const (
	// readMax is the most bytes read from one socket, or flushed to it, in one turn of a loop.
	readMax = 256 << 10
	// aheadMax is the number of unsent request bytes at which a session stops reading from its client.
	aheadMax = 64 << 10
	// detachedAheadMax replaces aheadMax while a session is between two servers and its loop is within readAheadMax. A
	// client's hang-up travels behind its requests, so it shows only if they are read.
	detachedAheadMax = 16 << 20
	readAheadMax     = 128 << 20
	// strangerMax replaces readMax and keep.CarriedMax for a client that has not logged in.
	strangerMax = 64 << 10
	// refusalBytesMax is the most bytes read of a server's error reply during a handshake.
	refusalBytesMax = 2 << 10

	// heldAnywayMax is how many bytes of replies any session may hold back while it waits for a recovery point (anchor).
	// It may hold more only while the excess of all sessions on its loop is within surplusMax.
	heldAnywayMax = 256 << 10
	surplusMax    = 256 << 20
	// confirmAfter is the longest delay before a session confirms its latest recovery point (anchor) to the server, which
	// can then free what it keeps for a recovery. It applies if, since the last confirmation, the session has run a write
	// or received more than unconfirmedMax bytes.
	confirmAfter   = 100 * time.Millisecond
	unconfirmedMax = 4 << 10
	// failoverAllowance is added to the sentinels' down-after-milliseconds to get the time that a session which can
	// survive a crash waits for a primary, unless --wait-milliseconds is set.
	failoverAllowance = 3 * time.Second

	// looksMax is the most extra polls for ready sockets that one iteration of a loop makes before it writes to the
	// multiplexed server connections.
	looksMax = 4
	// linksMax limits the number of a server's event loops over which sessions are spread, each reached by its own
	// multiplexed connection.
	linksMax = 128
	// resumingMax is how many of an event loop's sessions may be in the handshake to resume on a server at once. Beyond
	// that, sessions whose client is not waiting for a reply are queued.
	resumingMax = 64
	// dialingMax replaces resumingMax if the server does not support multiplexed connections, so that each session has to
	// dial it.
	dialingMax = 8

	// farewellMax is how long a session waits for a former primary to hand it over. The timeout restarts with each
	// progressBytes that the server sends, up to backlogMax in all.
	farewellMax   = time.Second
	progressBytes = 16 << 10
	backlogMax    = time.Minute
	// coveredFarewellMax replaces farewellMax, the wait for a former primary to hand a session over, if the session could
	// also resume without that, from its last recovery point (anchor).
	coveredFarewellMax = 10 * time.Millisecond
	// silentAfter is how long a former primary must have been silent before a session that can recover without it stops
	// waiting to be handed over.
	silentAfter = 150 * time.Millisecond

	// handshakeMax limits a client's TLS handshake.
	handshakeMax = 10 * time.Second
	// idlePauseMax caps the retry delay of an idle session that has no server.
	idlePauseMax = 5 * time.Second
	// probeEvery is the interval after which a primary that did not support kept sessions, or multiplexed connections, is
	// asked again.
	probeEvery = time.Minute
	// renewEvery is the interval between checks of the certificate files for changes.
	renewEvery = time.Second
)
