package tasks

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"valkey/cli/remote"
	"valkey/cli/retry"
	"valkey/internal/slot"
)

func bulk(text string) string { return fmt.Sprintf("$%d\r\n%s\r\n", len(text), text) }

// fakeServer starts a fake server that answers INFO with info. replies maps the prefixes of other commands to their
// replies.
func fakeServer(t *testing.T, info string, replies map[string]string) *remote.Node {
	t.Helper()
	n := fakeNode(t, "server", func(command string) string {
		for start, reply := range replies {
			if strings.HasPrefix(command, start) {
				return reply + "\r\n"
			}
		}
		if command == "INFO" {
			return bulk(strings.ReplaceAll(info, " ", "\r\n"))
		}
		return "+OK\r\n"
	})
	must(t, n.Refresh())
	return n
}

func TestStepThatStopsWritesIsUndone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := quietRunner(t)
		r.wait.timeout = timeoutDefault
		r.wait.maxStall = stallDefault
		var refused error
		r.wait.guardWrites("the fleet", func() error { return refused })
		p := &plan{healthy: func() error { return nil }, abort: func() string {
			refused = nil
			return "It is undone"
		}}
		p.add(func(context.Context) error {
			refused = errors.New("server a refuses")
			return nil
		}, "do harm")
		began := time.Now()
		err := r.execute(t.Context(), p)
		const want = "step 1 (do harm): writes have stopped: server a refuses\nClients can write now\nIt is undone"
		if took := time.Since(began); fmt.Sprint(err) != want || took.Truncate(time.Second) != stallDefault {
			t.Errorf("after %s: %v", took, err)
		}
	})
}

func TestWritesAreChecked(t *testing.T) {
	denied := map[string]string{"SET": "-NOPERM no", "CONFIG GET": "*2\r\n+min-slaves-to-write\r\n+2"}
	ofSlot7 := probeKeyIn(slot.SetOf(slot.Range{First: 7, Last: 7})) + " "
	for _, c := range []struct {
		info    string
		replies map[string]string
		want    string
	}{
		{"role:master", nil, "<nil>"},
		{"role:slave", nil, "is a primary"},
		{"role:master", map[string]string{"SET": "-MISCONF disk"}, "MISCONF"},
		{"role:master min_slaves_good_slaves:2", denied, "<nil>"},
		{"role:master min_slaves_good_slaves:1", denied, "NOREPLICAS"},
		{"role:master maxmemory:1 used_memory:2 maxmemory_policy:noeviction", denied, "OOM"},
		{"role:master min_sync_replicas:1 sync_lease_ms:0", denied, "NOSYNCREPLICAS"},
		{"role:master shard_id:s1 shard_slot_ranges:7-7", map[string]string{"SET " + ofSlot7: "-OOM full"}, "OOM"},
		{"role:master shard_id:s1 shard_slot_ranges:7-7", map[string]string{"SET": "-MOVED 7 b:1"}, "<nil>"},
		{"role:master shard_id:s1 shard_slot_ranges:", map[string]string{"SET": "-CLUSTERDOWN unserved"}, "<nil>"},
		{"role:master shard_id:s1 min_sync_replicas:1 sync_lease_ms:0", nil, "NOSYNCREPLICAS"},
	} {
		f := &fleet{primary: fakeServer(t, c.info, c.replies)}
		if err := f.checkWrites(probeKey); !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%+v: %v", c, err)
		}
	}
}

func TestSuccessorOfACutOffPrimaryCounts(t *testing.T) {
	for role, want := range map[string]string{"master": "<nil>", "slave": "NOREPLICAS"} {
		f := &fleet{primary: fakeServer(t, "role:master", map[string]string{"SET": "-NOREPLICAS too few"})}
		f.replicas = []*remote.Node{fakeServer(t, "role:"+role, nil)}
		if err := f.checkWrites(probeKey); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("beside a %s: %v", role, err)
		}
	}
}

