package tasks

import (
	"io"
	"strings"
	"sync/atomic"
	"testing"

	"valkey/cli/client"
	"valkey/cli/dumps"
	"valkey/cli/sentinels"
)

func TestBackupWaitsForASentinelsFirstAnswerOnly(t *testing.T) {
	t.Parallel()
	var connections, questions atomic.Int64
	s := fakeNode(t, "sentinel", func(command string) string {
		if command == "SENTINEL MASTER other" {
			questions.Add(1)
		}
		switch {
		case command != "PING":
			return "-ERR No such master with that name\r\n"
		case connections.Add(1) <= 2:
			return "?\r\n" // This breaks the connection.
		}
		return "+PONG\r\n"
	})
	group, err := sentinels.New(s.Target.Address(), "other", "", client.Local())
	must(t, err)
	r := newRunner(Shell{Group: group, Out: io.Discard, Errs: io.Discard}, settings{timeout: timeoutDefault})
	defer r.close()
	_, err = planBackup(t.Context(), r, []string{dumps.StandardStream})
	if err == nil || !strings.Contains(err.Error(), `no primary is called "other"`) || questions.Load() != 1 {
		t.Errorf("after %d questions: %v", questions.Load(), err)
	}
}
