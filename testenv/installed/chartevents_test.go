//go:build dist

package installed

import (
	"bytes"
	"crypto/tls"
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"valkey/testenv"
)

// TestChartDrainsBehindANameCache evicts the primary as soon as a disruption budget would allow it.
func TestChartDrainsBehindANameCache(t *testing.T) {
	for _, strict := range []bool{false, true} {
		t.Run(fmt.Sprint("strict=", strict), func(t *testing.T) {
			r := installChart(t, buildChartTools(t).render(t, fmt.Sprint(chartAuth, "strict: ", strict)))
			servers, sentinels := r.podsOf("server"), r.podsOf("sentinel")
			r.names.cacheSeconds.Store(30)
			began := time.Now()
			r.replace(servers[1], sentinels[1])
			r.replace(servers[0], sentinels[0])
			r.settle("two drains")
			// The bound allows for a slow machine, and is still far below the lifetime of the DNS cache.
			pause := r.writer.Gap(began)
			t.Log("the longest pause is", pause)
			if pause > 5*time.Second {
				t.Error("writes have waited for the name server")
			}
		})
	}
}

// awaitProcess waits until a pod runs a program with a word in its command line.
func (r release) awaitProcess(p *pod, word string) {
	r.t.Helper()
	await(r.t, time.Minute, p.name+" runs "+word, func() bool {
		out, _ := exec.Command("docker", "top", p.id).Output() // A pod that has ended runs nothing.
		return strings.Contains(string(out), word)
	})
}

// TestChartHoldsAnUpdateBackWhilePodsAreDown deletes the highest-numbered pods while lower-numbered ones are down, as a
// StatefulSet does. Their preStop hooks must wait until the fleet is healthy.
func TestChartHoldsAnUpdateBackWhilePodsAreDown(t *testing.T) {
	all := buildChartTools(t).render(t, chartAuth)
	r := installChart(t, all)
	servers, sentinels := r.podsOf("server"), r.podsOf("sentinel")
	down, last := []*pod{servers[1], sentinels[0]}, []*pod{servers[2], sentinels[2]}
	for _, p := range down {
		r.kill(p)
	}
	if log, ok := r.checkUpgrade(all); ok || !strings.Contains(log, "upgradeCheck=false") {
		t.Errorf("the upgrade check should refuse, and name the way around it:\n%s", log)
	}

	var hooks sync.WaitGroup
	defer hooks.Wait()
	for _, p := range last {
		hooks.Go(func() { wantTexts(t, r.runHook(p), "mymaster is healthy") })
		r.awaitProcess(p, "wait-healthy")
	}
	r.writer.check("the deletion of two more pods")
	r.restart(down...)
	hooks.Wait()
	r.settle("the return of the missing pods")
}

// TestChartWithoutAFleet makes a server wait for sentinels that never come, and runs the upgrade check before the first
// installation, as Argo CD does.
func TestChartWithoutAFleet(t *testing.T) {
	all := buildChartTools(t).render(t, chartAuth)
	r := newRelease(t, all)
	server := r.podsOf("server")[0]
	r.start(server)
	r.awaitProcess(server, "find-primary")
	r.stop(server)
	if log, ok := r.checkUpgrade(all); !ok || !strings.Contains(log, "Not checked") {
		t.Errorf("the upgrade check should pass, and say that it could not look:\n%s", log)
	}
}

// TestChartCopyLeavesTheOriginalAlone restores all volumes into another namespace, with the same password.
func TestChartCopyLeavesTheOriginalAlone(t *testing.T) {
	for _, strict := range []bool{false, true} {
		t.Run(fmt.Sprint("strict=", strict), func(t *testing.T) {
			tools, values := buildChartTools(t), fmt.Sprint(chartAuth, "strict: ", strict)
			original := installChart(t, tools.render(t, values))
			original.replace(original.podsOf("server")[0])
			primary := original.settle("a failover")
			wantTexts(t, original.ask(primary, "set", "order", "paid"), "OK")

			tools.namespace = "drill"
			drill := release{kube: original.newKube(t, tools.namespace, tools.render(t, values)), password: chartPassword}
			drill.copyVolumes(original, slices.Concat(original.podsOf("server"), original.podsOf("sentinel"))...)
			// The volumes are copied one after the other, so a replica's may have writes that the primary's lacks.
			drill.expected = "[set-aside]"
			front := drill.install().podsOf("front")[0]
			docker(t, "exec", front.id, "sh", "/config/cli.sh", "wait-healthy", "--timeout", "60")
			wantTexts(t, drill.ask(front, "getdel", "order"), "paid")
			if original.settle("the start of a copy") != primary {
				t.Error("the original has failed over")
			}
			wantTexts(t, original.ask(primary, "get", "order"), "paid")
			for _, p := range drill.pods {
				if strings.Contains(original.ask(primary, "client", "list"), "addr="+p.address+":") {
					t.Errorf("%s of the copy is connected to the original", p.name)
				}
			}
		})
	}
}

func (r release) copyVolumes(from release, pods ...*pod) {
	for _, p := range pods {
		docker(r.t, "run", "--rm", "--network", "none", "-v", from.volume(p, "data")+":/from",
			"-v", r.volume(p, "data")+":/data", p.container().Image, "cp", "-a", "/from/.", "/data")
	}
}

func TestChartPartialCopyKeepsItsData(t *testing.T) {
	tools := buildChartTools(t)
	original := installChart(t, tools.render(t, chartAuth))
	tools.namespace = "drill"
	drill := release{kube: original.newKube(t, tools.namespace, tools.render(t, chartAuth))}
	empty, restored := drill.podsOf("server")[0], drill.podsOf("server")[1]
	drill.copyVolumes(original, restored)
	drill.restart(append(drill.podsOf("sentinel"), empty)...)
	drill.start(restored)
	local(t, `timeout 180 docker wait "$0"; docker logs "$0" 2>&1 | grep "restore the volumes of all"`, restored.id)
}

