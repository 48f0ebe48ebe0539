package ha_test

import (
	"context"
	"testing"

	"valkey/testenv/ha"
)

func TestFlowFindsFaults(t *testing.T) {
	flow := ha.NewFlow("queue")
	for _, n := range []int{1, 2, 4, 5} {
		flow.Sent(n)
	}
	flow.Failed("3 was refused")
	for _, n := range []int{1, 4, 4} {
		flow.Received(n)
	}
	if o := flow.Outcome(); o.Received != 2 || o.Lost != 1 || o.Doubled != 1 || len(o.Errors) != 1 || o.Flawless() {
		t.Errorf("the outcome is %+v", o)
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if flow.Await(ctx) == nil {
		t.Error("earlier numbers count as progress")
	}
}
