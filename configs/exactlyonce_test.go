package configs

import (
	"os"
	"strings"
	"testing"
	"time"

	"valkey/internal/vfs"
)

// The places that cannot read the folder exactly-once, and so repeat it.
const (
	roleVariables = roleFolder + "vars/main.yaml"
	roleDefaults  = roleFolder + "defaults/main.yaml"
	composeFile   = "../dist/compose.yaml"
	composeNode   = "../dist/compose-node"
	manualPage    = "../docs/reference/exactly-once.md"
	guideFront    = "../docs/guide/connect.md"
	demoFront     = "../testenv/ha/front.go"
)

func readSource(t *testing.T, file string) string {
	t.Helper()
	data, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	return string(data)
}

// shippedFrontOptions returns the options of a front port, and the variable through which its unit takes them.
func shippedFrontOptions(t *testing.T) (variable, options string) {
	t.Helper()
	variable, options, _ = strings.Cut(readUnit(t, "exactly-once/front.conf")["[Service]Environment"], "=")
	if options == "" {
		t.Fatal("front.conf sets no options")
	}
	return variable, options
}

// wantRepeated looks for a text in a file, without the file's double quotes and with EXACTLY_ONCE=1.
func wantRepeated(t *testing.T, file, text string) {
	t.Helper()
	if !strings.Contains(strings.NewReplacer(`"`, "", "${EXACTLY_ONCE:-0}", "1").Replace(readSource(t, file)), text) {
		t.Errorf("%s lacks %q", file, text)
	}
}

func uncommentedLines(text string) (lines []string) {
	for line := range strings.Lines(text) {
		if !strings.HasPrefix(line, "#") {
			lines = append(lines, strings.TrimSpace(line))
		}
	}
	return lines
}

func TestExactlyOnceIsTheSameEverywhere(t *testing.T) {
	var role strings.Builder
	role.WriteString("valkey_exactly_once_settings:\n  server:\n")
	for _, line := range uncommentedLines(ExactlyOnceServer) {
		name, value, _ := strings.Cut(line, " ")
		role.WriteString("    " + name + ": " + value + "\n")
		wantRepeated(t, composeFile, "--"+name+", "+value+",")
		wantRepeated(t, manualPage, "`"+line+"`")
	}
	role.WriteString("  primary:\n")
	for _, line := range uncommentedLines(ExactlyOnceSentinel) {
		name, value, _ := strings.Cut(strings.TrimPrefix(line, "sentinel "), " mymaster ")
		role.WriteString("    " + name + ": " + value + "\n")
		wantRepeated(t, composeNode, "--"+line+" ")
		wantRepeated(t, manualPage, "`"+line+"`")
		wantRepeated(t, manualPage, "sentinel set mymaster "+name+" "+value+"\n")
	}
	wantRepeated(t, roleVariables, role.String()+"\n")
	// Only Ansible can evaluate these expressions, which testenv/installed has it do.
	const ifSwitchedOn = " if valkey_exactly_once | bool else "
	wantRepeated(t, roleVariables, "| combine(valkey_exactly_once_settings.server"+ifSwitchedOn)
	wantRepeated(t, roleVariables, "| combine(valkey_exactly_once_settings.primary"+ifSwitchedOn)
	wantRepeated(t, roleDefaults, "\nvalkey_front_port: {{ 6400"+ifSwitchedOn)
	wantRepeated(t, roleDefaults, "\nvalkey_strict: {{ valkey_exactly_once | bool or valkey_pair | bool }}\n")

	variable, options := shippedFrontOptions(t)
	wantRepeated(t, "valkey-sentinel-front@.service", " $"+variable+" ")
	for _, file := range []string{composeFile, manualPage, guideFront, demoFront} {
		wantRepeated(t, file, options)
	}
}

func TestIncludedRecoveryTimeYieldsToARewrite(t *testing.T) {
	fsys := vfs.NewMem()
	put(t, fsys, "/once.conf", ExactlyOnceSentinel)
	put(t, fsys, "/sentinel.conf", "include /once.conf\nsentinel monitor other 127.0.0.1 6380 2\n"+
		"sentinel monitor mymaster 127.0.0.1 6379 2\n")
	for _, want := range []time.Duration{1500 * time.Millisecond, 800 * time.Millisecond} {
		c, err := Load(Source{FS: fsys, Dir: "/", Args: []string{"/sentinel.conf"}, Sentinel: true})
		if err != nil {
			t.Fatal(err)
		}
		named, other := c.Sentinel.Primary("mymaster"), c.Sentinel.Primary("other")
		if named.RecoverWithin != want || other.RecoverWithin != 0 {
			t.Errorf("the recovery times are %v and %v, want %v and none", named.RecoverWithin, other.RecoverWithin, want)
		}
		named.RecoverWithin = 800 * time.Millisecond
		if err := c.Rewrite(fsys, "/sentinel.conf"); err != nil {
			t.Fatal(err)
		}
	}
}
