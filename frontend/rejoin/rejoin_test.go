package rejoin

import (
	"strings"
	"testing"
)

func TestStages(t *testing.T) {
	const (
		syncs   = "master_sync_in_progress:1 "
		quarter = "loading_loaded_bytes:1048576 loading_total_bytes:4194304 "
		linked  = "master_link_status:up min_sync_replicas:1 slave_priority:100 slave_repl_offset:1048576 "
	)
	outside := Standing{State: "online", Offset: 4 << 20, Outside: true}
	for _, c := range []struct {
		info     string
		standing Standing
		stage    Stage
		ending   string
	}{
		{quarter + "loading:1", Standing{}, Loading, ": 25% of 4.0 MiB"},
		{"loading:1", Standing{}, Loading, ": 0.0 MiB so far"},
		{"master_link_status:down", Standing{State: "wait_bgsave"}, AwaitingSync, "full sync"},
		{syncs, Standing{}, AwaitingSync, "full sync"},
		{syncs + "master_sync_read_bytes:1048576 master_sync_total_bytes:-1", outside, ReceivingSync, ": 1.0 MiB so far"},
		{syncs + "master_sync_read_bytes:1048576 master_sync_total_bytes:2097152", outside, ReceivingSync, "50% of 2.0 MiB"},
		{syncs + "async_loading:1 loading_loaded_bytes:1048576", outside, ReceivingSync, ": 1.0 MiB so far"},
		{syncs + quarter + "loading:1", outside, LoadingSync, ": 25% of 4.0 MiB"},
		{syncs + "replica_catching_up:1 slave_repl_offset:1048576", outside, CatchingUp, ": 3.0 MiB behind"},
		{syncs + "replica_catching_up:1 master_sync_left_bytes:1048576", Standing{}, CatchingUp, ": 1.0 MiB behind"},
		{linked, outside, CatchingUp, ": 3.0 MiB behind"},
		{linked, Standing{Offset: 4 << 20, Acknowledged: 2 << 20, Outside: true}, CatchingUp, ": 2.0 MiB behind"},
		{linked + "slave_repl_offset:9999999", outside, CatchingUp, ": 0.0 MiB behind"},
		{linked + "slave_priority:0", outside, "", ""},
		{linked + "master_link_status:down", outside, "", ""},
		{linked, Standing{State: "online", Offset: 4 << 20}, "", ""},
	} {
		info := Info{}
		for field := range strings.FieldsSeq(c.info) {
			name, value, _ := strings.Cut(field, ":")
			info[name] = value
		}
		if got := Of(info, c.standing); got.Stage != c.stage || !strings.HasSuffix(got.Text, c.ending) {
			t.Errorf("%s, %+v: got %+v, want %s and %q", c.info, c.standing, got, c.stage, c.ending)
		}
	}
}
