package monitor

import "time"

// PauseMax is the longest timed pause of automatic failovers, and the longest window of a failover budget.
const PauseMax = 365 * 24 * time.Hour

// Limits on what operators and name servers can make the monitor store. Package observe has the limits on what
// instances say.
const (
	nameBytesMax    = 1000    // bytes of a primary's name
	optionBytesMax  = 4096    // bytes of a value that an operator sets
	renamesMax      = 256     // rename-command entries of one primary
	millisecondsMax = 1 << 39 // largest setting in ms; ten times as much still fits a time.Duration
	hostsMax        = 10000   // host names whose IP addresses are remembered
)
