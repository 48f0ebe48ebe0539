package preflight

import (
	"strings"
	"testing"

	"valkey/cli/remote"
	"valkey/cli/sentinels"
)

func TestCarryOver(t *testing.T) {
	t.Parallel()
	from := start(t, "--loadmodule", "rejson.so", "--maxmemory-policy", "allkeys-lru", "--maxclients", "500",
		"--rename-command", "KEYS", "HIDDEN")
	to := start(t, "--databases", "4", "--maxmemory", "1gb")
	run(t, from, "JSON.SET k $ 1")
	expect(t, CarryOver(from, []*remote.Node{to}, "there"), true, "databases", "maxmemory is", "maxmemory-policy",
		"module json", "JSON.SET (1 time)", "renamed or disabled KEYS")
	expect(t, CarryOver(to, []*remote.Node{to}, "there"), true)
}

func TestUsersToCarry(t *testing.T) {
	t.Parallel()
	from, to := start(t, "--loadmodule", "rejson.so"), start(t)
	run(t, from, "ACL SETUSER -shop on nopass ~a* +json.get +select|0 +config|get (~b* +get +json.set)")
	run(t, to, "ACL SETUSER -shop +flushall")
	commands, f := UsersToCarry(from, to)
	expect(t, f, false, "lacks: +json.get +json.set")
	must(t, to.Order(commands[0]...))
	for command, isAllowed := range map[string]bool{
		"GET b": true, "SELECT 0": true, "CONFIG GET x": true, "FLUSHALL": false,
	} {
		if denial, err := (right{samples: []string{command}}).try(to, "-shop"); (denial == "") != isAllowed || err != nil {
			t.Errorf("%s: %q, %v", command, denial, err)
		}
	}

	run(t, from, "ACL DELUSER -shop", "ACL SETUSER default -keys")
	run(t, to, "ACL SETUSER default >fleet")
	_, f = UsersToCarry(from, to)
	expect(t, f, true, "NOAUTH", "-keys", "-shop is only on")
	run(t, from, "ACL SETUSER default >fleet >application")
	commands, f = UsersToCarry(from, to)
	expect(t, f, true, "has 1 password", "-keys", "-shop is only on")
	if len(commands) != 1 || len(commands[0]) != 4 {
		t.Errorf("the default user gets %q, and not one more password", commands)
	}
}

func TestVisitors(t *testing.T) {
	t.Parallel()
	v := SortVisitors([]sentinels.Row{
		{"addr": "10.0.0.1:1", "name": "sentinel-aaaaaaaa-cmd"}, {"addr": "10.0.0.1:2", "flags": "S"},
		{"addr": "10.0.0.2:1", "name": "sentinel-bbbbbbbb-cmd"}, {"addr": "10.0.0.2:2", "name": "sentinel-bbbbbbbb-pubsub"},
		{"addr": "10.0.0.3:1", "name": "sentinel-cccccccc-cmd", "idle": "60"},
		{"addr": "10.0.0.4:1"}, {"addr": "10.0.0.5:1"}, {"addr": "10.0.0.5:2"}, {"addr": "/run/redis.sock:0", "flags": "U"},
	}, []string{strings.Repeat("a", 40)})
	relayed := map[string]int64{"10.0.0.4": 1, "10.0.0.5": 1}
	direct := Direct([]Sample{{v.Clients, relayed}, {map[string]int64{"10.0.0.4": 3, "10.0.0.5": 2}, relayed}})
	const want = "1 from 10.0.0.2; 1 from 10.0.0.5, 1 from its Unix socket"
	if got := ListHosts(v.Sentinels) + "; " + ListHosts(direct); got != want {
		t.Error(got)
	}
}

func TestRestless(t *testing.T) {
	t.Parallel()
	var samples []Sample
	for i := range int64(10) {
		samples = append(samples, Sample{
			Clients: map[string]int64{"busy": i, "probed": 4 + i/9, "direct": 5},
			Relayed: map[string]int64{"busy": 4, "probed": 4, "direct": 4},
		})
	}
	if got := strings.Join(Restless(samples), " "); got != "busy" {
		t.Error(got)
	}
}

func TestWhatAServerCannotTake(t *testing.T) {
	t.Parallel()
	primary, old := start(t), start(t, "--databases", "2")
	refuses := func(err error, cause string) {
		t.Helper()
		if err == nil || !strings.Contains(err.Error(), cause) {
			t.Errorf("got %v, want %q", err, cause)
		}
	}
	run(t, primary, "HSETEX h EX 999 FIELDS 1 f v")
	run(t, old)
	must(t, CheckFullSync(primary, old))
	must(t, CheckTakesData(old))
	delete(old.Info, "valkey_version")
	refuses(CheckFullSync(primary, old), "HPERSIST")
	run(t, primary, "MOVE h 2")
	refuses(CheckFullSync(primary, old), "database 2")
	run(t, old, "CONFIG SET maxmemory 1")
	refuses(CheckTakesData(old), "maxmemory")
	run(t, old, "CONFIG SET maxmemory-policy allkeys-lru")
	must(t, CheckTakesData(old))
	expect(t, Evictions(primary, old), true, "will evict")
}
