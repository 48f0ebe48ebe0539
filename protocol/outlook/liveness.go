package outlook

import (
	"math"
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

const alivePrefix, busySuffix = "PONG ", " busy"

// BusySpan is how long [Life.Busy] outlasts its cause. A sentinel forgets the answers that it delayed sooner.
const BusySpan = 3 * time.Second

// Life is the answer to [LivenessCommand]. It fits a small packet, which passes a network that loses large ones.
type Life struct {
	// Blocked is how long a write to the AOF has been overdue, or 0.
	Blocked time.Duration
	// Illness is never DiskHangs, which Blocked shows. Only a server in strict mode names one.
	Illness Illness
	// IllFor is how long an illness that stops writes has lasted.
	IllFor time.Duration
	// Busy says that the engine holds up its answers, as during a slow command, or has done so within [BusySpan]. Only a
	// server with sync-serve-alone sets it.
	Busy bool
}

// String is PONG <blocked> [<illness> <duration>] [busy], in milliseconds.
func (l Life) String() string {
	text := alivePrefix + strconv.FormatInt(l.Blocked.Milliseconds(), 10)
	if l.Illness != Well {
		text += " " + string(l.Illness) + " " + strconv.FormatInt(min(l.IllFor.Milliseconds(), math.MaxUint32), 10)
	}
	if l.Busy {
		text += busySuffix
	}
	return text
}

// ParseLife reads what [Life.String] writes. It skips the words and illnesses of later releases.
func ParseLife(text string) (l Life, ok bool) {
	rest, isAlive := strings.CutPrefix(text, alivePrefix)
	l.Blocked, rest, ok = cutMilliseconds(rest)
	if !isAlive || !ok {
		return Life{}, false
	}
	l.Busy = strings.Contains(text+" ", busySuffix+" ")
	word, rest, _ := strings.Cut(rest, " ")
	if illFor, _, isTimed := cutMilliseconds(rest); isTimed && Illness(word).Reason() != "" {
		l.Illness, l.IllFor = Illness(word), illFor
	}
	return l, true
}

func cutMilliseconds(text string) (d time.Duration, rest string, ok bool) {
	number, rest, _ := strings.Cut(text, " ")
	ms, err := strconv.ParseUint(number, 10, 32)
	return time.Duration(ms) * time.Millisecond, rest, err == nil
}
