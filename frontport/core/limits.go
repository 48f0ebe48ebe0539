package core

import (
	"time"

	"valkey/protocol/mux"
)

// Limits of kept sessions, which the front port carries over from one primary to the next. See also keep.CarriedMax.
const (
	// ReadMax is the most bytes read from one socket, or flushed to it, in one turn of a loop.
	ReadMax = 256 << 10
	// LinkReadMax replaces it for reading a shared link, and is about a server's largest batch. A reply that a read cuts
	// in two is copied, and reaches its client in several writes.
	LinkReadMax = 2 * ReadMax
	// aheadMax is the number of unsent request bytes at which a session stops reading from its client.
	aheadMax = 64 << 10
	// DetachedAheadMax replaces aheadMax while a session is between two servers and its loop is within readAheadMax. A
	// client's hang-up travels behind its requests, so it shows only if they are read.
	DetachedAheadMax = 16 << 20
	readAheadMax     = 128 << 20
	// strangerMax replaces ReadMax and keep.CarriedMax for a client that has not logged in.
	strangerMax = 64 << 10
	// RefusalBytesMax is the most bytes read of a server's error reply during a handshake.
	RefusalBytesMax = 2 << 10

	// heldAnywayMax is how many bytes of replies any session may hold back while it waits for a recovery point. It may
	// hold more only while the excess of all sessions on its loop is within surplusMax.
	heldAnywayMax = 256 << 10
	surplusMax    = 256 << 20
	// A session that holds longReplyMin bytes gets a window of longReplyWindow. The server can then finish that reply
	// before it begins another, so that few are held at a time and they stay in the CPU's cache.
	longReplyMin    = 128 << 10
	longReplyWindow = 2 << 20
	// idleCreditMin is how many bytes a server may always send to an idle session whose client keeps up.
	idleCreditMin = mux.InitialWindow / 2
	// confirmAfter is the longest delay before a session confirms its latest recovery point to the server, which can then
	// free what it keeps for a recovery. It applies if, since the last confirmation, the session has run a write or
	// received more than unconfirmedMax bytes.
	confirmAfter   = 100 * time.Millisecond
	unconfirmedMax = 4 << 10

	// resumingMax is how many of an event loop's sessions may be in the handshake to resume on a server at once. Beyond
	// that, sessions whose client is not waiting for a reply are queued.
	resumingMax = 64
	// dialingMax replaces resumingMax if the server does not support multiplexed connections, so that each session has to
	// dial it.
	dialingMax = 8

	// handOverWaitMax is how long a session waits for a former primary to hand it over. The timeout restarts with each
	// progressBytes that the server sends, up to backlogMax in all.
	handOverWaitMax = time.Second
	progressBytes   = 16 << 10
	backlogMax      = time.Minute
	// protectedHandOverWaitMax replaces handOverWaitMax if the session could also resume without a hand-over, from its
	// last recovery point.
	protectedHandOverWaitMax = 10 * time.Millisecond
	// silentAfter is how long a former primary must have been silent before a session that can recover without it stops
	// waiting to be handed over.
	silentAfter = 150 * time.Millisecond

	// socketBytesMin is less than Linux lets any socket hold. quietEndMin is more than a proxy on the way takes to pass
	// the end of a connection on.
	socketBytesMin = 2 << 10
	quietEndMin    = 20 * time.Millisecond
	// pauseMargin is how much of keep.OldPause may have passed before a front port learns of the new primary.
	pauseMargin = 100 * time.Millisecond

	// DialPause is the delay after the first failed attempt to reach the primary. It doubles up to Timeouts.Retry, or
	// idlePauseMax for an idle session. It is also the least time from a failed dial to the next link.
	DialPause = 20 * time.Millisecond
	// idlePauseMax caps the retry delay of an idle session that has no server.
	idlePauseMax = 5 * time.Second
	// LingerMax is how long a connection that is being closed stays open, so that the client can read the last reply.
	LingerMax = time.Second
	// sweepEvery is the interval between checks of the sessions' deadlines.
	sweepEvery = 20 * time.Millisecond
)

// Limits of Timeouts, and of the watch over links.
const (
	retryMax = 250 * time.Millisecond
	// outageMin is the silence from which the path to a server has an outage. By then TCP has repeated a packet twice.
	outageMin = time.Second
	// giveUpMin is Timeouts.GiveUp, unless the operator has chosen a longer linger time.
	giveUpMin = 150 * time.Millisecond
	// failoverAllowance is how long the sentinels may take to replace a primary that they have found down.
	failoverAllowance = 3 * time.Second

	// outageMax is about how long Linux repeats a packet before it gives a connection up.
	outageMax = 15 * time.Minute
	// repeatPauseMax is its longest pause between two repetitions.
	repeatPauseMax = 2 * time.Minute

	// spareWaitMax limits the wait for a spare's answer. The server would close the spare after mux.EmptyMax.
	spareWaitMax = mux.EmptyMax * 3 / 4
	// stallMemory is how long the pongs from a stall of the front port may take to arrive over a congested link.
	stallMemory = 5 * time.Second
	// sparePauseMax is the longest time from a spare that has failed to the next.
	sparePauseMax = time.Second
	// trimAfter is the time without data after which a link frees its buffers.
	trimAfter = 10 * time.Second
)

// Limits of the number of links and dials.
const (
	// DefaultMaxLinks is the default of Pool.MaxLinks.
	DefaultMaxLinks = 16
	// formerLinksMax is how often in a row a stream may begin to migrate. Each attempt keeps a link open.
	formerLinksMax = 8
	// settleAfter is how long a link must work before it counts as sound.
	settleAfter = 2 * time.Second
	// candidateEvery is how often full-sized packets are tried while a link has small ones.
	candidateEvery = 3 * time.Second
	// If a former candidate dies within refutedWithin, and its server's padding proves nothing, none is tried for
	// refutedFor.
	refutedWithin = time.Minute
	refutedFor    = 10 * time.Minute
)
