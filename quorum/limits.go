package quorum

import (
	"time"

	"valkey/quorum/core"
)

// MachineMax is the largest snapshot of a machine: what the members take beside it in the group's fits into the rest.
const MachineMax = core.SnapshotMax - 1<<20

// SilenceMax is how long, give or take half a second, either end of a stream waits for a byte before it closes the
// stream. A peer of WireLegacy does not answer on the stream that it is dialled on, so Options.Dial should have the
// kernel apply the same limit to unacknowledged data.
const SilenceMax = 3 * time.Second

// The limits of the log's disk and of its links.
const (
	// logSlack is how much the log's file may hold beyond twice what it held when it was written anew.
	logSlack = 1 << 20
	// logReserve is the room that the file has ahead of its end, at least: dozens of failovers on a disk that is full.
	logReserve = 128 << 10
	// logMax is the largest file that is read: the largest snapshot, twice, and what comes behind it.
	logMax = 3 * core.SnapshotMax

	// retryFirst and retryMax bound the pause before a write that failed is tried again.
	retryFirst = 50 * time.Millisecond
	retryMax   = time.Second

	// inboxMax is how many messages and requests wait for the loop; then those who bring them do.
	inboxMax = 256
	// queueMax and queueBytesMax are what waits for one link; what is beyond is dropped, and raft told so.
	queueMax      = 1024
	queueBytesMax = 8 << 20
	// linksMax is how many connections of peers are served at a time.
	linksMax = 256

	// dialTimeout bounds dialling and the greeting.
	dialTimeout = 2 * time.Second
	// redialFirst and redialMax bound the pause before a peer is dialled again.
	redialFirst = 100 * time.Millisecond
	redialMax   = 2 * time.Second
	// redialMember is the longest pause before a member of the group is dialled again.
	redialMember = 250 * time.Millisecond
	// writeTimeout is how long a peer may take to read writeStep bytes before its link is given up.
	writeTimeout = 2 * time.Second
	writeStep    = 64 << 10
	// keepaliveAfter is how long either end of a stream may send nothing before it sends a keepalive.
	keepaliveAfter = time.Second
	// idleTimeout is how long a link without keepalives may be silent: the stream that a peer of WireLegacy has dialled,
	// which carries an announcement every second, and a snapshot's.
	idleTimeout = 10 * time.Second
	// snapshotTimeout bounds the sending of a snapshot as a whole.
	snapshotTimeout = time.Minute

	// versionKept is how long a peer's version is remembered after its last connection.
	versionKept = 10 * time.Second
	// legacyBytesMax is the largest list of members of an older version that is read.
	legacyBytesMax = 1 << 20

	// ticksAtOnce is how many ticks the node gets at a time: as many as a heartbeat takes. To wake up is most of what an
	// idle member costs.
	ticksAtOnce = 2

	// relinkEvery is how often the set of links is compared with the peers that are known.
	relinkEvery = 250 * time.Millisecond
	// tellEvery is how often an event that repeats is logged.
	tellEvery = 30 * time.Second
)
