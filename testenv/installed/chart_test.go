//go:build dist

package installed

import (
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
)

const chartPassword = secretMark + ` "a' \b #é$x`

var chartAuth = fmt.Sprintf("auth: {password: %q, httpToken: token}\nserviceMonitor: {enabled: true}\n", chartPassword)

func TestChartRenders(t *testing.T) {
	tools := buildChartTools(t)
	all := tools.render(t, chartAuth)
	for _, m := range all.ofKind("StatefulSet", "Deployment") {
		labels := m.Spec.Template.Metadata.Labels
		if !m.selects(labels) || !all.find(t, "PodDisruptionBudget", m.Metadata.Name).selects(labels) {
			t.Errorf("%s or its budget does not select its pods", m.Metadata.Name)
		}
		if m.Kind == "StatefulSet" && m.Spec.PodManagementPolicy != "Parallel" {
			t.Errorf("%s starts its pods in order", m.Metadata.Name)
		}
	}
	other := tools.render(t, `
auth: {existingSecret: mine}
image: {repository: some/where, tag: "1", pullSecrets: [pull]}
strict: true
replicateAcl: true
modules: [rejson.so, bf]
antiAffinity: required
disruptionBudget: false
front: {replicas: 0}
serviceMonitor: {enabled: true, labels: {release: prometheus}}
sentinel: {replicas: 5, downAfterMilliseconds: 3000000, podAnnotations: {a: b}}
server:
  config: "maxmemory 1gb\nhz 20"
  storage: {className: fast}
  resources: {limits: {memory: 2Gi}}
  nodeSelector: {disk: ssd}
  tolerations: [{key: db, operator: Exists}]`)
	if left := other.ofKind("Secret", "Deployment", "PodDisruptionBudget"); len(left) != 0 {
		t.Errorf("%d objects that were switched off are there", len(left))
	}
	files := fmt.Sprint(other.find(t, "ConfigMap", "db-valkey").Data)
	for _, line := range []string{"min-sync-replicas 1", "replicate-acl yes", "loadmodule bf", "quorum=3", " 3000000"} {
		if !strings.Contains(files, line+"\n") {
			t.Errorf("no file has %q", line)
		}
	}

	for values, cause := range map[string]string{
		"{}":                                                     "auth.password",
		chartAuth + "backup: {enabled: true}":                    "existingClaim",
		chartAuth + "stirct: true":                               "stirct",
		chartAuth + "sentinel: {replicas: 2}":                    "replicas",
		chartAuth + "primaryName: 'a; reboot' ":                  "primaryName",
		"{auth: {password: x}, serviceMonitor: {enabled: true}}": "httpToken",
	} {
		if out, err := tools.template(values); err == nil || !strings.Contains(out, cause) {
			t.Errorf("%s should be refused for %s: %v\n%s", values, cause, err, out)
		}
	}
	const misspelled = "apiVersion: v1\nkind: Service\nspec: {clusterIp: None}"
	if out, err := tools.run("typecheck", misspelled); err == nil || !strings.Contains(out, "spec.clusterIp") {
		t.Errorf("typecheck lets an unknown field pass: %s", out)
	}
}

// release is an installed Helm release: the chart's pods, and a client that writes through the service.
type release struct {
	*kube
	writer   *writer
	password string
	tls      *tls.Config
	// expected is the bracketed code of a warning that CKQUORUM is allowed to show.
	expected string
}

func (r release) client() *redis.Client {
	dial := func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := r.dial(ctx, network, address)
		if err == nil && r.tls != nil {
			conn = tls.Client(conn, r.tls)
		}
		return conn, err
	}
	return redis.NewClient(&redis.Options{Dialer: dial, Password: r.password})
}

func installChart(t *testing.T, all manifests) release {
	t.Helper()
	return newRelease(t, all).install()
}

func newRelease(t *testing.T, all manifests) release {
	t.Helper()
	return release{kube: newCluster(t).newKube(t, "shop", all), password: chartPassword}
}

