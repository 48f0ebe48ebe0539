package frontport

import "time"

const (
	// chunkBytes is the size of a relay's read. It also bounds what a relay buffers for a socket that accepts no more,
	// because the relay then stops reading from the other side.
	chunkBytes = 64 << 10
	// eventsMax is the most epoll events that a relay or a loop fetches at once.
	eventsMax = 256
	// handedMax is the capacity of the channel that passes new connections to a relay, or jobs to a loop.
	handedMax = 256

	// askPeriod is the interval between polls of a sentinel that takes no check-ins. Its events trigger extra polls.
	askPeriod = 250 * time.Millisecond
	// answerMax is how long a sentinel may take to answer before it is disconnected and dialed again. It includes
	// checkin.HoldMin.
	answerMax = 2 * time.Second
	// The pause between two lookups of a server's name doubles from learnPauseMin to learnPauseMax.
	learnPauseMin = time.Second
	learnPauseMax = 2 * time.Minute
	// dialMax is the timeout of one attempt to connect to the primary.
	dialMax = time.Second
	// The kernel probes an idle connection to a server, so that its silence shows. It gives up after the most probes
	// that Linux allows, which is about when a server with the default tcp-keepalive does.
	keepAliveEvery  = 5 * time.Second
	keepAliveProbes = 127
	// acceptPause is the delay after a failed accept, as when file descriptors run out.
	acceptPause = 50 * time.Millisecond
	// logEvery is the minimum interval between log lines about clients that were turned away.
	logEvery = 10 * time.Second

	// lingeringMax limits how many refused clients at a time stay connected (for core.LingerMax) to read the error.
	// Further ones are closed at once.
	lingeringMax = 64
	// reservedFiles is the number of file descriptors held back in addition to the two for each client.
	reservedFiles = 256
)

// Limits of learning the fleet, and of reporting on it.
const (
	// rewriteAfter is the pause after a failed write of the learned sentinels.
	rewriteAfter = 10 * time.Second
	// refreshMax is how long /ready waits for a probe. Load balancers allow about a second.
	refreshMax = 300 * time.Millisecond
)

// Limits of a cluster's ports.
const (
	// reviewPortsEvery is the interval between looks at which shards are served.
	reviewPortsEvery = 500 * time.Millisecond
	// reopenEvery is the least pause between two attempts to open a port. It is met by every second look.
	reopenEvery = 900 * time.Millisecond
	// trimAfter is the delay before a new process closes surplus ports, since its first list of shards may be stale.
	trimAfter = 3 * time.Second
	// hangUpPause is how long a port without a shard keeps a new client, until that port is closed. Some libraries
	// connect again at once after a connection that was accepted.
	hangUpPause = 250 * time.Millisecond
	// filesPerPort is how many descriptors a shard's port is given for each thread, besides its clients': for listeners,
	// pollers, links and the connections to the sentinels.
	filesPerPort = 24
	// busyPortsMax is for how many ports the Go runtime gets processors beyond the machine's. Each costs memory.
	busyPortsMax = 8

	// A loop is parked while it has fewer than quietTurnsMax turns in a second. The pings of a few links take fewer.
	quietTurnsMax = 64
	// parkedBeat is the grid on which the long timeouts of parked loops end.
	parkedBeat = 25 * time.Millisecond
)

// Limits of the event loops for kept sessions.
const (
	// looksMax is the most extra polls for ready sockets that one iteration of a loop makes before it writes to the
	// multiplexed server connections.
	looksMax = 4
	// acceptMax is how many clients a loop accepts from one listener in a turn.
	acceptMax = 64
	// linksMax limits the number of a server's event loops over which sessions are spread, each reached by its own
	// multiplexed connection.
	linksMax = 128

	// handshakeMax limits a client's TLS handshake.
	handshakeMax = 10 * time.Second
	// askSupportEvery is how often a primary without kept sessions, or without links, is asked for them.
	askSupportEvery = time.Minute
	// renewEvery is the interval between checks of the certificate files for changes.
	renewEvery = time.Second
)
