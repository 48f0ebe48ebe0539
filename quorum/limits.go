package quorum

import (
	"time"

	"valkey/quorum/core"
)

// MachineMax is the largest snapshot that a Machine may return. The rest of core.SnapshotMax is left for the member
// list.
const MachineMax = core.SnapshotMax - 1<<20

// SilenceMax is how long, give or take half a second, either end of a stream waits for a byte before it closes the
// stream. A WireLegacy peer sends nothing on a stream that this member dialled, so Options.Dial should make the kernel
// apply the same limit to unacknowledged data.
const SilenceMax = 3 * time.Second

// The limits of the log's disk and of its links.
const (
	// logSlack is how far the log file may grow beyond twice its size at the last rewrite, before it is rewritten again.
	logSlack = 1 << 20
	// logReserve is the minimum disk space kept preallocated past the end of the log file. It lasts for dozens of
	// failovers on a full disk.
	logReserve = 128 << 10
	// logMax is the largest log file that is read: twice the largest snapshot, plus the entries after it.
	logMax = 3 * core.SnapshotMax

	// retryFirst and retryMax bound the pause before a write that failed is tried again.
	retryFirst = 50 * time.Millisecond
	retryMax   = time.Second

	// inboxMax is how many messages and requests may queue for the loop before their senders block.
	inboxMax = 256
	// queueMax and queueBytesMax limit the messages queued for one link. Further ones are dropped, and raft is told.
	queueMax      = 1024
	queueBytesMax = 8 << 20
	// linksMax limits the incoming connections that are served at a time.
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
	// idleTimeout is how long a link without keepalives may be silent. That applies to snapshot links, and to streams
	// dialled by a WireLegacy peer, which carry an announcement every second.
	idleTimeout = 10 * time.Second
	// snapshotTimeout bounds the sending of a snapshot as a whole.
	snapshotTimeout = time.Minute

	// versionKept is how long a peer's version is remembered after its last connection.
	versionKept = 10 * time.Second
	// legacyBytesMax limits the size of the file that lists the members that may still speak the old protocol
	// (WireLegacy).
	legacyBytesMax = 1 << 20

	// ticksAtOnce is how many ticks the node gets per wake-up: one heartbeat interval's worth. Wake-ups are most of what
	// an idle member costs.
	ticksAtOnce = 2

	// relinkEvery is how often the set of links is compared with the peers that are known.
	relinkEvery = 250 * time.Millisecond
	// tellEvery is the minimum interval between log lines for a repeating event.
	tellEvery = 30 * time.Second
)
