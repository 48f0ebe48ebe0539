package observe

import "time"

// Limits on what input from the network can make the monitor store, and the periods and timeouts of this package.
const (
	pendingMax      = 100     // unanswered commands on a link, for each primary that shares it
	replicasMax     = 1000    // replicas of one primary
	peersMax        = 1000    // other sentinels of one primary
	fileBytesMax    = 8 << 20 // config file bytes for discovered instances: half the largest readable file
	fileLineBytes   = 400     // bytes of a known-replica or known-sentinel line, without the primary's name
	infoBytesMax    = 1 << 20 // bytes that are kept of an INFO reply
	replicaLineMax  = 1 << 10 // bytes of one replica's line in INFO
	helloBytesMax   = 2 << 10 // bytes of a hello: two hosts, a primary's name and some numbers
	secondsMax      = 1 << 32 // cap on the seconds for which INFO says that a replica's link is down
	excerptBytesMax = 100     // bytes that are kept of a malformed message or an unknown sentinel's reply
	troubleBytesMax = 300     // bytes of an error text that a warning shows
	modulesMax      = 64      // modules of one server that are compared with the primary's
	runIDBytes      = 40
	// contactFresh is how many PING periods an instance counts as in contact after its last valid reply.
	contactFresh = 2
	// helloFresh is how many publish periods a hello stays valid.
	helloFresh = 5
	// reportFresh is how many ask periods another sentinel's opinion of the primary stays valid.
	reportFresh = 5
	// savePeriod is the least time between two saves of the configuration file for what discovery has found.
	savePeriod = time.Second
	// publishRetry is the delay before a hello that could not be published is tried again.
	publishRetry = 100 * time.Millisecond
	// redialUrgent is the time between dials to a server that may be back at any moment.
	redialUrgent = 100 * time.Millisecond
	// restMax is the longest delay between SENTINEL RESET and the next dial: one period of stock Sentinel's timer.
	restMax = 100 * time.Millisecond
	// deposedUrgentFor is how long after a failover the old primary is dialled every redialUrgent.
	deposedUrgentFor = 10 * time.Minute
	// scriptEnd is how long a script gets to end after SCRIPT KILL before its server is reported down.
	scriptEnd = 3 * time.Second / 2
	// refusedFor is how long a server that has refused an order ranks last as a candidate.
	refusedFor = time.Minute
)

// Limits on epochs from outside the group, which any client can forge.
const (
	// EpochMax is the exclusive upper bound on an epoch that is accepted from outside.
	EpochMax = 1 << 62
	// EpochStepMax is how far an epoch from outside may be ahead of this sentinel's and still be followed.
	EpochStepMax = 1 << 32
)

// With a lowered down-after, a primary in strict mode gets strictPings PINGs per down-after, at least strictPingMin
// apart.
const (
	strictPings   = 100
	strictPingMin = 20 * time.Millisecond
)
