package monitor

import "time"

// PauseMax is the longest pause with a time limit, and the longest window of a budget.
const PauseMax = 365 * 24 * time.Hour

// What operators and name servers may make grow. Package observe has the limits on what instances say.
const (
	nameBytesMax    = 1000    // of a primary's name
	optionBytesMax  = 4096    // of a value that an operator sets
	renamesMax      = 256     // commands of a primary with another name
	millisecondsMax = 1 << 39 // of a setting: ten times as much is still a Duration
	hostsMax        = 10000   // names whose addresses are remembered
)
