package configs

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"text/template"

	"go.yaml.in/yaml/v3"
)

const (
	chartFolder = "../dist/helm/valkey/"
	roleFolder  = "../dist/ansible/roles/valkey/"
)

// renderChart returns one of the chart's files, for its default values and the switch. Helm takes minutes to compile,
// so this uses Go's templates as Helm does, with the few functions that these files call.
func renderChart(t *testing.T, file string, exactlyOnce bool) string {
	t.Helper()
	var values map[string]any
	if err := yaml.Unmarshal([]byte(readSource(t, chartFolder+"values.yaml")), &values); err != nil {
		t.Fatal(err)
	}
	values["exactlyOnce"] = exactlyOnce
	chart := template.New("chart")
	include := func(name string, data any) (string, error) {
		var out strings.Builder
		err := chart.ExecuteTemplate(&out, name, data)
		return out.String(), err
	}
	unused := func(...any) (string, error) { return "", errors.ErrUnsupported }
	chart.Funcs(template.FuncMap{
		"include": include, "regexFind": unused, "fail": unused, "trim": unused,
		"list": func(items ...any) []any { return items },
		"int":  func(n int) int { return n },
		"add1": func(n int) int { return n + 1 },
		"sub":  func(a, b int) int { return a - b },
		"div":  func(a, b int) int { return a / b },
		"max":  func(a, b int) int { return max(a, b) },
	})
	const others = `{{ define "valkey.hosts" }}localhost{{ end }}{{ define "valkey.bytes" }}0{{ end }}`
	if _, err := chart.Parse(readSource(t, chartFolder+"templates/_config.tpl") + others); err != nil {
		t.Fatal(err)
	}
	text, err := include("valkey."+file, map[string]any{"Values": values})
	if err != nil {
		t.Fatal(err)
	}
	return text
}

// overridden returns the lines of shipped that are not the last of their directive in config.
func overridden(shipped, config string) []string {
	lines := uncommentedLines(config)
	slices.Reverse(lines)
	return slices.DeleteFunc(uncommentedLines(shipped), func(want string) bool {
		directive := want[:strings.LastIndex(want, " ")+1]
		last := slices.IndexFunc(lines, func(line string) bool { return strings.HasPrefix(line, directive) })
		return last >= 0 && lines[last] == want
	})
}

func TestChartSwitchesExactlyOnce(t *testing.T) {
	for file, shipped := range map[string]string{"server.conf": ExactlyOnceServer, "sentinel.conf": ExactlyOnceSentinel} {
		if lacking := overridden(shipped, renderChart(t, file, true)); len(lacking) > 0 {
			t.Errorf("with exactlyOnce, %s lacks %q", file, lacking)
		}
		if len(overridden(shipped, renderChart(t, file, false))) == 0 {
			t.Errorf("without exactlyOnce, %s has all its settings", file)
		}
	}
}

// wantFrontOptions runs a command that prints a front port's options, which must include the shipped ones.
func wantFrontOptions(t *testing.T, cmd *exec.Cmd) {
	t.Helper()
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	_, options := shippedFrontOptions(t)
	for option := range strings.FieldsSeq(options) {
		if !slices.Contains(strings.Fields(string(out)), option) {
			t.Errorf("the front port starts without %s: %s", option, out)
		}
	}
}

func TestChartsFrontPortHasExactlyOnce(t *testing.T) {
	dir := t.TempDir()
	unmounted := strings.NewReplacer("/config/", "./", "/secret/", "./", "/tls/", "./")
	for name, text := range map[string]string{
		"front.sh":        readSource(t, chartFolder+"scripts/front.sh"),
		"common.sh":       readSource(t, chartFolder+"scripts/common.sh"),
		"fleet.sh":        renderChart(t, "fleet.sh", true),
		"password":        "secret",
		"valkey-sentinel": "#!/bin/sh\n" + `if [ "$1" = --help ]; then echo --keep-sessions; else echo "$@"; fi`,
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(unmounted.Replace(text)), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	cmd := exec.Command("sh", "front.sh")
	cmd.Dir = dir
	cmd.Env = append(os.Environ(), "PATH="+dir+":"+os.Getenv("PATH"))
	wantFrontOptions(t, cmd)
}

// printRoleFront prints the options that the role gives a front port.
const printRoleFront = `
import shlex, fleet, frontport, memberfront
address = "127.0.0.1"
own = fleet.Fleet("mymaster", [address], [address], address, {"sentinel": 26379}, {"sentinel": ""}, False, 0)
wanted = {"front": {"port": 6400, "options": ""}, "cluster": False, "shards": 1,
          "primary": {"down-after-milliseconds": 5000, frontport.RECOVERY_TIME: 1500}}
environment = memberfront.MemberFront(own, wanted, address).environment()
print(dict(line.split("=", 1) for line in shlex.split(environment))["OPTIONS"])
`

func TestRolesFrontPortHasExactlyOnce(t *testing.T) {
	if _, err := exec.LookPath("python3"); err != nil {
		t.Skip("SKIPPED: python3 is not installed")
	}
	cmd := exec.Command("python3", "-c", printRoleFront)
	cmd.Dir = t.TempDir()
	// The cache of test results notices a change only in files that this process has read.
	if err := os.CopyFS(cmd.Dir, os.DirFS(roleFolder+"files")); err != nil {
		t.Fatal(err)
	}
	wantFrontOptions(t, cmd)
}
