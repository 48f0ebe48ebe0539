//go:build dist

package installed

import (
	"context"
	"crypto/rand"
	"encoding/base64"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"
)

// cluster is a simulated Kubernetes network with a name server. Each pod that starts gets a never-used address.
type cluster struct {
	network string
	// last is the address of the pod that started last.
	last       netip.Addr
	names      *nameServer
	resolvConf string
}

// kube simulates Kubernetes for one namespace: it runs the chart's manifests as plain containers.
type kube struct {
	*cluster
	t         *testing.T
	namespace string
	manifests manifests
	// dir has a folder for each ConfigMap and Secret.
	dir  string
	pods []*pod
	// endpoints maps the name of each ready front port pod to its address.
	endpoints sync.Map
}

type pod struct {
	name  string
	owner manifest
	// id and address are set while the pod runs.
	id, address string
}

func (p *pod) container() container { return p.owner.Spec.Template.Spec.Containers[0] }

// endpoint returns the address of a named port.
func (p *pod) endpoint(name string) string {
	for _, port := range p.container().Ports {
		if port.Name == name {
			return net.JoinHostPort(p.address, strconv.Itoa(port.ContainerPort))
		}
	}
	return "no port " + name
}

func newCluster(t *testing.T) *cluster {
	t.Helper()
	needDocker(t)
	c := &cluster{network: "valkey-test-" + rand.Text(), resolvConf: filepath.Join(t.TempDir(), "resolv.conf")}
	// Docker lets a container choose its address only in a subnet that was named, so ask for a free one first.
	docker(t, "network", "create", c.network)
	subnet := docker(t, "network", "inspect", "-f", "{{(index .IPAM.Config 0).Subnet}}", c.network)
	docker(t, "network", "rm", c.network)
	docker(t, "network", "create", "--internal", "--subnet", subnet, c.network)
	t.Cleanup(func() {
		docker(t, "network", "rm", c.network)
		local(t, `docker volume ls -q -f "name=$0" | xargs -r docker volume rm`, c.network)
	})
	c.last = netip.MustParsePrefix(subnet).Addr().Next() // This machine has the first address.
	c.names = startNameServer(t, c.last)
	local(t, `echo "nameserver $0" >"$1"; chmod 644 "$1"`, c.last.String(), c.resolvConf)
	return c
}

func (c *cluster) newKube(t *testing.T, namespace string, all manifests) *kube {
	t.Helper()
	k := &kube{cluster: c, t: t, namespace: namespace, dir: t.TempDir()}
	t.Cleanup(k.remove)
	k.store(all)
	k.scale()
	return k
}

// scale ends the pods that the manifests no longer have, and returns the new ones, which have yet to start.
func (k *kube) scale() (added []*pod) {
	var wanted []*pod
	for _, m := range k.manifests.ofKind("StatefulSet", "Deployment") {
		for i := range m.Spec.Replicas {
			p := &pod{name: fmt.Sprint(m.Metadata.Name, "-", i), owner: m}
			if at := slices.IndexFunc(k.pods, func(o *pod) bool { return o.name == p.name }); at >= 0 {
				p = k.pods[at]
			} else {
				added = append(added, p)
			}
			wanted = append(wanted, p)
		}
	}
	k.terminate(func(*pod) {}, slices.DeleteFunc(k.pods, func(p *pod) bool { return slices.Contains(wanted, p) })...)
	k.pods = wanted
	return added
}

func (k *kube) remove() {
	for _, p := range k.pods {
		if p.id != "" && k.t.Failed() {
			out, _ := exec.Command("docker", "logs", "--tail", "40", p.id).CombinedOutput()
			k.t.Logf("%s:\n%s", p.name, out)
		}
		k.kill(p)
	}
}

// store installs new manifests. As in Kubernetes, running pods see the new files.
func (k *kube) store(all manifests) {
	k.manifests = all
	for _, m := range all.ofKind("ConfigMap", "Secret") {
		for key, text := range m.Data {
			if m.Kind == "Secret" {
				data, _ := base64.StdEncoding.DecodeString(text) // typecheck has encoded the text, so it decodes.
				text = string(data)
			}
			k.put(m.Kind, m.Metadata.Name, key, text)
		}
	}
}

// put replaces one key of a ConfigMap or Secret.
func (k *kube) put(kind, name, key, text string) {
	file := filepath.Join(k.dir, kind, name, key)
	if err := errors.Join(os.MkdirAll(filepath.Dir(file), 0o755), os.WriteFile(file+"~", []byte(text), 0o644),
		os.Rename(file+"~", file)); err != nil {
		k.t.Fatal(err)
	}
}

func (k *kube) volume(p *pod, claim string) string {
	return strings.Join([]string{k.network, k.namespace, claim, p.name}, "-")
}

func (k *kube) hostOf(p *pod) string {
	return p.name + "." + p.owner.Spec.ServiceName + "." + k.namespace + ".svc.cluster.local"
}

func (k *kube) deleteVolumes(p *pod) {
	for _, claim := range p.owner.Spec.VolumeClaimTemplates {
		docker(k.t, "volume", "rm", "-f", k.volume(p, claim.Metadata.Name))
	}
}