func TestChartRestoresABackupWithTLS(t *testing.T) {
	tools, ca := buildChartTools(t), newAuthority(t)
	values := chartAuth + `strict: true
tls: {existingSecret: certs, requireClientCertificates: true}
backup: {enabled: true, existingClaim: backups}
`
	r := newRelease(t, tools.render(t, values))
	renew := func() tls.Certificate {
		cert := ca.issue(testenv.Identity{})
		r.put("Secret", "certs", "ca.crt", ca.read(ca.CAFile()))
		r.put("Secret", "certs", "tls.crt", ca.read(ca.CertFile("node")))
		r.put("Secret", "certs", "tls.key", ca.read(ca.KeyFile("node")))
		return cert
	}
	r.tls = ca.trust()
	r.tls.Certificates = []tls.Certificate{renew()}
	r = r.install()

	renewed := renew()
	for _, p := range r.pods {
		ca.awaitShown(renewed, p.endpoint(p.container().Ports[0].Name))
		for _, lacking := range []*tls.Config{nil, ca.trust()} {
			wantTexts(t, release{kube: r.kube, password: r.password, tls: lacking}.ask(p, "ping"), "error")
		}
	}
	r.roll(tools, values)

	front := r.podsOf("front")[0]
	wantTexts(t, r.ask(front, "set", "order", "paid"), "OK")
	r.runJob("db-valkey-backup")
	for _, p := range r.pods {
		r.kill(p)
		r.deleteVolumes(p)
	}
	r.restart(r.pods...)
	wantTexts(t, r.ask(front, "get", "order"), "nil")
	r.runJob("db-valkey-backup", "sh", "-c", "sh /config/cli.sh restore /backups/db.shop/mymaster-*.rdb --yes")
	wantTexts(t, r.ask(front, "get", "order"), "paid")
}

// formerCommit is the first release with a chart and a role. formerImage is built from it on first use.
const formerCommit, formerImage = "ff833b24", "valkey-test-0.4.0"

// formerRelease builds formerImage, and returns the folder of its source.
func formerRelease(t *testing.T) (dir string) {
	t.Helper()
	return buildRelease(t, formerCommit, formerImage)
}

// buildRelease makes the image of a commit unless Docker has it, and returns the folder of the source.
func buildRelease(t *testing.T, commit, image string) (dir string) {
	t.Helper()
	if exec.Command("git", "cat-file", "-e", commit).Run() != nil {
		t.Skip("SKIPPED: this checkout lacks the commit of a former release")
	}
	dir = t.TempDir()
	local(t, `git -C ../.. archive "$0" | tar -x -C "$1"`, commit, dir)
	local(t, `docker image inspect "$0" || IMAGE=$0 MODHOST=no "$1/dist/image/build"`, image, dir)
	return dir
}

func TestChartUpgradesFormerReleases(t *testing.T) {
	t.Run("0.4.0", func(t *testing.T) { upgradeChart(t, formerCommit, formerImage) })
	t.Run("0.5.0", func(t *testing.T) { upgradeChart(t, "a2466206", "valkey-test-0.5.0") })
	t.Run("0.6.0", func(t *testing.T) { upgradeChart(t, "bc332864", "valkey-test-0.6.0") })
	t.Run("0.7.0", func(t *testing.T) { upgradeChart(t, "9554e3dd", "valkey-test-0.7.0") })
}

func upgradeChart(t *testing.T, commit, image string) {
	t.Helper()
	needDocker(t)
	tools := buildChartTools(t)
	former := tools
	former.chart = buildRelease(t, commit, image) + "/dist/helm/valkey"
	before := former.render(t, chartAuth+"image: {repository: "+image+"}\nserver: {config: user former on >gone}")
	after := tools.render(t, chartAuth)
	for _, old := range before.ofKind("StatefulSet", "Deployment") {
		now := after.find(t, old.Kind, old.Metadata.Name).Spec
		if !bytes.Equal(now.Selector, old.Spec.Selector) || now.ServiceName != old.Spec.ServiceName ||
			now.PodManagementPolicy != old.Spec.PodManagementPolicy {
			t.Errorf("an immutable field of %s has changed", old.Metadata.Name)
		}
	}

	r := installChart(t, before)
	for _, p := range r.podsOf("server") {
		wantTexts(t, r.ask(p, "acl", "setuser", "added", "on", ">kept")+r.ask(p, "config", "rewrite"), "OKOK")
	}
	sentinel := r.podsOf("sentinel")[0]
	id := r.ask(sentinel, "sentinel", "myid")
	if log, ok := r.checkUpgrade(after); !ok {
		t.Fatalf("the upgrade check refuses the former release:\n%s", log)
	}
	r.store(after)
	r.replace(r.podsOf("server")[1], sentinel) // The restarted pods run the new chart's scripts in the old image.
	r.writer.check("restarts within the upgrade")
	r.update(after, func(*pod) {})
	r.settle("the upgrade")
	r.wantLogins(map[string]bool{"added kept": true, "former gone": false})
	wantTexts(t, r.ask(sentinel, "sentinel", "myid"), id)

	// This is what helm upgrade --reuse-values renders: the new templates without their new defaults.
	local(t, `cp -r "$0"/{templates,values.schema.json,upgrade-check.sh} "$1"`, chart, former.chart)
	former.render(t, chartAuth)
}