func (r release) install() release {
	r.t.Helper()
	// Start the sentinels before any server's name resolves, and the initial primary last.
	servers := r.podsOf("server")
	slices.Reverse(servers)
	r.restart(slices.Concat(r.podsOf("front"), r.podsOf("sentinel"), servers)...)
	r.writer = startWriter(r.t, r.client())
	r.settle("the first start")
	return r
}

// ask sends a command to the server or sentinel of a pod.
func (r release) ask(p *pod, command ...any) string {
	options := &redis.Options{Addr: p.endpoint(p.container().Ports[0].Name), Password: r.password, TLSConfig: r.tls}
	return askOnce(r.t, options, command...)
}

func (r release) podsOf(component string) []*pod {
	return slices.DeleteFunc(slices.Clone(r.pods), func(p *pod) bool { return !strings.Contains(p.name, component) })
}

func (r release) isPrimary(p *pod) bool { return strings.HasPrefix(r.ask(p, "role"), "[master") }

// settle waits for one primary with all replicas and sentinels, checks the writes, and returns that primary.
func (r release) settle(after string) (primary *pod) {
	r.t.Helper()
	replicas, sentinels := len(r.podsOf("server"))-1, len(r.podsOf("sentinel"))
	var verdict, view string
	defer func() {
		if r.t.Failed() {
			r.t.Logf("a sentinel last said: %s\n%s", verdict, view)
		}
	}()
	await(r.t, 2*time.Minute, "a whole fleet after "+after, func() bool {
		primaries := slices.DeleteFunc(r.podsOf("server"), func(p *pod) bool { return !r.isPrimary(p) })
		if len(primaries) != 1 {
			return false
		}
		primary = primaries[0]
		return strings.Count(r.ask(primary, "info", "replication"), "state=online") == replicas &&
			!slices.ContainsFunc(r.podsOf("sentinel"), func(p *pod) bool {
				verdict = r.ask(p, "sentinel", "ckquorum", "mymaster")
				view = r.ask(p, "sentinel", "master", "mymaster")
				warns := strings.Contains(strings.ReplaceAll(verdict, r.expected, ""), " [")
				return !strings.HasPrefix(verdict, fmt.Sprintf("OK %d usable", sentinels)) || warns ||
					!strings.Contains(view, " ip "+r.hostOf(primary)) ||
					!strings.Contains(view, fmt.Sprintf("num-slaves %d num-other-sentinels %d", replicas, sentinels-1))
			})
	})
	r.writer.check(after)
	return primary
}

func (r release) restart(pods ...*pod) {
	for _, p := range pods {
		r.start(p)
	}
	r.waitReady(pods...)
}

func (r release) replace(pods ...*pod) {
	r.terminate(func(*pod) {}, pods...)
	r.restart(pods...)
}

// roll changes a chart value of both StatefulSets, which causes a rolling update.
func (r release) roll(tools chartTools, values string) {
	values += "modules: [json]\nsentinel: {downAfterMilliseconds: 6000}"
	replaced := r.update(tools.render(r.t, values), func(p *pod) {
		if r.isPrimary(p) && slices.Contains(r.podsOf("server"), p) {
			r.t.Errorf("%s is the primary after its hook", p.name)
		}
	})
	primary := r.settle("a rolling update")
	got := r.ask(primary, "module", "list") + r.ask(r.podsOf("sentinel")[0], "sentinel", "master", "mymaster")
	if replaced != 6 || !strings.Contains(got, "name json") || !strings.Contains(got, "down-after-milliseconds 6000") {
		r.t.Errorf("%d pods were replaced, and have %s", replaced, got)
	}
}

// scrape fetches metrics as the ServiceMonitor prescribes, and returns the number of pods that answer.
func (r release) scrape() (answers int) {
	monitor := r.manifests.find(r.t, "ServiceMonitor", "db-valkey")
	endpoint := monitor.Spec.Endpoints[0]
	secret := endpoint.Authorization.Credentials
	token, err := os.ReadFile(filepath.Join(r.dir, "Secret", secret.Name, secret.Key))
	if err != nil {
		r.t.Fatal(err)
	}
	for _, service := range r.manifests.ofKind("Service") {
		for _, port := range service.Spec.Ports {
			for _, p := range r.pods {
				url := fmt.Sprint("http://", p.address, ":", port.Port, endpoint.Path)
				if port.Name == endpoint.Port && monitor.selects(service.Metadata.Labels) &&
					service.selects(p.owner.Spec.Template.Metadata.Labels) &&
					httpStatus(url, string(token)) == http.StatusOK {
					answers++
				}
			}
		}
	}
	return answers
}

