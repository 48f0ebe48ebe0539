package monitor

import (
	"fmt"
	"testing"
	"time"
)

func TestOldServersThatMayLeadAreBypassing(t *testing.T) {
	const primary, old, current = "10.0.0.1:6379", "10.0.0.3:6379", "\r\nfailover_outlook:shard_ports=true"
	infos := []string{"slave_priority:100" + current, "slave_priority:100", "slave_priority:0"}
	e, _ := staged(t, "m", []string{"10.0.0.2", "10.0.0.3", "10.0.0.4"}, func(n int) string { return infos[n] })
	want := func(when, servers string) {
		t.Helper()
		if got, _ := e.mon.Bypassing("m"); fmt.Sprint(got) != "["+servers+"]" {
			t.Errorf("%s: %v, want %s", when, got, servers)
		}
	}
	e.advance(time.Minute)
	want("at first", primary+" "+old)
	e.infos[primary] += current
	e.advance(time.Minute)
	want("under a current primary", old)
	e.end(old, "connection refused")
	e.advance(time.Minute)
	want("while it is down", old)
}
