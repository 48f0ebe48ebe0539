package sentinels

import (
	"strings"
	"testing"
	"time"

	"valkey/frontend/resp"
)

// wholeFleet returns the survey of three machines with everything switched on.
func wholeFleet() *survey {
	v := &survey{
		primary:   Row{"num-other-sentinels": "2", "min-sync-replicas": "1", "sync-members": "a:1,b:1,c:1"},
		sentinels: map[string]Row{}, hasSpareSentinel: true,
	}
	for _, host := range []string{"a", "b", "c"} {
		v.sentinels[host+":2"] = Row{"recover-within-milliseconds": "1500"}
		v.servers = append(v.servers, surveyed{
			record:  Row{"ip": host, "port": "1"},
			info:    Row{"min_sync_replicas": "1", "aof_enabled": "1", "sync_covered_sessions": "7"},
			slowlog: list(),
		})
	}
	return v
}

func list(elems ...resp.Value) resp.Value { return resp.Value{Kind: resp.KindArray, Elems: elems} }

func TestPromiseNamesTheOldServer(t *testing.T) {
	v := wholeFleet()
	v.servers[0].record["move-state"], v.servers[0].info["aof_enabled"] = "following", "0"
	for _, s := range v.servers[1:] {
		s.record["slave-priority"] = "0"
	}
	if got := v.promise().String(); !strings.Contains(got, "appendonly on the old server a:1") {
		t.Errorf("the promise is %q", got)
	}
}

func TestDeadIsNotAdvisedBesideAnotherPrimary(t *testing.T) {
	for other, want := range map[string]bool{"": true, "b:1": false} {
		primary := Row{"move-from": "a:1", "move-state": "following", "flags": "s_down", "move-other-primary": other}
		if got := moveOf(primary).String(); strings.Contains(got, "--dead") != want {
			t.Errorf("beside %q, status says %q", other, got)
		}
	}
}

func TestPromiseNamesWhatIsMissing(t *testing.T) {
	const timer, front = "recover-within-milliseconds", "front-warnings"
	for _, c := range []struct {
		holds  bool
		says   string
		change func(*survey)
	}{
		{true, "above 1500 ms behind a front port that keeps sessions (7 connected)", func(*survey) {}},
		{true, "above 4000 ms", func(v *survey) { v.sentinels["b:2"][timer] = "4000" }},
		{true, "not checked: 1 of 3 sentinels", func(v *survey) { delete(v.sentinels, "b:2") }},
		{true, "not checked: the SLOWLOG of b:1", func(v *survey) { v.servers[1].slowlog = resp.Value{} }},
		{false, "cannot tell", func(v *survey) { v.servers[0].info = nil }},
		{false, "once: " + timer + " on b:2", func(v *survey) { v.sentinels["b:2"] = nil }},
		{false, "once: a liveness connection", func(v *survey) { v.sentinels["b:2"]["warnings"] = "… " + noLiveness }},
		{false, "once: min-sync-replicas on c:1, appendonly on c:1", func(v *survey) { clear(v.servers[2].info) }},
		{false, "once: a spare in-sync replica", func(v *survey) { v.primary["sync-members"] = "a:1,b:1" }},
		{false, "once: a way to fail over", func(v *survey) { v.primary["failover-obstacle"] = "[paused]" }},
		{false, "once: a spare machine", func(v *survey) { v.primary["loss-obstacle"] = "[machine-risk]" }},
		{false, "once: a spare sentinel", func(v *survey) { v.hasSpareSentinel = false }},
		{false, "once: servers that are new", func(v *survey) { v.sentinels["b:2"][front] = "… [front-bypassed]" }},
		{false, "once: --cluster on every", func(v *survey) { v.sentinels["b:2"][front] = "… [front-one-shard]" }},
		{false, "once: this shard's port", func(v *survey) { v.sentinels["c:2"][front] = "… [front-port-taken]" }},
		{false, "once: a way from every front port", func(v *survey) {
			v.primary["shard-id"], v.sentinels["a:2"][front] = "s1", "… [front-no-replica]"
		}},
		{true, "exactly once through", func(v *survey) { v.sentinels["a:2"][front] = "… [front-few-sentinels]" }},
	} {
		v := wholeFleet()
		c.change(v)
		if p := v.promise(); p.ExactlyOnce != c.holds || !strings.Contains(p.String(), c.says) {
			t.Errorf("the promise is %t and says %q, want %t and %q", p.ExactlyOnce, p, c.holds, c.says)
		}
	}
}

func TestPromiseWarnsOfTheLongestRecentCommand(t *testing.T) {
	entry := func(name string, took, ago time.Duration) resp.Value {
		return list(resp.Value{}, resp.Value{Int: time.Now().Add(-ago).Unix()}, resp.Value{Int: took.Microseconds()},
			list(resp.Value{Kind: resp.KindBulk, Str: name}))
	}
	v := wholeFleet()
	v.servers[0].slowlog = list(entry("keys", time.Second, 0), entry("sort", time.Minute, 2*longCommandKept), list())
	if c := v.promise().LongCommand; c != nil {
		t.Errorf("a short or an old command is reported: %s", c)
	}
	v.servers[0].slowlog = list(entry("sort", 600*time.Millisecond, time.Second))
	v.servers[1].slowlog = list(entry("sort", time.Second, 0))
	v.servers[2].slowlog = list(entry("sort", 700*time.Millisecond, 0))
	if c := v.promise().LongCommand; c == nil || c.TookMs != 1600 {
		t.Errorf("a write that a replica has repeated is reported as %v", c)
	}
	v.servers[1].slowlog = list(entry("eval", 3*time.Second, time.Hour), entry("del", 2*time.Second, 0))
	if c := v.promise().LongCommand; c == nil || !strings.HasPrefix(c.String(), "EVAL on b:1 held clients for 3000 ms") {
		t.Errorf("the warning is %v", c)
	}
}
