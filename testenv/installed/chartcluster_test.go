//go:build dist

package installed

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestChartKeepsPodsApart(t *testing.T) {
	tools := buildChartTools(t)
	const affinity = `{podAntiAffinity: {
  requiredDuringSchedulingIgnoredDuringExecution: [{topologyKey: rack}],
  preferredDuringSchedulingIgnoredDuringExecution: [{weight: 1, podAffinityTerm: {topologyKey: room}}]}}`
	for _, mode := range []string{"required", "preferred"} {
		const form = "antiAffinity: %[1]s\nzoneSpread: %[1]s\nserver: {affinity: %[2]s}\nsentinel: {affinity: %[2]s}"
		all := tools.render(t, chartAuth+fmt.Sprintf(form, mode, affinity))
		required := mode == "required"
		for _, set := range all.ofKind("StatefulSet") {
			spec := set.Spec.Template.Spec
			wantTexts(t, string(spec.Affinity), "rack", "room", "kubernetes.io/hostname")
			// With minDomains, the third pod would stay pending in a cluster of two zones.
			spread := string(spec.TopologySpreadConstraints)
			if strings.Contains(spread, "DoNotSchedule") != required || strings.Contains(spread, "minDomains") {
				t.Errorf("with %s, %s is spread by %s", mode, set.Metadata.Name, spread)
			}
		}
		spare := all.find(t, "Deployment", "db-valkey-front").Spec.Strategy.RollingUpdate.MaxUnavailable
		if (spare == 1) != required {
			t.Errorf("with %s, %d front ports may stop before a new one has a node", mode, spare)
		}
	}
}

// A mesh's ordinary sidecar never ends, and so neither does a job that gets one.
func TestChartJobsEndInAMesh(t *testing.T) {
	tools := buildChartTools(t)
	values := chartAuth + `
backup: {enabled: true, existingClaim: backups}
commonAnnotations: {linkerd.io/inject: enabled}
sentinel: {podLabels: {sidecar.istio.io/inject: "true", tier: data}}
`
	all := tools.render(t, values)
	wantTexts(t, fmt.Sprint(all.find(t, "Job", "db-valkey-upgrade-check").Spec.Template.Metadata), "tier:data",
		"istio.io/inject:false", "linkerd.io/inject:disabled", "sidecar-injection:disabled", "connect-inject:false")
	wantTexts(t, fmt.Sprint(all.find(t, "StatefulSet", "db-valkey-sentinel").Spec.Template.Metadata),
		"istio.io/inject:true", "linkerd.io/inject:enabled")

	all = tools.render(t, values+
		`upgradeCheckPod: {labels: {sidecar.istio.io/inject: "true"}, annotations: {linkerd.io/inject: enabled}}`)
	wantTexts(t, fmt.Sprint(all.find(t, "Job", "db-valkey-upgrade-check").Spec.Template.Metadata),
		"istio.io/inject:true", "linkerd.io/inject:enabled")

	for version, native := range map[string]bool{"1.28.9": false, "1.29.0-eks-1": true, "1.34.0": true} {
		out, err := tools.template(values, "--kube-version", version, "--show-only", "templates/backup.yaml")
		for _, request := range []string{`nativeSidecar":"true"`, `proxy-enable-native-sidecar":"true"`} {
			if err != nil || strings.Contains(out, request) != native {
				t.Errorf("on Kubernetes %s: %v\n%s", version, err, out)
			}
		}
	}
}

func TestChartRequestsResourcesUnlessTheValuesHaveAny(t *testing.T) {
	all := buildChartTools(t).render(t, chartAuth+"server: {resources: {limits: {memory: 32Mi}}}")
	for _, m := range all.ofKind("StatefulSet", "Deployment", "Job") {
		got := m.Spec.Template.Spec.Containers[0].Resources
		if limited := m.Metadata.Name == "db-valkey-server"; (got.Requests["memory"] == "") != limited {
			t.Errorf("%s has %v", m.Metadata.Name, got)
		}
	}
}

func TestChartLeavesUserIDsToOpenShift(t *testing.T) {
	const values = "podSecurityContext: {runAsUser: null, runAsGroup: null, fsGroup: null}\n" +
		"backup: {enabled: true, existingClaim: backups}"
	out, err := buildChartTools(t).template(chartAuth + values)
	if err != nil || !strings.Contains(out, "runAsNonRoot") {
		t.Fatalf("%v\n%s", err, out)
	}
	for _, field := range []string{`"runAsUser"`, `"runAsGroup"`, `"fsGroup"`} {
		if strings.Contains(out, field) {
			t.Errorf("a pod still has %s", field)
		}
	}
}