// TestChartRollsOutsideStrictMode shows that the preStop hook alone preserves every write during a rolling update.
func TestChartRollsOutsideStrictMode(t *testing.T) {
	tools := buildChartTools(t)
	r := installChart(t, tools.render(t, chartAuth))
	if n := r.scrape(); n != 8 {
		t.Errorf("the ServiceMonitor reaches %d pods", n)
	}
	got := r.ask(r.podsOf("sentinel")[0], "sentinel", "config", "get", "close-when-isolated") +
		r.ask(r.podsOf("front")[0], "config", "get", "shutdown-on-sigterm")
	if !strings.Contains(got, "yes") || !strings.Contains(got, "failover") {
		t.Errorf("the settings for maintenance are %s", got)
	}
	wantTexts(t, r.ask(r.podsOf("front")[0], "config", "get", "aof-keep-replaced-seconds"), "3600")
	wantTexts(t, docker(t, "exec", r.podsOf("sentinel")[0].id, "sh", "/config/cli.sh", "status"), "can go back as far as")
	docker(t, "exec", r.podsOf("sentinel")[0].id, "sh", "/config/cli.sh", "status", "--check")
	r.roll(tools, chartAuth)
}

// TestChartTakesStrictModeAndANewPassword follows docs/reference/kubernetes.md.
func TestChartTakesStrictModeAndANewPassword(t *testing.T) {
	tools := buildChartTools(t)
	r := installChart(t, tools.render(t, chartAuth))
	id := r.podsOf("sentinel")[0].id
	docker(t, "exec", "-e", "VALKEYCLI_NEW_AUTH=second", id, "sh", "/config/cli.sh", "rotate-password")
	r.password = "second"
	r.writer.use(r.client())
	// These two pods start with the old password in their Secret, and must still accept the new password.
	r.replace(r.podsOf("server")[2], r.podsOf("sentinel")[2])
	r.settle("restarts within a rotation")
	docker(t, "exec", id, "sh", "/config/cli.sh", "config", "set", "min-sync-replicas", "1")
	r.update(tools.render(t, "{auth: {password: second}, strict: true}"), func(*pod) {})
	primary := r.settle("strict mode and a new password")
	if got := r.ask(primary, "info", "replication"); !strings.Contains(got, "sync_state:leading") {
		t.Errorf("the primary is not strict: %s", got)
	}
	r.wantRefused(chartPassword)
}

func (r release) wantRefused(password string) {
	r.t.Helper()
	r.password = password
	for _, p := range r.pods {
		if got := r.ask(p, "ping"); !strings.Contains(got, "WRONGPASS") {
			r.t.Errorf("%s answers the old password with %q", p.name, got)
		}
	}
}

func TestChartSurvivesLossesInStrictMode(t *testing.T) {
	tools := buildChartTools(t)
	values := chartAuth + "strict: true\n"
	r := installChart(t, tools.render(t, values))

	first, sentinel := r.podsOf("server")[0], r.podsOf("sentinel")[0]
	for _, p := range []*pod{first, sentinel} {
		r.kill(p)
		r.deleteVolumes(p)
	}
	r.restart(first, sentinel)
	primary := r.settle("the loss of the first primary and a sentinel, with their volumes")
	if primary == first {
		t.Error("the empty server is the primary")
	}

	r.kill(primary)
	r.writer.check("the loss of the primary's pod")
	r.restart(primary)
	r.settle("its return")

	r.roll(tools, values)

	id := r.ask(sentinel, "sentinel", "myid")
	for _, p := range r.pods {
		r.kill(p)
	}
	r.restart(r.pods...)
	r.settle("new addresses for all")
	if got := r.ask(sentinel, "sentinel", "myid"); got != id {
		t.Errorf("the sentinel was %s, and is %s", id, got)
	}
}
