package tasks

import (
	"fmt"
	"strings"
	"testing"

	"valkey/cli/remote"
	"valkey/cli/retry"
)

func TestFormerPrimaryShowsItsLoad(t *testing.T) {
	const info = "role:master\r\nloading:1\r\nloading_loaded_bytes:1\r\nloading_total_bytes:4\r\n"
	n := fakeNode(t, "server", func(string) string { return fmt.Sprintf("$%d\r\n%s\r\n", len(info), info) })
	f := &fleet{primary: &remote.Node{}}
	if err := f.checkReplica(n); !retry.IsBusy(err) || !strings.Contains(err.Error(), "is loading its data: 25%") {
		t.Errorf("got %v", err)
	}
}
