package observe

import (
	"testing"

	"valkey/frontend/syncset"
)

// A request that outlived its process would move the primary on whenever that server got the role back.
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
