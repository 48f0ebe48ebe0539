package main

import (
	"fmt"
	"strings"
	"testing"

	"valkey/testenv"
	"valkey/testenv/ha"
)

func TestOnlyABrokenPromiseIsMarkedAsLostData(t *testing.T) {
	for _, c := range []struct {
		route    ha.Route
		received []int
		marked   bool
	}{
		{ha.ByFront, []int{1, 2}, false},
		{ha.ByFront, []int{2}, true},
		{ha.ByFront, []int{1, 1, 2}, true},
		{ha.BySentinels, []int{2, 2}, false},
	} {
		all := newApplications(t.Context(), 0)
		flow := all[c.route].Open("queue")
		flow.Sent(flow.Begin())
		flow.Sent(flow.Begin())
		flow.Failed("timeout")
		for _, n := range c.received {
			flow.Received(n)
		}
		err := all.report("crashes")
		if strings.Contains(fmt.Sprint(err), testenv.LostData) != c.marked {
			t.Errorf("%+v: %v", c, err)
		}
	}
}