func (k *kube) mount(p *pod, name, path string) []string {
	for _, v := range p.owner.Spec.Template.Spec.Volumes {
		switch {
		case v.Name != name:
		case v.ConfigMap.Name != "":
			return []string{"-v", filepath.Join(k.dir, "ConfigMap", v.ConfigMap.Name) + ":" + path + ":ro"}
		case v.Secret.SecretName != "":
			return []string{"-v", filepath.Join(k.dir, "Secret", v.Secret.SecretName) + ":" + path + ":ro"}
		case v.PersistentVolumeClaim.ClaimName != "":
			volume := k.network + "-" + v.PersistentVolumeClaim.ClaimName
			// A volume that is first mounted at /data becomes owned by the image's user, as it would by fsGroup.
			docker(k.t, "run", "--rm", "--network", "none", "-v", volume+":/data", p.container().Image, "true")
			return []string{"-v", volume + ":" + path}
		default:
			return []string{"--tmpfs", path + ":mode=1777"}
		}
	}
	return []string{"-v", k.volume(p, name) + ":" + path}
}

func (k *kube) start(p *pod) {
	k.last = k.last.Next()
	p.address = k.last.String()
	c, user := p.container(), p.owner.Spec.Template.Spec.SecurityContext
	args := []string{
		"run", "-d", "--network", k.network, "--ip", p.address, "--hostname", p.name,
		"-v", k.resolvConf + ":/etc/resolv.conf:ro",
		"--user", fmt.Sprint(user.RunAsUser, ":", user.RunAsGroup), "--read-only", "--cap-drop", "ALL",
		"--security-opt", "no-new-privileges", "--no-healthcheck", "--entrypoint", c.Command[0],
	}
	if name := p.owner.Spec.ServiceName; name != "" {
		service := k.manifests.find(k.t, "Service", name)
		if service.Spec.PublishNotReadyAddresses && service.selects(p.owner.Spec.Template.Metadata.Labels) {
			args = append(args, "--add-host", k.hostOf(p)+":"+p.address)
			k.names.records.Store(k.hostOf(p)+".", k.last)
		}
	}
	for _, v := range c.Env {
		if v.ValueFrom.FieldRef.FieldPath == "metadata.name" {
			v.Value = p.name
		}
		args = append(args, "-e", v.Name+"="+v.Value)
	}
	for _, source := range c.EnvFrom {
		args = append(args, k.variablesOf(source.SecretRef.Name)...)
	}
	for _, m := range c.VolumeMounts {
		args = append(args, k.mount(p, m.Name, m.MountPath)...)
	}
	p.id = docker(k.t, slices.Concat(args, []string{c.Image}, c.Command[1:])...)
}

// variablesOf returns the options of docker run that make a variable of each key of a secret.
func (k *kube) variablesOf(secret string) (options []string) {
	folder := filepath.Join(k.dir, "Secret", secret)
	keys, err := os.ReadDir(folder)
	if err != nil {
		k.t.Fatal(err)
	}
	for _, key := range keys {
		value, err := os.ReadFile(filepath.Join(folder, key.Name()))
		if err != nil {
			k.t.Fatal(err)
		}
		options = append(options, "-e", key.Name()+"="+string(value))
	}
	return options
}

func (p *pod) passes(check *probe) bool {
	switch {
	case check == nil:
		return true
	case check.Exec.Command != nil:
		return exec.Command("docker", append([]string{"exec", p.id}, check.Exec.Command...)...).Run() == nil
	case check.TCPSocket.Port != "":
		conn, err := net.DialTimeout("tcp", p.endpoint(check.TCPSocket.Port), time.Second)
		return err == nil && conn.Close() == nil
	}
	return httpStatus("http://"+p.endpoint(check.HTTPGet.Port)+check.HTTPGet.Path, "") == http.StatusOK
}

// httpStatus returns the status of a GET of url, or 0 if there is no answer.
func httpStatus(url, token string) int {
	request, err := http.NewRequest(http.MethodGet, url, nil)
	if err != nil {
		return 0
	}
	request.Header.Set("Authorization", "Bearer "+token)
	response, err := (&http.Client{Timeout: 3 * time.Second}).Do(request)
	if err != nil {
		return 0
	}
	defer response.Body.Close()
	return response.StatusCode
}

// waitReady waits until pods have passed all their probes. It ignores minReadySeconds, as evictions do.
func (k *kube) waitReady(pods ...*pod) {
	k.t.Helper()
	service := k.manifests.find(k.t, "Service", "db-valkey")
	for _, p := range pods {
		c := p.container()
		await(k.t, 3*time.Minute, p.name+" is ready", func() bool {
			return p.passes(c.StartupProbe) && p.passes(c.LivenessProbe) && p.passes(c.ReadinessProbe)
		})
		if service.selects(p.owner.Spec.Template.Metadata.Labels) {
			k.endpoints.Store(p.name, p.endpoint(strings.Trim(string(service.Spec.Ports[0].TargetPort), `"`)))
		}
	}
}

