package observe

import "time"

// What input from the network may make grow.
const (
	pendingMax       = 100     // commands without a reply on a link, for each primary that shares it
	replicasMax      = 1000    // of a primary
	peersMax         = 1000    // of a primary
	fileBytesMax     = 8 << 20 // of the configuration file, for discovered instances: half of what is read of one
	fileLineBytes    = 400     // of a known-replica or known-sentinel line, beside the primary's name
	infoBytesMax     = 1 << 20 // of an INFO that is kept
	replicaLineMax   = 1 << 10 // bytes of a line of INFO about a replica
	helloBytesMax    = 2 << 10 // two hosts, a primary's name and some numbers
	secondsMax       = 1 << 32 // that INFO may report
	excerptBytesMax  = 100     // kept of a malformed message or an unknown sentinel's reply
	troubleBytesMax  = 300     // of an error's text that is shown
	modulesMax       = 64      // This many modules of a server are compared.
	runIDBytes       = 40
	contactFresh     = 2                      // PING periods since the last answer of an instance that is in contact
	helloFresh       = 5                      // publish periods for which a hello counts
	reportFresh      = 5                      // ask periods for which another sentinel's opinion counts
	savePeriod       = time.Second            // between saves of what hellos have shown
	publishRetry     = 100 * time.Millisecond // after a hello could not be published
	redialUrgent     = 100 * time.Millisecond // between tries to reach a server that may be back any moment
	restMax          = 100 * time.Millisecond // between SENTINEL RESET and the next dial: a period of stock's timer
	deposedUrgentFor = 10 * time.Minute       // after which a deposed server is dialled as rarely as others
	scriptEnd        = 3 * time.Second / 2    // for a script to end after SCRIPT KILL
	refusedFor       = time.Minute            // after which a server that refused an order is tried like others
)

// Limits on epochs, which any client can send.
const (
	EpochMax     = 1 << 62 // above every epoch that is taken from outside
	EpochStepMax = 1 << 32 // by which another configuration may be ahead and still be followed
)

// A strict primary gets strictPings PINGs within down-after, but at most one in strictPingMin.
const (
	strictPings   = 100
	strictPingMin = 20 * time.Millisecond
)
