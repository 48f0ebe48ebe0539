package frontports

import (
	"net/netip"
	"strings"
	"testing"
	"time"

	"valkey/protocol/checkin"
)

var (
	scene = Scene{Primary: "a:1", Servers: []string{"a:1", "b:1"}, Sentinels: []string{"a:2", "b:2", "c:2", "c:3"}}
	from  = netip.MustParseAddrPort("10.0.0.9:6400")
)

func TestWarningsNeedALastingTroubleOfALiveFrontPort(t *testing.T) {
	for _, c := range []struct{ servers, sentinels, want string }{
		{"dead:1", "dead:2 a:2", ""},
		{"a:1", "a:2", "[front-no-primary]"},
		{"b:1 made-up:1", "", "10.0.0.9:6400 could not follow a failover to b:1;"},
		{"", "b:2 c:2 c:3", "[front-few-sentinels]"},
		{"", "a:2 b:2", "[front-few-sentinels]"},
	} {
		var r Registry
		report := checkin.Report{
			Port: from.Port(), LostServers: strings.Fields(c.servers), LostSentinels: strings.Fields(c.sentinels),
		}
		after := func(now time.Duration) string {
			r.Review(scene, now)
			return Warnings(r.Troubled(nil)...)
		}
		for _, now := range []time.Duration{1, warnAfter} {
			r.Note(1, from.Addr(), report, now)
			if got := after(now); got != "" {
				t.Errorf("%+v: too early: %s", c, got)
			}
		}
		if got := after(warnAfter + 1); !strings.Contains(got, c.want) || c.want == "" && got != "" {
			t.Errorf("%+v: %q", c, got)
		}
		if got := after(warnAfter + silenceMax + 1); got != "" || len(r.All(nil)) > 0 {
			t.Errorf("%+v: a silent one stays: %s", c, got)
		}
	}
}

func TestStrandedFrontPortThatIsBackRaisesNothing(t *testing.T) {
	var r Registry
	stranded := []netip.AddrPort{from}
	before := Warnings(r.Troubled(stranded)...)
	r.Note(1, from.Addr(), checkin.Report{Port: from.Port()}, 1)
	if after := Warnings(r.Troubled(stranded)...); !strings.Contains(before, "[front-stranded]") || after != "" {
		t.Errorf("before: %q, after: %q", before, after)
	}
}

func TestARetryKeepsWhatIsKnownOfAMove(t *testing.T) {
	var r Registry
	moving := scene
	moving.Task, moving.Destinations = "cut-over", []string{"b:1"}
	after := func(now time.Duration, lost ...string) string {
		r.Note(1, from.Addr(), checkin.Report{Port: from.Port(), LostServers: lost}, now)
		r.Review(moving, now)
		return Warnings(r.Troubled(nil)...)
	}
	const want, retriedAt = "cut-over would fail or strand an application: the front port at 10.0.0.9:6400", time.Minute
	after(1, "b:1")
	if got := after(retriedAt, "b:1"); !strings.HasPrefix(got, want) {
		t.Errorf("before: %q", got)
	}
	r.Retry(retriedAt)
	if !r.IsWithdrawing(retriedAt) || r.IsWithdrawing(retriedAt+withdrawnFor) {
		t.Error("the destinations are not withdrawn for a moment")
	}
	if got := after(retriedAt + time.Second); !strings.HasPrefix(got, want) {
		t.Errorf("while the front port tries again: %q", got)
	}
	if got := after(retriedAt + retriedWithin); got != "" {
		t.Errorf("after a repair: %q", got)
	}
}

func TestDestinationsAreReachedSinceTheOldestOfTheirProbes(t *testing.T) {
	var r Registry
	moving := scene
	moving.Destinations = []string{"a:1", "b:1"}
	r.Review(moving, time.Minute)
	for want, ages := range map[time.Duration]map[string]uint32{
		0: {"a:1": 5}, 57 * time.Second: {"a:1": 3000, "b:1": 10, "c:1": 9000},
	} {
		r.Note(1, from.Addr(), checkin.Report{Reached: ages}, time.Minute)
		if got := r.All(nil)[0].ReachedAt; got != want {
			t.Errorf("%v: since %v, want %v", ages, got, want)
		}
	}
}

func TestPlainFrontPortIsNamedOnlyBesideAClustersFrontPort(t *testing.T) {
	plain, serving := checkin.Report{KeepsSessions: true}, &checkin.Cluster{Version: 1}
	for name, c := range map[string]struct {
		report             checkin.Report
		needsCluster, want bool
	}{
		"a plain front port":        {plain, true, true},
		"none has served a cluster": {plain, false, false},
		"it keeps no sessions":      {checkin.Report{}, true, false},
		"a cluster's front port":    {checkin.Report{KeepsSessions: true, Cluster: serving}, true, false},
		"it has lost the primary":   {checkin.Report{KeepsSessions: true, LostServers: []string{"a:1"}}, true, true},
	} {
		var r Registry
		shard := scene
		shard.NeedsCluster = c.needsCluster
		for _, now := range []time.Duration{1, warnAfter + 1} {
			r.Note(1, from.Addr(), c.report, now)
			r.Review(shard, now)
		}
		if text := Warnings(r.Troubled(nil)...); strings.Contains(text, "[front-one-shard]") != c.want {
			t.Errorf("%s: %q", name, text)
		}
	}
}

func TestOldServersAreNamedOnlyForAClustersFrontPort(t *testing.T) {
	old := scene
	old.Bypassing = []string{"b:1"}
	serving, closed := &checkin.Cluster{Version: 1}, &checkin.Cluster{Version: 1, IsClosed: true}
	for name, c := range map[string]struct {
		report checkin.Report
		want   bool
	}{
		"a plain front port":      {checkin.Report{}, false},
		"the fleet is no shard":   {checkin.Report{Cluster: &checkin.Cluster{}}, false},
		"a cluster's front port":  {checkin.Report{Cluster: serving}, true},
		"its port is taken, too":  {checkin.Report{Cluster: closed}, true},
		"it has lost the primary": {checkin.Report{Cluster: serving, LostServers: []string{"a:1"}}, true},
	} {
		var r Registry
		for _, now := range []time.Duration{1, warnAfter + 1} {
			r.Note(1, from.Addr(), c.report, now)
			r.Review(old, now)
		}
		for _, text := range []string{Warnings(r.Troubled(nil)...), r.All(nil)[0].Text()} {
			if isNamed := strings.Contains(text, "too old for --cluster") && strings.Contains(text, "b:1"); isNamed != c.want {
				t.Errorf("%s: %q", name, text)
			}
		}
		r.Review(scene, warnAfter+2)
		if got := Warnings(r.Troubled(nil)...); strings.Contains(got, "[front-bypassed]") {
			t.Errorf("%s: after the upgrade: %q", name, got)
		}
	}
}
