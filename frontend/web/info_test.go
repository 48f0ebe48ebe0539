package web

import (
	"slices"
	"strings"
	"testing"
)

// series returns the lines of a scrape, without its HELP and TYPE lines.
func series(m *Metrics) []string {
	lines := strings.Split(strings.TrimSpace(string(m.Reply().Body)), "\n")
	return slices.DeleteFunc(lines, func(l string) bool { return strings.HasPrefix(l, "#") })
}

func TestAddInfo(t *testing.T) {
	var m Metrics
	m.AddInfo(strings.ReplaceAll(`# Server
server_mode:standalone
run_id:1234
availability_zone:12
os:Linux "6" \
maxclients:10
used_memory:1048576
used_memory_human:1.00M
used_memory_peak_perc:99.50%
mem_allocator:nan
rdb_last_bgsave_status:err
total_commands_processed:9007199254740992
role:master
master_host:db
master_port:6379
master_link_status:up
sync_state:leading
sync_members:a:1,b:2
sync_lease_ms:1500
slave0:ip=::1,port=2,state=online,offset=70,lag=1,type=replica
master_repl_offset:100
cmdstat_client|list:calls=2,usec=1500000,usec_per_call=1.00,rejected_calls=0,failed_calls=1
errorstat_A"}`+"\xff"+`:count=3
latency_percentiles_usec_get:p50=1.003,p99.9=4.015
cluster_state:fail
cluster_stats_messages_auth-req_sent:1
db3:keys=5,expires=1,avg_ttl=2500,keys_with_volatile_items=0
json_num_documents:7
`, "\n", "\r\n"))
	const replica = `{slave_ip="::1",slave_port="2",slave_state="online"}`
	want := []string{
		`redis_cluster_state 0`,
		`redis_commands_duration_seconds_total{cmd="client|list"} 1.5`,
		`redis_commands_failed_calls_total{cmd="client|list"} 1`,
		`redis_commands_processed_total 9007199254740992`,
		`redis_commands_rejected_calls_total{cmd="client|list"} 0`,
		`redis_commands_total{cmd="client|list"} 2`,
		`redis_config_maxclients 10`,
		`redis_connected_slave_lag_bytes` + replica + ` 30`,
		`redis_connected_slave_lag_seconds` + replica + ` 1`,
		`redis_connected_slave_offset_bytes` + replica + ` 70`,
		`redis_db_avg_ttl_seconds{db="db3"} 2.5`,
		`redis_db_keys{db="db3"} 5`,
		`redis_db_keys_expiring{db="db3"} 1`,
		`redis_db_keys_with_expiring_items{db="db3"} 0`,
		`redis_errors_total{err="A\"}\\xff"} 3`,
		`redis_instance_info{redis_mode="standalone",role="master",os="Linux \"6\" \\\\",run_id="1234",` +
			`availability_zone="12"} 1`,
		`redis_json_num_documents 7`,
		`redis_latency_percentiles_usec{cmd="get",quantile="50"} 1.003`,
		`redis_latency_percentiles_usec{cmd="get",quantile="99.9"} 4.015`,
		`redis_master_link_up{master_host="db",master_port="6379"} 1`,
		`redis_master_port 6379`,
		`redis_master_repl_offset 100`,
		`redis_max_clients 10`,
		`redis_memory_used_bytes 1048576`,
		`redis_rdb_last_bgsave_status 0`,
		`redis_sync_lease_seconds 1.5`,
		`redis_sync_member{member="a:1"} 1`,
		`redis_sync_member{member="b:2"} 1`,
		`redis_up 1`,
		`redis_used_memory_peak_perc 99.5`,
	}
	if got := series(&m); !slices.Equal(got, want) {
		t.Errorf("got\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}

func TestPrintable(t *testing.T) {
	for text, want := range map[string]string{
		"plain <b> é 日本": "plain <b> é 日本", `"quoted"`: `"quoted"`, "a\r\nb": `a\r\nb`, "\xff": `\xff`, `\xff`: `\\xff`,
		"a\u202eb": `a\u202eb`, `\"`: `\\"`,
	} {
		if got := Printable(text); got != want {
			t.Errorf("Printable(%q) is %s, want %s", text, got, want)
		}
	}
}

// FuzzAddInfo checks that AddInfo yields well-formed lines, and that the metrics library does not panic, whatever text
// users have put into INFO.
func FuzzAddInfo(f *testing.F) {
	f.Add("errorstat_\"\\:count=1\r\nslave0:ip=\n,port=}\r\n:1\r\nsync_state:x\r\nsync_members:\\,\"")
	f.Fuzz(func(t *testing.T, info string) {
		var m Metrics
		m.AddInfo(info)
		for _, line := range series(&m) {
			if !strings.HasPrefix(line, prefix) || strings.ToValidUTF8(line, "") != line {
				t.Errorf("the line %q", line)
			}
		}
	})
}
