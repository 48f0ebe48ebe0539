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

// kube does with containers what Kubernetes does with the chart's manifests. Each pod that starts gets an address that
// none has had, and its name resolves only while it runs.
type kube struct {
	t         *testing.T
	manifests manifests
	network   string
	last      netip.Addr // of the pod that started last
	dir       string     // has a folder for each ConfigMap and Secret
	pods      []*pod
	endpoints sync.Map // of the service that follows the primary: the addresses of ready pods, by their names
}

type pod struct {
	name        string
	owner       manifest
	id, address string // while it runs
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

func newKube(t *testing.T, all manifests) *kube {
	t.Helper()
	needDocker(t)
	k := &kube{t: t, dir: t.TempDir(), network: "valkey-test-" + rand.Text()}
	// Docker lets a container choose its address only in a subnet that was named, so ask for a free one first.
	docker(t, "network", "create", k.network)
	subnet := docker(t, "network", "inspect", "-f", "{{(index .IPAM.Config 0).Subnet}}", k.network)
	docker(t, "network", "rm", k.network)
	docker(t, "network", "create", "--internal", "--subnet", subnet, k.network)
	k.last = netip.MustParsePrefix(subnet).Addr().Next()
	t.Cleanup(k.remove)
	k.store(all)
	for _, m := range all.ofKind("StatefulSet", "Deployment") {
		for i := range m.Spec.Replicas {
			k.pods = append(k.pods, &pod{name: fmt.Sprint(m.Metadata.Name, "-", i), owner: m})
		}
	}
	return k
}

func (k *kube) remove() {
	for _, p := range k.pods {
		if p.id != "" && k.t.Failed() {
			out, _ := exec.Command("docker", "logs", "--tail", "40", p.id).CombinedOutput()
			k.t.Logf("%s:\n%s", p.name, out)
		}
		k.kill(p)
		k.deleteVolumes(p)
	}
	docker(k.t, "network", "rm", k.network)
}

// store takes new manifests. As in Kubernetes, running pods see the new files.
func (k *kube) store(all manifests) {
	k.manifests = all
	for _, m := range all.ofKind("ConfigMap", "Secret") {
		dir := filepath.Join(k.dir, m.Kind, m.Metadata.Name)
		err := os.MkdirAll(dir, 0o755)
		for name, text := range m.Data {
			data := []byte(text)
			if m.Kind == "Secret" {
				data, _ = base64.StdEncoding.DecodeString(text) // typecheck has encoded it
			}
			err = errors.Join(err, os.WriteFile(filepath.Join(dir, name), data, 0o644))
		}
		if err != nil {
			k.t.Fatal(err)
		}
	}
}

func (k *kube) volume(p *pod, claim string) string { return k.network + "-" + claim + "-" + p.name }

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
	// Names that Docker does not know go to a name server that is not there.
	args := []string{
		"run", "-d", "--network", k.network, "--ip", p.address, "--dns", "127.0.0.1", "--hostname", p.name,
		"--user", fmt.Sprint(user.RunAsUser, ":", user.RunAsGroup), "--read-only", "--cap-drop", "ALL",
		"--security-opt", "no-new-privileges", "--no-healthcheck", "--entrypoint", c.Command[0],
	}
	if name := p.owner.Spec.ServiceName; name != "" {
		service := k.manifests.find(k.t, "Service", name)
		if service.Spec.PublishNotReadyAddresses && service.selects(p.owner.Spec.Template.Metadata.Labels) {
			args = append(args, "--network-alias", p.name+"."+name+"."+namespace+".svc.cluster.local")
		}
	}
	for _, v := range c.Env {
		if v.ValueFrom.FieldRef.FieldPath == "metadata.name" {
			v.Value = p.name
		}
		args = append(args, "-e", v.Name+"="+v.Value)
	}
	for _, m := range c.VolumeMounts {
		args = append(args, k.mount(p, m.Name, m.MountPath)...)
	}
	p.id = docker(k.t, slices.Concat(args, []string{c.Image}, c.Command[1:])...)
}

