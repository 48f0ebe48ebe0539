//go:build e2e

package monitoring

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"valkey/testenv"
	"valkey/testenv/ha"
)

const shipped = "../../dist/monitoring/"

// scrapes returns the metrics of every kind of process: a strict fleet after a failover, its front port, a cluster
// node, a sentinel of a strict cluster, and a sentinel whose primaries have hostile names.
func scrapes(t *testing.T) (all []string) {
	t.Helper()
	f, old := startFleet(t, true)
	do(t, old, "SET", "key", "value")
	testenv.Eventually(t, time.Minute, "a backup is recorded", func() bool {
		_, err := ha.Ask(f.Sentinels[0], time.Minute, "SENTINEL", "TASK", ha.Name, "BACKUP", "test", "1 key")
		return err == nil
	})
	f.Crash(t, old)
	next := successor(t, f, old)
	await(t, next.URL("/primary"), 200, "ok")
	replica := without(without(f.Servers, old), next)[0]
	await(t, f.Sentinels[0].URL("/metrics"), 200, `redis_sentinel_last_failover_completed{master_name="mymaster"} 1`)
	all = append(all,
		await(t, f.Sentinels[0].URL("/metrics"), 200, `redis_sentinel_replica_in_sync{master_name="mymaster",replica="`+
			replica.Addr+`"} 1`),
		await(t, next.URL("/metrics"), 200, "redis_connected_slave_lag_bytes"),
		await(t, replica.URL("/metrics"), 200, `redis_db_keys{db="db0"} 1`))

	testenv.Spawn(t, exec.Command(testenv.Ours.Tool(t, "valkey-archive"), "run", "--sentinel", f.Sentinels[0].Addr,
		"--to", t.TempDir()))
	all = append(all, await(t, next.URL("/metrics"), 200, "\nredis_archive_proven_age_seconds "))

	frontHTTP := must(testenv.FreePort())
	testenv.Spawn(t, exec.Command(testenv.Ours.Tool(t, "valkey-sentinel"), "front", "--name", ha.Name,
		"--sentinels", f.Sentinels[0].Addr, "--port", must(testenv.FreePort()), "--http-port", frontHTTP))
	all = append(all, await(t, "http://127.0.0.1:"+frontHTTP+"/metrics", 200, "redis_front_silent_links 0"))

	port := must(testenv.FreePort())
	node := testenv.Ours.StartNode(t, "--http-port", port, "--evictable-databases", "0")
	node.Do(t, "EVAL", `return {err='A"}\\\255 text'}`, 0)
	all = append(all, await(t, "http://127.0.0.1:"+port+"/metrics", 200, `redis_errors_total{err="A\"}\\\\\\xff"} 1`))

	sharded := ha.StartStrictCluster(t, ha.Options{HTTP: true}, 1).Shards[0]
	all = append(all, await(t, sharded.Sentinels[0].URL("/metrics"), 200, "redis_sentinel_cluster_slots_served{"))

	watcher := startWatcher(t, testenv.Start(t).Addr, hostileNames)
	hostile := await(t, "http://"+watcher+"/metrics", 200, "redis_sentinel_raft_is_leader 1")
	if n := strings.Count(hostile, "\nredis_sentinel_failover_possible{"); n != len(hostileNames) {
		t.Errorf("%d names have %d series", len(hostileNames), n)
	}
	return append(all, hostile)
}

func TestMetrics(t *testing.T) {
	t.Parallel()
	all := scrapes(t)
	t.Run("what the board and the rules name exists", func(t *testing.T) {
		served := strings.Join(all, "\n")
		ofPrometheus := map[string]bool{"job": true, "instance": true, "alertname": true}
		for _, file := range []string{"alerts.yaml", "grafana.json"} {
			text := string(must(os.ReadFile(shipped + file)))
			names := regexp.MustCompile(`\bredis_\w+`).FindAllString(text, -1)
			labels := regexp.MustCompile(`\$labels\.(\w+)|(\w+)=~?\\?"|\{\{(\w+)\}\}`).FindAllStringSubmatch(text, -1)
			if len(names) < 10 || len(labels) < 10 {
				t.Errorf("%s names %d series and %d labels", file, len(names), len(labels))
			}
			for _, name := range names {
				if !strings.Contains(served, "\n"+name+" ") && !strings.Contains(served, "\n"+name+"{") {
					t.Errorf("%s names the series %s, which no process serves", file, name)
				}
			}
			for _, m := range labels {
				if label := m[1] + m[2] + m[3]; !ofPrometheus[label] && !strings.Contains(served, label+`="`) {
					t.Errorf("%s names the label %s, which no series has", file, label)
				}
			}
		}
	})
	t.Run("promtool reads the scrapes", func(t *testing.T) {
		// Names come from INFO and redis_exporter, which do not always use base units.
		aboutUnits := regexp.MustCompile(`^redis_\w+ (metric names should not contain abbreviated units|use base unit .*)$`)
		for _, text := range all {
			cmd := exec.Command(tool(t, "promtool"), "check", "metrics")
			cmd.Stdin = strings.NewReader(text)
			out, err := cmd.CombinedOutput()
			if err != nil && len(out) == 0 {
				t.Error(err)
			}
			for line := range strings.Lines(string(out)) {
				if line = strings.TrimSpace(line); line != "" && !aboutUnits.MatchString(line) {
					t.Error(line)
				}
			}
		}
	})
}

// TestShippedFiles makes promtool check the alert rules, the configuration in the docs and the dashboard's queries, and
// run the rules against made-up series.
func TestShippedFiles(t *testing.T) {
	t.Parallel()
	program, dir := tool(t, "promtool"), t.TempDir()
	var board struct {
		Panels []struct{ Targets []struct{ Expr string } }
	}
	if err := json.Unmarshal(must(os.ReadFile(shipped+"grafana.json")), &board); err != nil {
		t.Fatal(err)
	}
	queries := "groups:\n- name: board\n  rules:\n"
	for i, p := range board.Panels {
		for j, target := range p.Targets {
			query := strings.ReplaceAll(target.Expr, "$__rate_interval", "1m")
			queries += fmt.Sprintf("  - {record: q%d_%d, expr: %q}\n", i, j, query)
		}
	}
	write(t, filepath.Join(dir, "alerts.yaml"), string(must(os.ReadFile(shipped+"alerts.yaml"))))
	for _, args := range [][]string{
		{"check", "config", write(t, filepath.Join(dir, "prometheus.yaml"), example("docs/guide/watch.md", "yaml"))},
		{"check", "rules", write(t, filepath.Join(dir, "board.yaml"), queries)},
		{"test", "rules", "testdata/alerts.yaml"},
	} {
		if out, err := exec.Command(program, args...).CombinedOutput(); err != nil {
			t.Errorf("promtool %v: %v\n%s", args, err, out)
		}
	}
}

func TestGuideExplainsEveryAlert(t *testing.T) {
	t.Parallel()
	alertsOf := func(file string) []string {
		names := regexp.MustCompile(`\bValkey[A-Z]\w+`).FindAllString(string(must(os.ReadFile(file))), -1)
		slices.Sort(names)
		return slices.Compact(names)
	}
	rules, explained := alertsOf(shipped+"alerts.yaml"), alertsOf("../../docs/guide/watch.md")
	if len(rules) == 0 || !slices.Equal(rules, explained) {
		t.Errorf("the alerts are %v, and the guide explains %v", rules, explained)
	}
}
