package server_test

import (
	"strings"
	"testing"

	"valkey/protocol/outlook"
)

// outlookFor runs commands, which must reply OK, and returns the outlook (the facts that predict failover problems)
// that the server then reports to a sentinel.
func outlookFor(t *testing.T, socket string, commands ...string) outlook.Outlook {
	t.Helper()
	commands = append(commands, "CLIENT SETNAME sentinel-0123abcd-cmd")
	in := asked(t, socket, append(commands, "INFO replication")...)
	for _, command := range commands {
		if got := readLine(t, in); got != "+OK" {
			t.Fatalf("%s: %s", command, got)
		}
	}
	_, text, _ := strings.Cut(readBulk(t, in), outlook.Field+":")
	text, _, _ = strings.Cut(text, "\r\n")
	return outlook.Parse(text)
}

func TestOutlookHasTheReplicasThatWritesNeed(t *testing.T) {
	socket := start(t, "--min-replicas-to-write", "2")
	for lag, want := range map[string]int64{"0": 0, "10": 2} {
		if got := outlookFor(t, socket, "CONFIG SET min-replicas-max-lag "+lag); got.MinReplicas != want {
			t.Errorf("with a lag of %s: %v", lag, got)
		}
	}
}
