package configs

import _ "embed" // for the texts below

// The folder exactly-once is the source of the settings with which a single fault is only a pause, and each command
// runs once. The packages install it, and a test holds the role, the chart, the compose file and the manual to it.
var (
	// ExactlyOnceServer has the directives of every server.
	//
	//go:embed exactly-once/valkey.conf
	ExactlyOnceServer string

	// ExactlyOnceSentinel has the directives of every sentinel, for a primary called "mymaster".
	//
	//go:embed exactly-once/sentinel.conf
	ExactlyOnceSentinel string
)
