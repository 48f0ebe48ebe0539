package sentinel

import (
	"bytes"
	"time"

	"valkey/frontend/command"
	"valkey/internal/integer"
	"valkey/sentinel/ledger"
	"valkey/sentinel/monitor"
)

var (
	pauseSub = sub("pause", -3, "9.1.0", "Holds automatic failovers of a primary back.", pause, primaryName,
		command.Int("seconds").Opt(), command.Str("reason").Many().Opt())
	resumeSub = sub("resume", 3, "9.1.0", "Allows automatic failovers of a primary again.", resume, primaryName)
)

// pause answers PAUSE once the group has agreed to it.
func pause(c *call) error {
	name := string(c.Argv[2])
	words := c.Argv[3:]
	seconds := int64(0)
	if _, known := c.s.monitor.Address(name); !known {
		return errNoSuchPrimary
	}
	if err := clean(c, 3, "SENTINEL PAUSE"); err != nil {
		return err
	}
	// A malformed duration such as "10m" or "-1" must not be taken for the reason of an indefinite pause.
	if len(words) > 0 && len(words[0]) > 0 && bytes.ContainsAny(words[0][:1], "0123456789+-.") {
		n, ok := integer.Parse(words[0])
		if !ok || n < 1 || n > int64(monitor.PauseMax/time.Second) {
			return errPauseSeconds
		}
		seconds, words = n, words[1:]
	}
	reason := string(bytes.Join(words, []byte(" ")))
	if len(reason) > ledger.ReasonBytesMax {
		return errPauseReason
	}
	return c.request(func(req uint64) monitor.Event {
		return monitor.PauseFailover{Req: req, Name: name, For: time.Duration(seconds) * time.Second, Reason: reason}
	})
}

// resume answers RESUME once the group has agreed to it.
func resume(c *call) error {
	return c.request(func(req uint64) monitor.Event { return monitor.ResumeFailover{Req: req, Name: string(c.Argv[2])} })
}
