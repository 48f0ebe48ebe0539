//go:build e2e

package e2e

import (
	"fmt"
	"strings"
	"testing"

	"valkey/testenv"
)

// The subscribers come just after the demotion, as from a sentinel that has not learned of it yet.
func TestFormerPrimarySendsSubscribersOfEventsAway(t *testing.T) {
	t.Parallel()
	former, successor := testenv.Start(t, "--notify-keyspace-events", "Ex"), testenv.Start(t)
	host, port, _ := strings.Cut(successor.Addr, ":")
	sentinel := former.Client(t)
	sentinel.Do("CLIENT", "SETNAME", "sentinel-0123abcd-cmd")
	begins(t, sentinel.Do("REPLICAOF", host, port), "OK")
	subscribe := func(channel string) *testenv.Client {
		c := former.Client(t)
		c.Do("SUBSCRIBE", channel)
		return c
	}
	stray, plain := subscribe("__keyevent@0__:expired"), subscribe("news")
	if rest, err := stray.ReadAll(); err != nil || len(rest) > 0 {
		t.Fatalf("the subscriber of events gets %q, %v", rest, err)
	}
	returning := subscribe("__keyevent@0__:expired")
	for name, c := range map[string]*testenv.Client{"of a channel": plain, "that returns": returning} {
		if got, err := c.Call("PING"); err != nil || !strings.Contains(fmt.Sprint(got), "pong") {
			t.Errorf("the subscriber %s gets %v, %v", name, got, err)
		}
	}
}
