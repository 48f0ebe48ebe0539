package observe

import (
	"testing"

	"valkey/protocol/syncset"
)

// Info.Stopping, a primary's request for a successor, must be cleared when INFO no longer has its line. Otherwise the
// request would outlive the process that made it, and cause a hand-over whenever that server became the primary again.
func TestRequestForASuccessorEndsWithItsLine(t *testing.T) {
	var i Info
	i.read("role:master\r\n" + syncset.StoppingField + ":1\r\n")
	if !i.Stopping {
		t.Fatal("the request is not seen")
	}
	i.read("role:master\r\n")
	if i.Stopping {
		t.Error("the request is remembered")
	}
}
