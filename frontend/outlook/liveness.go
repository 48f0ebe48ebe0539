package outlook

import (
	"strconv"
	"strings"
	"time"
)

// A sentinel with a recovery time keeps a liveness connection to each server, on which it repeats [LivenessCommand].
// The first one passes through the engine and its ACLs. The server answers all later ones apart from its engine, and so
// also during a long command.

// LivenessOrder is the last argument of [LivenessCommand].
const LivenessOrder = "alive"

// LivenessCommand asks a server whether it lives. It needs no right beyond those of a failover.
func LivenessCommand() []string { return []string{"SLAVEOF", "SYNC", LivenessOrder} }

const alivePrefix = "PONG "

// FormatAlive is the answer to [LivenessCommand]. blocked is how long a write to the AOF has been overdue, or 0.
func FormatAlive(blocked time.Duration) string {
	return alivePrefix + strconv.FormatInt(blocked.Milliseconds(), 10)
}

// ParseAlive reads what [FormatAlive] writes. Later releases may add words.
func ParseAlive(text string) (blocked time.Duration, ok bool) {
	rest, isAlive := strings.CutPrefix(text, alivePrefix)
	number, _, _ := strings.Cut(rest, " ")
	ms, err := strconv.ParseUint(number, 10, 32)
	if !isAlive || err != nil {
		return 0, false
	}
	return time.Duration(ms) * time.Millisecond, true
}
