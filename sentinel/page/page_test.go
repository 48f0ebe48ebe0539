package page

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"valkey/sentinel/ledger"
	"valkey/sentinel/monitor"
	"valkey/sentinel/warning"
)

// entries builds a history from words such as report/a/5: the kind of entry, the proposer, and the millisecond on the
// proposer's clock. Like HISTORY, the result is sorted by those times.
func entries(text string) (all []ledger.Decision) {
	for i, word := range strings.Fields(text) {
		d, ms := ledger.Decision{Index: uint64(i + 1)}, int64(0)
		if _, err := fmt.Sscan(strings.ReplaceAll(word, "/", " "), &d.What, &d.By, &ms); err != nil {
			panic(err)
		}
		d.At = time.UnixMilli(ms)
		all = append(all, d)
	}
	slices.SortStableFunc(all, func(a, b ledger.Decision) int { return a.At.Compare(b.At) })
	return all
}

func TestLastFailover(t *testing.T) {
	const crash = "report/a/100 report/b/102 odown/a/110 failover/a/111 "
	for name, tc := range map[string]struct{ history, want string }{
		"none": {"open/a/0 report/a/5", ""},
		"completed": {
			"report/c/1 withdraw/c/2 " + crash + "report/c/112 candidate/a/120 promoted/a/150 end/a/190 set/a/200",
			"completed: report 0 report 2 odown 10 failover 11 candidate 20 promoted 50 end 90; 11ms 9ms 30ms 40ms",
		},
		"running": {crash + "candidate/a/120", "running promote: report 0 report 2 odown 10 failover 11 candidate 20; " +
			"11ms 9ms 0s 0s"},
		"requested after an earlier one": {
			crash + "candidate/a/120 promoted/a/150 end/a/190 failover/b/900 abort/b/905",
			"aborted: failover 0 abort 5; 0s 5ms 0s 0s",
		},
		"requested after a recovery": {"report/a/1 odown/a/2 -odown/a/3 failover/a/9", "running choose: failover 0; " +
			"0s 0s 0s 0s"},
		"a clock that is behind": {
			"failover/a/100 candidate/a/110 takeover/b/20 promoted/b/130",
			"running repoint: failover 0 candidate 10 takeover 10 promoted 30; 0s 10ms 20ms 0s",
		},
	} {
		got := ""
		if f := lastFailover(entries(tc.history)); f != nil {
			got = strings.TrimSpace(f.Outcome+" "+f.Phase) + ":"
			for _, s := range f.Steps {
				got += fmt.Sprintf(" %s %d", s.What, s.AfterMs)
			}
			got += ";"
			for _, phase := range phases {
				got += " " + f.spent(phase).String()
			}
		}
		if got != tc.want {
			t.Errorf("%s:\n got %s\nwant %s", name, got, tc.want)
		}
	}
}

func fields(text string) (all []monitor.Field) {
	for pair := range strings.FieldsSeq(text) {
		name, value, _ := strings.Cut(pair, "=")
		all = append(all, monitor.Field{Name: name, Value: value})
	}
	return all
}

func TestDriverShowsThePrimaryThatClientsAreTold(t *testing.T) {
	v := views{
		address:  ledger.Addr{Host: "b", Port: 2},
		primary:  fields("ip=a port=1 flags=s_down,master,failover_in_progress"),
		replicas: [][]monitor.Field{fields("ip=b port=2 flags=slave,promoted master-link-status=err")},
	}
	f := v.fleet(&Group{})
	if f.State != "failing over" || f.Primary != (server{Address: "b:2", Health: up}) ||
		!slices.Equal(f.Replicas, []server{{Address: "a:1", Health: notAnswering}}) {
		t.Errorf("%s: %+v, %+v", f.State, f.Primary, f.Replicas)
	}
}

func TestLagIsOfTheListedReplica(t *testing.T) {
	v := views{
		primary:  fields("ip=a port=1 flags=master"),
		replicas: [][]monitor.Field{fields("ip=::1 port=2"), fields("ip=new port=2"), fields("ip=unlisted port=2")},
		info:     "slave0:ip=new,port=2,offset=0\r\nslave1:ip=::1,port=2,offset=70\r\nmaster_repl_offset:100\r\n",
	}
	r := v.fleet(&Group{}).Replicas
	if r[0].LagBytes == nil || *r[0].LagBytes != 30 || r[1].LagBytes != nil || r[2].LagBytes != nil {
		t.Errorf("%+v", r)
	}
}