func TestSuccessorOfACutOffShardPrimaryCounts(t *testing.T) {
	const info = "role:master shard_id:s1 shard_slot_ranges:0-99"
	f := &fleet{primary: fakeServer(t, info, map[string]string{"SET": "-CLUSTERDOWN NOSYNCREPLICAS no lease"})}
	f.replicas = []*remote.Node{fakeServer(t, info, nil)}
	must(t, f.checkWrites(probeKey))
}

func TestConfigureForeseesAStop(t *testing.T) {
	const (
		linked  = "master_link_status:up slave_priority:100 used_memory:1000 "
		primary = "used_memory:1000 maxmemory:0 maxmemory_policy:noeviction maxclients:100 connected_clients:5"
	)
	for _, c := range []struct{ name, before, value, replica, want string }{
		{"min-replicas-to-write", "0", "1", linked, "<nil>"},
		{"min-replicas-to-write", "0", "1", "master_link_status:down", "would stop all writes"},
		{"min-replicas-to-write", "2", "1", "master_link_status:down", "<nil>"},
		{"min-sync-replicas", "0", "1", linked + "slave_priority:0", "would stop all writes"},
		{"min-sync-replicas", "0", "1", linked, "strict mode would serve nothing until"},
		{"min-sync-replicas", "1", "1", linked, "<nil>"},
		{"maxmemory", "0", "999", linked, "refuse writes"},
		{"maxmemory", "0", "1kb", linked, "<nil>"},
		{"maxclients", "100", "5", linked, "a new connection fails"},
		{"appendonly", "no", "yes", linked, "does not fit on every disk"},
		{"appendonly", "yes", "yes", linked, "<nil>"},
		{"save", "", "60 1", linked, "does not fit on every disk"},
		{"stop-writes-on-bgsave-error", "no", "yes", linked + "rdb_last_bgsave_status:err", "has failed"},
	} {
		replica := fakeServer(t, c.replica, map[string]string{"LOADRDB SPACE": ":0"})
		f := &fleet{primary: fakeServer(t, primary, map[string]string{"LOADRDB": ":9999"}), replicas: []*remote.Node{replica}}
		f.confirmed = true
		task := &change{runner: quietRunner(t), fleet: f, order: f.servers(), name: c.name, value: c.value}
		task.before = map[*remote.Node]string{f.primary: c.before, replica: c.before}
		task.dir.leaveOut(&remote.Node{Kind: "server"}, silent)
		if err := task.checkValue(t.Context()); !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%+v: %v", c, err)
		}
	}
}

// TestHarmlessTasksNeedNoConsent checks that harmless tasks ask no question, since a question makes a script without a
// terminal fail.
func TestHarmlessTasksNeedNoConsent(t *testing.T) {
	const info = "role:master used_memory:1000 used_memory_dataset:1000 maxmemory:1010 maxmemory_policy:allkeys-lru "
	off := func(name, value string) map[string]string {
		return map[string]string{"CONFIG GET " + name: "*2\r\n+" + name + "\r\n+" + value, "LOADRDB": ":0"}
	}
	for _, c := range []struct {
		name, value, info string
		replies           map[string]string
	}{
		{"maxmemory-policy", "noeviction", "", nil},
		{"save", "60 1", "rdb_saves:1", map[string]string{"LOADRDB": ":1500", "REPLCONF": "-NOPERM no"}},
		{"save", "60 1", "", off("stop-writes-on-bgsave-error", "no")},
		{"stop-writes-on-bgsave-error", "yes", "rdb_last_bgsave_status:err", off("save", "")},
	} {
		f := &fleet{primary: fakeServer(t, info+c.info, c.replies)}
		task := &change{runner: quietRunner(t), fleet: f, order: f.servers(), name: c.name, value: c.value}
		if err := task.checkValue(t.Context()); err != nil || len(task.doubts) > 0 {
			t.Errorf("%+v: %v, and it asks about %q", c, err, task.doubts)
		}
	}
	full := &fleet{primary: fakeServer(t, info, map[string]string{"LOADRDB": ":0", "SET": "-OOM no room"})}
	p := &plan{}
	must(t, (&rolling{runner: quietRunner(t), plan: p}).checkDisks(t.Context(), &shard{fleet: full}))
	if len(p.notes) != 1 || p.question != "" {
		t.Errorf("rolling on a full disk notes %q, and asks %q", p.notes, p.question)
	}
	for name, undone := range map[string]bool{"hz": false, "maxmemory": true} {
		if err := (&change{fleet: full, name: name}).checkWrites(); retry.IsFinal(err) != undone {
			t.Errorf("after a change of %s, %v is misjudged", name, err)
		}
	}
}