// runJob runs a pod of a CronJob to its end, with another command if one is given.
func (k *kube) runJob(name string, command ...string) {
	k.t.Helper()
	p := &pod{name: name, owner: k.manifests.find(k.t, "CronJob", name)}
	p.owner.Spec.Template = p.owner.Spec.JobTemplate.Spec.Template
	if command != nil {
		c := p.container()
		c.Command = command
		p.owner.Spec.Template.Spec.Containers = []container{c}
	}
	if log, ok := k.complete(p); !ok {
		k.t.Fatalf("%s has failed:\n%s", name, log)
	}
}

// complete runs a job's pod to its end.
func (k *kube) complete(p *pod) (log string, ok bool) {
	k.start(p)
	defer k.kill(p)
	code := docker(k.t, "wait", p.id)
	out, _ := exec.Command("docker", "logs", p.id).CombinedOutput() // An error shows in the log.
	return string(out), code == "0"
}

// checkUpgrade runs the pre-upgrade hook of new manifests, while the current manifests' objects still exist.
func (k *kube) checkUpgrade(all manifests) (log string, ok bool) {
	k.t.Helper()
	job := all.find(k.t, "Job", "db-valkey-upgrade-check")
	if hook := job.Metadata.Annotations["helm.sh/hook"]; hook != "pre-upgrade" {
		k.t.Errorf("the check is a hook for %q", hook)
	}
	return k.complete(&pod{name: job.Metadata.Name, owner: job})
}

// dial connects to the service that follows the primary.
func (k *kube) dial(ctx context.Context, network, _ string) (net.Conn, error) {
	for _, address := range k.endpoints.Range {
		return (&net.Dialer{Timeout: time.Second}).DialContext(ctx, network, address.(string))
	}
	return nil, errors.New("the service has no endpoint")
}

// kill ends a pod without its preStop hook, as the loss of its node does.
func (k *kube) kill(p *pod) {
	k.endpoints.Delete(p.name)
	if p.id != "" {
		docker(k.t, "rm", "-f", "-v", p.id)
	}
	k.names.records.Delete(k.hostOf(p) + ".")
	p.id = ""
}

// runHook runs a pod's stop hook, and returns its output.
func (k *kube) runHook(p *pod) string {
	k.endpoints.Delete(p.name)
	hook := p.container().Lifecycle.PreStop.Exec.Command
	if hook == nil {
		return ""
	}
	out, err := exec.Command("docker", append([]string{"exec", p.id}, hook...)...).CombinedOutput()
	if err != nil {
		k.t.Errorf("the hook of %s: %v\n%s", p.name, err, out)
	}
	return string(out)
}

// stop sends SIGTERM, after which the pod must exit with status 0.
func (k *kube) stop(p *pod) {
	docker(k.t, "stop", "-t", strconv.Itoa(p.owner.Spec.Template.Spec.TerminationGracePeriodSeconds), p.id)
	if code := docker(k.t, "inspect", "-f", "{{.State.ExitCode}}", p.id); code != "0" {
		k.t.Errorf("%s exits with %s", p.name, code)
	}
	k.kill(p)
}

// terminate deletes pods together. All preStop hooks end before any pod stops, so that no hook waits for another pod to
// come back.
func (k *kube) terminate(afterHook func(*pod), pods ...*pod) {
	var hooks sync.WaitGroup
	for _, p := range pods {
		hooks.Go(func() {
			if out := k.runHook(p); strings.Contains(out, "although") {
				k.t.Logf("the hook of %s has not seen a healthy fleet:\n%s", p.name, out)
			}
		})
	}
	hooks.Wait()
	for _, p := range pods {
		afterHook(p)
		k.stop(p)
	}
}

// update runs the upgrade check, scales, and replaces the pods whose templates have changed: one pod of each
// StatefulSet at a time, from the highest ordinal down, with the sets in parallel. It returns the number of pods
// replaced.
func (k *kube) update(all manifests, afterHook func(*pod)) (replaced int) {
	if log, ok := k.checkUpgrade(all); !ok || !strings.Contains(log, "is healthy") {
		k.t.Fatalf("the upgrade check does not find the fleet healthy:\n%s", log)
	}
	k.store(all)
	added := k.scale()
	for _, p := range added {
		k.start(p)
	}
	k.waitReady(added...)
	for {
		var round []*pod
		for _, p := range slices.Backward(k.pods) {
			owner := all.find(k.t, p.owner.Kind, p.owner.Metadata.Name)
			busy := round != nil && round[len(round)-1].owner.Metadata.Name == owner.Metadata.Name
			if !busy && !reflect.DeepEqual(owner.Spec.Template, p.owner.Spec.Template) {
				round = append(round, p)
			}
		}
		if round == nil {
			return replaced
		}
		k.terminate(afterHook, round...)
		for _, p := range round {
			p.owner = all.find(k.t, p.owner.Kind, p.owner.Metadata.Name)
			k.start(p)
		}
		k.waitReady(round...)
		replaced += len(round)
	}
}