func TestProgressIsOfServersThatAnswer(t *testing.T) {
	const loads = "\r\nloading:1\r\nloading_loaded_bytes:5\r\n"
	const linked = "\r\nmaster_link_status:up\r\nmin_sync_replicas:1\r\nslave_priority:1\r\n"
	v := views{
		primary: fields("ip=a port=1 flags=master sync-members=a:1"),
		replicas: [][]monitor.Field{
			fields("ip=b port=1 runid=b"), fields("ip=c port=1 runid=c"), fields("ip=d port=1 runid=d flags=s_down"),
		},
		info:  "slave0:ip=c,port=1,offset=70\r\nmaster_repl_offset:100\r\n",
		infos: []monitor.CachedInfo{{Text: "run_id:d" + loads}, {Text: "run_id:c" + linked}, {Text: "run_id:b" + loads}},
	}
	r := v.fleet(&Group{}).Replicas
	if r[0].Returning.Bytes != 5 || r[1].Returning.Bytes != 30 || r[2].Returning.Stage != "" {
		t.Errorf("%+v", r)
	}
}

func TestProblemsStandOnce(t *testing.T) {
	refused := monitor.Field{Name: "link-trouble", Value: warning.Refused.With("cannot be reached", "refused").String()}
	unfit := warning.NoCandidate.With("b:2 is down (" + refused.Value + ")")
	obstacle := monitor.Field{Name: "failover-obstacle", Value: unfit.String()}
	problems := func(flags string) []problem {
		v := views{
			primary:  append(fields("ip=a port=1 "+flags), obstacle),
			replicas: [][]monitor.Field{append(fields("ip=b port=2"), refused), append(fields("ip=c port=3"), refused)},
		}
		return v.fleet(&Group{}).Problems
	}
	want := []problem{
		{
			"no-candidate", true, "no replica can be promoted",
			[]string{"no replica can be promoted: b:2 is down"}, "repair one",
		},
		{
			"connection-refused", false, "b:2 cannot be reached",
			[]string{"b:2 cannot be reached: refused", "c:3 cannot be reached: refused"}, warning.Refused.Remedy,
		},
	}
	if got := problems("flags=master"); !reflect.DeepEqual(got, want) {
		t.Errorf("beside a healthy primary: %+v", got)
	}
	for _, flags := range []string{"flags=master,s_down", "flags=master sync-lease=lost"} {
		if got := problems(flags)[0].Remedy; !strings.Contains(got, "FORCE") {
			t.Errorf("with %s, the remedy is %q", flags, got)
		}
	}
}

func TestClusterCountsOnlyLeasedSlotsAsServed(t *testing.T) {
	shardOf := func(name, cluster, ranges, lease string) fleet {
		v := views{name: name, primary: fields("ip=a port=1 flags=master shard-cluster=" + cluster +
			" shard-slot-ranges=" + ranges + " sync-lease=" + lease)}
		v.primary = append(v.primary, monitor.Field{Name: "cluster-warnings", Value: warning.BusGap.With("b:2").String()})
		return v.fleet(&Group{})
	}
	all := clustersOf([]fleet{
		shardOf("one", "s1", "0-9", "held"), shardOf("plain", "", "", "held"), shardOf("two", "s1", "10-99", "none"),
	})
	if len(all) != 1 {
		t.Fatalf("there are %d clusters", len(all))
	}
	if c := all[0]; len(c.Shards) != 2 || c.Owned != 100 || c.Served != 10 || len(c.Problems) != 1 {
		t.Errorf("%d owned, %d served: %+v, %+v", c.Owned, c.Served, c.Shards, c.Problems)
	}
}

func TestRemarksNameInstancesPlainly(t *testing.T) {
	for label, want := range map[string]string{
		"slave 10.0.0.4:6379 10.0.0.4 6379 @ m 10.0.0.1 6379": "the replica 10.0.0.4:6379",
		"sentinel 0a1b ::1 26379 @ m ::1 6379":                "the sentinel [::1]:26379",
		"master m 10.0.0.1 6379":                              "the primary 10.0.0.1:6379",
		"master is at 5":                                      "master is at 5",
	} {
		d := decision{Detail: warning.NoAnswer.With().About(label).String()}
		d.describeWarning("m")
		if d.Problem != want+" does not answer" {
			t.Errorf("%s: %s", label, d.Problem)
		}
	}
}