func (p *pod) passes(check *probe) bool {
	switch {
	case check == nil:
		return true
	case check.TCPSocket.Port != "":
		conn, err := net.DialTimeout("tcp", p.endpoint(check.TCPSocket.Port), time.Second)
		return err == nil && conn.Close() == nil
	}
	return httpStatus("http://"+p.endpoint(check.HTTPGet.Port)+check.HTTPGet.Path, "") == http.StatusOK
}

// httpStatus is 0 without an answer.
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

// waitAvailable waits until pods have passed all their probes for minReadySeconds.
func (k *kube) waitAvailable(pods ...*pod) {
	k.t.Helper()
	service := k.manifests.find(k.t, "Service", "db-valkey")
	failed := map[*pod]time.Time{}
	await(k.t, 3*time.Minute, "the pods are available", func() bool {
		available := true
		for _, p := range pods {
			c := p.container()
			ready := p.passes(c.StartupProbe) && p.passes(c.LivenessProbe) && p.passes(c.ReadinessProbe)
			if !ready || failed[p].IsZero() {
				failed[p] = time.Now()
			}
			if ready && service.selects(p.owner.Spec.Template.Metadata.Labels) {
				k.endpoints.Store(p.name, p.endpoint(strings.Trim(string(service.Spec.Ports[0].TargetPort), `"`)))
			}
			available = available && ready && time.Since(failed[p]).Seconds() >= float64(p.owner.Spec.MinReadySeconds)
		}
		return available
	})
}

// dial connects to the service that follows the primary.
func (k *kube) dial(ctx context.Context, network, _ string) (net.Conn, error) {
	for _, address := range k.endpoints.Range {
		return (&net.Dialer{Timeout: time.Second}).DialContext(ctx, network, address.(string))
	}
	return nil, errors.New("the service has no endpoint")
}

// kill ends a pod without its hook, as the loss of its node does.
func (k *kube) kill(p *pod) {
	k.endpoints.Delete(p.name)
	if p.id != "" {
		docker(k.t, "rm", "-f", "-v", p.id)
	}
	p.id = ""
}

// terminate runs a pod's hook, calls then, and sends SIGTERM. The hook and the program must both succeed.
func (k *kube) terminate(p *pod, then func(*pod)) {
	k.endpoints.Delete(p.name)
	if hook := p.container().Lifecycle.PreStop.Exec.Command; hook != nil {
		docker(k.t, append([]string{"exec", p.id}, hook...)...)
	}
	then(p)
	docker(k.t, "stop", "-t", strconv.Itoa(p.owner.Spec.Template.Spec.TerminationGracePeriodSeconds), p.id)
	if code := docker(k.t, "inspect", "-f", "{{.State.ExitCode}}", p.id); code != "0" {
		k.t.Errorf("%s exits with %s", p.name, code)
	}
	k.kill(p)
}

// update replaces the pods whose templates have changed: one of each set at a time, from the highest number down, and
// the sets side by side. It returns their number.
func (k *kube) update(all manifests, afterHook func(*pod)) (replaced int) {
	k.store(all)
	for {
		var round []*pod
		for _, p := range slices.Backward(k.pods) {
			owner := all.find(k.t, p.owner.Kind, p.owner.Metadata.Name)
			busy := round != nil && round[len(round)-1].owner.Metadata.Name == owner.Metadata.Name
			if !busy && !reflect.DeepEqual(owner.Spec.Template, p.owner.Spec.Template) {
				k.terminate(p, afterHook)
				p.owner = owner
				round = append(round, p)
			}
		}
		if round == nil {
			return replaced
		}
		for _, p := range round {
			k.start(p)
		}
		k.waitAvailable(round...)
		replaced += len(round)
	}
}
