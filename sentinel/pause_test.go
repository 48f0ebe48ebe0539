package sentinel_test

import (
	"strings"
	"testing"
)

func TestPauseBindsTheGroup(t *testing.T) {
	t.Parallel()
	all, _ := group(t, 2)
	a, b := all[0], all[1]
	a.await("SENTINEL CKQUORUM m", "OK 2 usable")
	a.await("SENTINEL PAUSE m 600 new <kernel>", "OK")
	b.await("SENTINEL CKQUORUM m", "NOQUORUM 2 usable Sentinels. The quorum can be reached, but no automatic failover")
	b.await("SENTINEL CKQUORUM m", "Z: new <kernel>; SENTINEL RESUME m ends the pause")
	b.await("SENTINEL PRIMARY m", "paused-by operator pause-reason new <kernel> pause-left-milliseconds")
	for range 2 {
		if got := b.client().all("SENTINEL RESUME m", "SENTINEL CKQUORUM m"); strings.Count(got, "OK") != 2 {
			t.Error(got)
		}
	}
	a.await("SENTINEL HISTORY m", a.where()+" pauses automatic failover for 600 s: new <kernel>")
	a.await("SENTINEL HISTORY m", b.where()+" resumes automatic failover: requested by an operator")
}

func TestControlRefusesBadInput(t *testing.T) {
	t.Parallel()
	c := start(t, "sentinel monitor m 127.0.0.1 1 2").client()
	for command, want := range map[string]string{
		"PAUSE x":                               "No such master",
		"RESUME x":                              "No such master",
		"PAUSE m 10m":                           "whole number of seconds",
		"PAUSE m 0":                             "whole number of seconds",
		"PAUSE m -1 why":                        "whole number of seconds",
		"PAUSE m 31536001":                      "whole number of seconds",
		"PAUSE m " + strings.Repeat("r", 257):   "at most 256 bytes",
		"PAUSE m a\x1bb":                        "control characters",
		"PAUSE m " + strings.Repeat("r", 256):   "NOQUORUM",
		"RESUME m":                              "NOQUORUM",
		"FAILOVER m TO 127.0.0.1":               "TO takes <host> <port> or <host>:<port>",
		"FAILOVER m TO 127.0.0.1:1":             "127.0.0.1:1 cannot be promoted: it is the primary",
		"FAILOVER m TO [::1]:2":                 "[::1]:2 cannot be promoted",
		"FAILOVER m TO ::1 2":                   "[::1]:2 cannot be promoted",
		"FAILOVER m TO 127.0.0.1 2 COORDINATED": "NOGOODPRIMARY",
		"FAILOVER m TO 127.0.0.1:2 FORCE":       "FORCE cannot be combined with TO",
		"FAILOVER m COORDINATED FORCE":          "wrong number of arguments",
		"FAILOVER m TO 127.0.0.1 65536":         "Invalid port",
		"FAILOVER m TO a,b 1":                   "Invalid IP address",
		"FAILOVER m FORCE TO 127.0.0.1 2":       "FORCE cannot be combined with TO",
		"FAILOVER m SOON TO 127.0.0.1 2":        "Unknown failover option",
		"FAILOVER m TO 127.0.0.1 1":             "127.0.0.1:1 cannot be promoted: it is the primary",
		"FAILOVER m to 127.0.0.1 2":             "NOGOODSLAVE No suitable replica to promote: 127.0.0.1:2 cannot be promoted",
		"SET m failover-budget 3":               "Unknown option or number of arguments",
		"SET m failover-budget 33 60":           "Invalid argument '33 60'",
		"SET m failover-budget 3 0":             "Invalid argument '3 0'",
		"SET m crash-after-milliseconds -1":     "Invalid argument '-1'",
	} {
		if got := say(c, "SENTINEL "+command); !strings.Contains(got, want) {
			t.Errorf("%.40s: %s", command, got)
		}
	}
}
