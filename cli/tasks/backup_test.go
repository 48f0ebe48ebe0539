package tasks

import (
	"fmt"
	"io"
	"strings"
	"sync/atomic"
	"testing"

	"valkey/cli/client"
	"valkey/cli/dumps"
	"valkey/cli/remote"
	"valkey/cli/sentinels"
)

// The sentinel that is asked may be cut off from a primary that works, together with the replica.
func TestPrimaryThatIsSeenAsDownIsASourceIfItHasMost(t *testing.T) {
	t.Parallel()
	server := func(info string) *remote.Node {
		info = strings.ReplaceAll(info, " ", "\r\n") + "\r\n"
		return fakeNode(t, "server", func(string) string { return fmt.Sprintf("$%d\r\n%s\r\n", len(info), info) })
	}
	primary := server("role:master master_replid:b master_repl_offset:90 master_replid2:a second_repl_offset:51")
	for replica, isSource := range map[string]bool{
		"role:slave master_replid:b master_repl_offset:90":  true,
		"role:master master_replid:a master_repl_offset:50": true,
		"role:slave master_replid:b master_repl_offset:91":  false,
		"role:master master_replid:a master_repl_offset:51": false,
		"role:slave master_replid:c master_repl_offset:1":   false,
	} {
		f := &fleet{primary: primary, replicas: []*remote.Node{server(replica)}}
		f.asked, f.record = primary, sentinels.Row{"flags": "s_down,master"}
		if got, err := f.currentSource(nil, false); (got.Node == primary) != isSource {
			t.Errorf("beside %s the source is %v: %v", replica, got.Node, err)
		}
	}
}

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
