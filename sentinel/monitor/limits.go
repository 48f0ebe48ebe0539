package monitor

import "time"

// How much may be under way, and how long things may take, where stock Sentinel has no setting for it.
const (
	pendingMax       = 100     // commands without a reply on a link, for each primary that shares it
	infoBytesMax     = 1 << 20 // of an INFO that is kept
	replicasMax      = 1000    // of a primary
	sentinelsMax     = 1000    // of a primary
	nameBytesMax     = 1000    // of a primary's name, a sentinel's id
	hostsMax         = 10000   // names whose addresses are remembered
	knownBytesMax    = 8 << 20 // of the file, for what was found out: half of what is read of one
	knownLineBytes   = 400     // of a known-replica or known-sentinel line, beside the primary's name
	optionBytesMax   = 4096    // of a value that an operator sets
	renamesMax       = 256     // commands of a primary with another name
	helloBytesMax    = 2 << 10 // of a hello: two hosts, a primary's name and some numbers
	replicaLineMax   = 1 << 10 // bytes of a line of INFO about a replica
	replicaFieldsMax = 32      // of such a line
	secondsMax       = 1 << 32 // that INFO may tell of
	millisecondsMax  = 1 << 39 // of a setting: ten times as much is still a Duration
	consideredMax    = 256     // replicas that an entry tells of as the evidence of a choice
	runIDBytes       = 40      // of a server's id
	helloFields      = 8       // of a hello message
	probedMax        = 100     // bytes kept of what a sentinel says that is none of ours
	namedMax         = 5       // sentinels, or replicas, that a message names
	troubleBytesMax  = 200     // of an error's text that is shown
	sayingsMax       = 256     // troubles of a primary that are told at a time
	remarksMax       = 32      // of a primary that are kept for its history
	contactFresh     = 2       // PING periods since the last answer of an instance that is in contact
	helloFresh       = 5       // publish periods in which a sentinel that watches shows itself
	wakeMin          = time.Millisecond
	savePeriod       = time.Second            // between saves of what hellos have told
	outlookWait      = 500 * time.Millisecond // for what other sentinels say of a primary that was found down
	rivalIdle        = 3 * time.Second / 2    // for a rival to find the primary down too: a PING period, and a bit
	rivalElection    = 3 * time.Second        // for one that does to begin a failover
	rivalPromotion   = 3 * time.Second / 2    // for one that has begun to promote a replica
	rivalAsk         = 100 * time.Millisecond // between questions to rivals meanwhile
	scriptEnd        = 3 * time.Second / 2    // for a script to end
	proposeRetry     = 100 * time.Millisecond // after the group did not take a proposal
	refusedNote      = 5                      // refusals in a row that are worth a line
	publishRetry     = 100 * time.Millisecond // after a hello could not be published
	choosePeriod     = 20 * time.Millisecond  // between INFOs to replicas while a candidate is chosen
	chooseWait       = 200 * time.Millisecond // for replicas that have not answered, before the others will do
	connectWait      = 2 * time.Second        // for a primary that is to hand over, or for any replica to answer
	promotePeriod    = 10 * time.Millisecond  // between INFOs to the candidate
	handOverPeriod   = 30 * time.Millisecond  // the same while a hand-over goes on: scripts may see that it does
	handOverAgain    = 100 * time.Millisecond // between hand-overs that the primary refuses for lack of the candidate
	promoteAgain     = time.Second            // between commands to a candidate that does not obey
	refusedFor       = time.Minute            // in which one that refused an order is promoted only where no other can be
	followPeriod     = 100 * time.Millisecond // between INFOs to replicas that are told to follow
	cutDeadline      = 200 * time.Millisecond // for the sentinels to know the new address before clients are cut
	handOverDeadline = 5 * time.Second        // for a hand-over that may be given up
	confirmFresh     = 500 * time.Millisecond // in which a confirmation counts: the shortest election timeout of the group
	standbyDelay     = 500 * time.Millisecond // for each sentinel before this one that could act and does not
	driverSilence    = 2 * time.Second        // until a driver that does not answer is replaced
	driverBroken     = 250 * time.Millisecond // the same for one whose connection broke
	retryDelay       = time.Second            // between failovers of a primary that end without a promotion
	retryDelayMax    = 10 * time.Second
	epochStepMax     = 1 << 32         // by which another configuration may be ahead and still be followed
	epochMax         = 1 << 62         // above what a vote may be asked for
	epochRoom        = 15              // epochs that stock sentinels may use up between two looks at them
	lookEvery        = time.Second     // between looks for what an operator should know
	sayAfter         = 5 * time.Second // that something must have lasted before it is told
	noteEvery        = time.Minute     // for a note that would repeat
	remindEvery      = time.Hour       // for one about what may be meant to be so
	unsharedMax      = 5               // primaries that are named as not watched by all
)