func TestConfigureWarnsOfABrokenFailover(t *testing.T) {
	for _, field := range []string{"failover-obstacle", "loss-obstacle", "name"} {
		record := "*0\r\n"
		sentinel := fakeNode(t, "sentinel", func(command string) string {
			if strings.HasPrefix(command, "SENTINEL REHEARSE") {
				record = "*2\r\n+" + field + "\r\n+a bad certificate\r\n"
			}
			return record
		})
		var out strings.Builder
		task := &change{runner: quietRunner(t), fleet: &fleet{view: view{asked: sentinel}}}
		task.ui.Out = &out
		task.warnOfNextFailure()
		if strings.Contains(out.String(), "a bad certificate") != (field != "name") {
			t.Errorf("with %s, the task prints %q", field, out.String())
		}
	}
}

func TestGapHoldsUpNoTaskThatMayCloseIt(t *testing.T) {
	for _, c := range []struct {
		verdict               string
		changesLinks, healthy bool
	}{
		{"NOQUORUM a gap [no-new-links]", true, true},
		{"NOQUORUM a gap [no-new-links]", false, false},
		{"NOQUORUM no majority [no-leader]", true, false},
	} {
		s := fakeServer(t, "", map[string]string{
			"SENTINEL LOCAL MASTER": "*2\r\n+flags\r\n+master", "SENTINEL CKQUORUM": "-" + c.verdict,
		})
		r := quietRunner(t)
		if err := checkSentinel(r.dir, &fleet{}, s, policy{changesLinks: c.changesLinks}); (err == nil) != c.healthy {
			t.Errorf("%+v: %v", c, err)
		}
	}
}

func TestConfigureLeavesRoomBesideTheReserve(t *testing.T) {
	f := &fleet{primary: fakeServer(t, "", map[string]string{
		"CONFIG GET":  "*6\r\n+maxclients\r\n+100\r\n+maxclients-reserved\r\n+98\r\n+priority-subnets\r\n+10.0.0.0/24",
		"CLIENT LIST": strings.TrimSuffix(bulk("id=1 addr=10.0.0.1:1\nid=2 addr=10.0.1.1:1\n"), "\r\n"),
	})}
	for _, c := range []struct {
		name, value string
		refused     bool
	}{
		{"maxclients-reserved", "32", false}, {"maxclients-reserved", "100", true}, {"maxclients", "99", true},
		{"priority-subnets", "10.0.2.0/24", true}, {"priority-subnets", "::1,10.0.1.1", false},
		{"priority-subnets", "", false},
	} {
		task := &change{runner: quietRunner(t), fleet: f, name: c.name, value: c.value}
		if err := task.checkValue(t.Context()); (err != nil) != c.refused {
			t.Errorf("%+v: %v", c, err)
		}
	}
}

func TestRetiredSentinelIsNoPeer(t *testing.T) {
	voter := func(id string) string { return "\r\n*4\r\n+id\r\n+" + id + "\r\n+role\r\n+voter" }
	for members, want := range map[string]int{
		"*3" + voter("a") + voter("b") + voter("c"):    0,
		"*3" + voter("a") + voter("b") + voter("dead"): 1,
		"*2" + voter("a") + voter("b"):                 1,
		"-ERR unknown subcommand":                      1,
	} {
		v := view{asked: fakeNode(t, "sentinel", func(string) string { return members + "\r\n" })}
		v.peerRows = append(v.peerRows, map[string]string{"runid": "dead", "flags": "s_down,sentinel"})
		v.dropRetired()
		if len(v.peerRows) != want {
			t.Errorf("%q leaves the peers %v", members, v.peerRows)
		}
	}
}