// serveAPI starts an API server that has only the servers' StatefulSet, and returns a kubeconfig for it.
func serveAPI(t *testing.T, set string) (kubeconfig string) {
	t.Helper()
	replies := map[string]string{
		"/version": `{"major": "1", "minor": "34", "gitVersion": "v1.34.0"}`,
		"/apis/apps/v1": `{"kind": "APIResourceList", "groupVersion": "apps/v1",
			"resources": [{"name": "statefulsets", "kind": "StatefulSet", "namespaced": true}]}`,
		"/apis/apps/v1/namespaces/shop/statefulsets/db-valkey-server": set,
	}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		reply, ok := replies[r.URL.Path]
		if !ok {
			http.NotFound(w, r)
			return
		}
		w.Header().Set("Content-Type", "application/json")
		_, _ = io.WriteString(w, reply) // Helm reports a reply that is cut short.
	}))
	t.Cleanup(server.Close)
	const form = `{current-context: test, contexts: [{name: test, context: {cluster: test}}],
		clusters: [{name: test, cluster: {server: %q}}]}`
	return writeFile(t, "kubeconfig", "---\n"+fmt.Sprintf(form, server.URL))
}

func writeFile(t *testing.T, name, text string) (path string) {
	t.Helper()
	path = filepath.Join(t.TempDir(), name)
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestChartRefusesAChangeOfStorage(t *testing.T) {
	tools := buildChartTools(t)
	kubeconfig := serveAPI(t, `{"apiVersion": "apps/v1", "kind": "StatefulSet",
		"spec": {"volumeClaimTemplates": [{"spec": {"resources": {"requests": {"storage": "1536Mi"}}}}]}}`)
	for storage, refused := range map[string]bool{
		"{size: 1536Mi}": false, "{size: 1.5Gi}": false,
		"{size: 1.5G}": true, "{size: 16Gi}": true, "{size: 1536Mi, className: fast}": true,
	} {
		out, err := tools.template(chartAuth+"server: {storage: "+storage+"}", "--dry-run=server", "--kubeconfig", kubeconfig)
		if (err != nil) != refused || refused && !strings.Contains(out, "db-valkey-server --cascade=orphan") {
			t.Errorf("%s: %v\n%s", storage, err, tail(out))
		}
	}
}

// TestChartAlertsOnWhatNeverExisted checks the alerts for metrics that have never appeared: the servers are healthy,
// but one sentinel has no scrape target, and there is no front port, archiver or backup.
func TestChartAlertsOnWhatNeverExisted(t *testing.T) {
	needPrograms(t, "promtool")
	const values = "prometheusRule: {enabled: true}\nbackup: {enabled: true, existingClaim: backups}\n" +
		"strict: true\narchive: {to: /archive, existingClaim: archive}"
	groups := buildChartTools(t).render(t, chartAuth+values).find(t, "PrometheusRule", "db-valkey").Spec.Groups
	const test = `
rule_files: [%s]
evaluation_interval: 5m
tests:
  - interval: 5m
    input_series:
      - {series: 'up{namespace="shop",job="db-valkey-server",instance="a"}', values: 1x330}
      - {series: 'up{namespace="shop",job="db-valkey-server",instance="b"}', values: 1x330}
      - {series: 'up{namespace="shop",job="db-valkey-server",instance="c"}', values: 1x330}
      - {series: 'up{namespace="shop",job="db-valkey-sentinel",instance="d"}', values: 1x330}
      - {series: 'up{namespace="shop",job="db-valkey-sentinel",instance="e"}', values: 1x330}
      - {series: 'up{namespace="other",job="db-valkey-sentinel",instance="f"}', values: 1x330}
      - {series: 'redis_sentinel_master_status{%[2]s,master_name="unsaved"}', values: 1x330}
      - {series: 'redis_sentinel_master_status{%[2]s,master_name="saved"}', values: 1x330}
      - {series: 'redis_sentinel_last_backup_age_seconds{%[2]s,master_name="saved"}', values: 60x330}
    promql_expr_test:
      - expr: count by (alertname, job, master_name) (ALERTS{alertstate="firing",namespace="shop"})
        eval_time: 27h
        exp_samples:
          - {labels: '{alertname="ValkeyPodsMissing",job="db-valkey-sentinel"}', value: 1}
          - {labels: '{alertname="ValkeyPodsMissing",job="db-valkey-front"}', value: 1}
          - {labels: '{alertname="ValkeyArchiveMissing"}', value: 1}
          - {labels: '{alertname="ValkeyBackupMissing",job="db-valkey-sentinel",master_name="unsaved"}', value: 1}
`
	rules := writeFile(t, "rules", fmt.Sprintf(`{"groups": %s}`, groups))
	const sentinel = `namespace="shop",job="db-valkey-sentinel"`
	local(t, `promtool test rules "$0"`, writeFile(t, "test", fmt.Sprintf(test, rules, sentinel)))
}
