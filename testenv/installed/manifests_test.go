//go:build dist

package installed

import (
	"bytes"
	"encoding/json"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

const chart = "../../dist/helm/valkey"

// manifest has the fields of Kubernetes' objects that the tests act on.
type manifest struct {
	Kind     string
	Metadata metadata
	Data     map[string]string
	Spec     struct {
		ServiceName, PodManagementPolicy string
		Replicas                         int
		Strategy                         struct{ RollingUpdate struct{ MaxUnavailable int } }
		// Selector is a map of labels in a Service, and has matchLabels in other kinds.
		Selector                 json.RawMessage
		PublishNotReadyAddresses bool
		Ports                    []struct {
			Name       string
			Port       int
			TargetPort json.RawMessage
		}
		Endpoints []struct {
			Port, Path    string
			Authorization struct{ Credentials struct{ Name, Key string } }
		}
		Template    podTemplate
		JobTemplate struct {
			Spec struct{ Template podTemplate }
		}
		VolumeClaimTemplates []struct {
			APIVersion, Kind string
			Metadata         metadata
		}
		Ingress, Groups json.RawMessage
	}
}

type metadata struct {
	Name                string
	Labels, Annotations map[string]string
}

type podTemplate struct {
	Metadata metadata
	Spec     struct {
		TerminationGracePeriodSeconds         int
		SecurityContext                       struct{ RunAsUser, RunAsGroup int }
		ServiceAccountName, PriorityClassName string
		Affinity, TopologySpreadConstraints   json.RawMessage
		Containers                            []container
		Volumes                               []struct {
			Name                  string
			ConfigMap             struct{ Name string }
			Secret                struct{ SecretName string }
			PersistentVolumeClaim struct{ ClaimName string }
		}
	}
}

type container struct {
	Image     string
	Command   []string
	Resources struct{ Requests, Limits map[string]string }
	Env       []struct {
		Name, Value string
		ValueFrom   struct{ FieldRef struct{ FieldPath string } }
	}
	EnvFrom []struct{ SecretRef struct{ Name string } }
	Ports   []struct {
		Name          string
		ContainerPort int
	}
	StartupProbe, LivenessProbe, ReadinessProbe *probe
	Lifecycle                                   struct {
		PreStop struct{ Exec struct{ Command []string } }
	}
	VolumeMounts []struct{ Name, MountPath string }
}

type probe struct {
	HTTPGet   struct{ Path, Port string }
	TCPSocket struct{ Port string }
	Exec      struct{ Command []string }
}

// selects tells whether the selector of a manifest matches labels.
func (m manifest) selects(labels map[string]string) bool {
	var selector struct{ MatchLabels map[string]string }
	_ = json.Unmarshal(m.Spec.Selector, &selector) // A selector that fails to parse selects nothing.
	if m.Kind == "Service" {
		_ = json.Unmarshal(m.Spec.Selector, &selector.MatchLabels)
	}
	for name, value := range selector.MatchLabels {
		if labels[name] != value {
			return false
		}
	}
	return len(selector.MatchLabels) > 0
}

type manifests []manifest

func (all manifests) ofKind(kinds ...string) manifests {
	return slices.DeleteFunc(slices.Clone(all), func(m manifest) bool { return !slices.Contains(kinds, m.Kind) })
}

func (all manifests) find(t *testing.T, kind, name string) manifest {
	t.Helper()
	i := slices.IndexFunc(all, func(m manifest) bool { return m.Kind == kind && m.Metadata.Name == name })
	if i < 0 {
		t.Fatalf("the chart has no %s %q", kind, name)
	}
	return all[i]
}

// chartTools render a chart for a namespace, with the helm and typecheck in dir.
type chartTools struct{ dir, chart, namespace string }

// buildChartTools builds helm and typecheck. The first build takes minutes, and would take twice as long with
// optimization.
func buildChartTools(t *testing.T) chartTools {
	t.Helper()
	const module, dir = "../../tools/pinned/helm", "../../bin/chart-tools"
	download := exec.Command("env", "GOWORK=off", "go", "-C", module, "mod", "download")
	if out, err := download.CombinedOutput(); err != nil {
		t.Skipf("SKIPPED: helm's modules cannot be downloaded: %s", tail(string(out)))
	}
	local(t, `GOWORK=off go -C "$0" build '-gcflags=all=-N -l -dwarf=false' -ldflags '-s -w' \
		-o "$PWD/$1/" tool ./typecheck`, module, dir)
	return chartTools{dir: dir, chart: chart, namespace: "shop"}
}

func (c chartTools) run(tool, input string, args ...string) (string, error) {
	cmd := exec.Command(filepath.Join(c.dir, tool), args...)
	var out, diagnostics bytes.Buffer
	cmd.Stdin = strings.NewReader(input)
	cmd.Stdout = &out
	cmd.Stderr = &diagnostics
	if err := cmd.Run(); err != nil {
		return out.String() + diagnostics.String(), err
	}
	return out.String(), nil
}

func (c chartTools) template(values string, options ...string) (string, error) {
	args := []string{"template", "db", c.chart, "--namespace", c.namespace, "--values", "-"}
	return c.run("helm", values, append(args, options...)...)
}

// render lints the chart with values in YAML, and returns its manifests if they fit Kubernetes' types.
func (c chartTools) render(t *testing.T, values string) (all manifests) {
	t.Helper()
	out, err := c.run("helm", values, "lint", "--strict", c.chart, "--values", "-")
	if err == nil {
		out, err = c.template(values)
	}
	if err == nil {
		out, err = c.run("typecheck", out)
	}
	if err == nil {
		err = json.Unmarshal([]byte(out), &all)
	}
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	return all
}
