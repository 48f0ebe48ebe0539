//go:build dist

package installed

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

const chartExtras = `
commonLabels: {team: shop, app.kubernetes.io/name: other}
commonAnnotations: {owner: shop}
zoneSpread: required
tls: {existingSecret: certs}
readService: {enabled: true}
prometheusRule: {enabled: true}
networkPolicy: {enabled: true, clients: [{podSelector: {matchLabels: {app: web}}}]}
backup: {enabled: true, existingClaim: backups}
server:
  priorityClassName: high
  podLabels: {tier: data}
  affinity: {podAffinity: {requiredDuringSchedulingIgnoredDuringExecution: [{topologyKey: rack}]}}
  extraVolumes: [{name: more, emptyDir: {}}]
  extraVolumeMounts: [{name: more, mountPath: /more}]
`

func wantTexts(t *testing.T, got string, texts ...string) {
	t.Helper()
	for _, text := range texts {
		if !strings.Contains(got, text) {
			t.Errorf("%q is missing from %s", text, got)
		}
	}
}

func TestChartRendersExtras(t *testing.T) {
	all := buildChartTools(t).render(t, chartAuth+chartExtras)
	for _, m := range all {
		wantTexts(t, fmt.Sprint(m.Kind, m.Metadata), "team:shop", "owner:shop", "app.kubernetes.io/name:valkey")
	}
	servers := all.find(t, "StatefulSet", "db-valkey-server")
	labels, spec := servers.Spec.Template.Metadata.Labels, servers.Spec.Template.Spec
	wantTexts(t, fmt.Sprint(labels), "team:shop", "tier:data")
	wantTexts(t, string(spec.Affinity), "rack", "kubernetes.io/hostname")
	wantTexts(t, string(spec.TopologySpreadConstraints), "topology.kubernetes.io/zone", "DoNotSchedule")
	wantTexts(t, fmt.Sprint(spec.PriorityClassName, spec.Volumes, spec.Containers), "high", "{more {", "/more")
	all.find(t, "ServiceAccount", spec.ServiceAccountName)
	claims := fmt.Sprint(servers.Spec.VolumeClaimTemplates)
	if claims != "[{v1 PersistentVolumeClaim {data map[] map[]}}]" {
		t.Errorf("the claim templates, which no upgrade can change, are %s", claims)
	}
	if !all.find(t, "Service", "db-valkey-read").selects(labels) {
		t.Error("the read service does not select the servers")
	}
	// The first rule opens every port to the release's own pods, as each server must reach any other.
	wantTexts(t, string(all.find(t, "NetworkPolicy", "db-valkey").Spec.Ingress),
		`[{"from":[{"podSelector":{"matchLabels":{"app.kubernetes.io/instance":"db","app.kubernetes.io/name":"valkey"}}}]},`,
		`{"ports":[{"port":6379},{"port":26379}],"from":[{"podSelector":{"matchLabels":{"app":"web"}}}]}`,
		`{"ports":[{"port":8379}],"from":[{"podSelector":{}}]}`)

	local(t, `diff "$0/alerts.yaml" ../../dist/monitoring/alerts.yaml`, chart)
	rules := string(all.find(t, "PrometheusRule", "db-valkey").Spec.Groups)
	wantTexts(t, rules, `redis_errors_total{namespace=\"shop\",job=~\"db-valkey-(server|sentinel|front)\",err=`)
	needPrograms(t, "promtool")
	local(t, `printf '{"groups": %s}' "$0" >"$1"; promtool check rules "$1"`, rules, filepath.Join(t.TempDir(), "rules"))
}

// wantLogins checks on every server which logins are accepted. Each key of accepted is "user password".
func (r release) wantLogins(accepted map[string]bool) {
	r.t.Helper()
	for _, p := range r.podsOf("server") {
		for login, want := range accepted {
			user, password, _ := strings.Cut(login, " ")
			if got := r.ask(p, "auth", user, password); (got == "OK") != want {
				r.t.Errorf("%s answers %q with %s", p.name, login, got)
			}
		}
	}
}

// TestChartFollowsDeclaredLogins changes the password and the ACL users at once, only by changing the chart's values.
func TestChartFollowsDeclaredLogins(t *testing.T) {
	for _, replicated := range []bool{false, true} {
		t.Run(fmt.Sprint("replicateAcl=", replicated), func(t *testing.T) {
			tools := buildChartTools(t)
			values := func(password, config string) manifests {
				const form = "{auth: {password: %q, usersSecret: users}, replicateAcl: %t, server: {config: %q}}"
				return tools.render(t, fmt.Sprintf(form, password, replicated, config))
			}
			r := newRelease(t, values(chartPassword, "user former on >gone\nrole held +get\nrole reader ~* +@all"))
			r.put("Secret", "users", "users.conf", "user app on >leaked role=reader")
			r = r.install()
			for _, p := range r.podsOf("server") {
				if r.isPrimary(p) || !replicated {
					wantTexts(t, r.ask(p, "acl", "setuser", "added", "on", ">kept", "role=held"), "OK")
				}
				wantTexts(t, r.ask(p, "config", "rewrite"), "OK")
			}

			r.put("Secret", "users", "users.conf", "# Ours.\r\n  USER \"app\" on \">fresh one\" role=reader\r\n")
			r.password = `2nd "$\n`
			r.writer.use(r.client())
			r.update(values(r.password, "role reader ~* +get"), func(*pod) {})
			primary := r.settle("new logins")
			r.wantRefused(chartPassword)
			r.wantLogins(map[string]bool{"app fresh one": true, "added kept": true, "app leaked": false, "former gone": false})
			wantTexts(t, r.ask(primary, "acl", "dryrun", "app", "del", "key"), "no permissions")
		})
	}
}

func TestChartScales(t *testing.T) {
	tools := buildChartTools(t)
	small := tools.render(t, chartAuth+"strict: true")
	large := tools.render(t, chartAuth+"strict: true\nserver: {replicas: 4}\nsentinel: {replicas: 5}")
	r := installChart(t, large)
	last := r.podsOf("server")[3]
	wantTexts(t, r.ask(r.podsOf("sentinel")[0], "sentinel", "failover", "mymaster", "to", r.hostOf(last), 6379), "OK")
	await(t, time.Minute, "the last server leads", func() bool { return r.isPrimary(last) })
	r.settle("a failover")

	r.update(small, func(*pod) {})
	// Replace the primary too, so that the volume left over from scaling down names an outdated primary.
	r.replace(r.settle("scaling down"))
	members := r.ask(r.podsOf("sentinel")[0], "sentinel", "quorum", "members")
	if strings.Contains(members, "sentinel-4") {
		t.Errorf("the members are %s", members)
	}
	r.update(large, func(*pod) {})
	r.settle("scaling up, onto the former volumes")
}
