package configs

import (
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"valkey/internal/vfs"
)

// TestUnits checks the systemd units: each starts its program with valid arguments, is notified when it is ready, and
// lets it write where it has to.
func TestUnits(t *testing.T) {
	for _, unit := range []string{"valkey-server", "valkey-server@", "valkey-sentinel", "valkey-sentinel@"} {
		settings := readUnit(t, unit+".service")
		words := strings.Fields(settings["[Service]ExecStart"])
		program := strings.TrimSuffix(unit, "@")
		if settings["[Service]Type"] != "notify" || path.Base(words[0]) != program || settings["[Install]WantedBy"] == "" {
			t.Errorf("%s: %v", unit, settings)
		}
		fsys := vfs.NewMem()
		put(t, fsys, words[1], "dir /\n")
		c, err := Load(Source{
			FS: fsys, Dir: settings["[Service]WorkingDirectory"], Args: words[1:], Sentinel: program == "valkey-sentinel",
		})
		if err != nil || c.Supervised != SupervisedSystemd || c.Daemonize {
			t.Errorf("%s: its arguments are refused, or it is not supervised (%v)", unit, err)
		}
		writable := strings.Fields(strings.ReplaceAll(settings["[Service]ReadWritePaths"], "-/", "/"))
		for dir := range strings.FieldsSeq(settings["[Service]StateDirectory"]) {
			writable = append(writable, "/var/lib/"+dir)
		}
		for _, dir := range []string{path.Dir(words[1]), settings["[Service]WorkingDirectory"]} {
			if !slices.Contains(writable, dir) {
				t.Errorf("%s: cannot write in %s", unit, dir)
			}
		}
	}
}

// TestEveryUnitOutlastsALateAddress: so that a service survives an IP address that is configured late, every unit must
// restart without a limit, and its sandbox must allow listing the addresses.
func TestEveryUnitOutlastsALateAddress(t *testing.T) {
	files, err := filepath.Glob("*.service")
	if err != nil || len(files) == 0 {
		t.Fatal(files, err)
	}
	for _, file := range files {
		settings := readUnit(t, file)
		if settings["[Service]Restart"] == "" || settings["[Unit]StartLimitIntervalSec"] != "0" {
			t.Errorf("%s stops restarting", file)
		}
		if !strings.Contains(settings["[Service]RestrictAddressFamilies"], "AF_NETLINK") {
			t.Errorf("%s forbids netlink", file)
		}
	}
}

func TestRestartDropInHasTheUnitsPause(t *testing.T) {
	want := "VALKEY_RESTART_PAUSE=" + readUnit(t, "valkey-server.service")["[Service]RestartSec"]
	if got := readUnit(t, "exactly-once/restart.conf")["[Service]Environment"]; got != want {
		t.Errorf("the drop-in sets %s, want %s", got, want)
	}
}

// TestInstances compares each template unit (name@.service) with its plain unit: they may differ only in names.
func TestInstances(t *testing.T) {
	for _, unit := range []string{"valkey-server", "valkey-sentinel"} {
		t.Run(unit, func(t *testing.T) { compareUnits(t, readUnit(t, unit+".service"), readUnit(t, unit+"@.service")) })
	}
}

func compareUnits(t *testing.T, one, several map[string]string) {
	t.Helper()
	for name, value := range several {
		value = strings.NewReplacer(" (%i)", "", " valkey/%i", "", " valkey-sentinel/%i", "", "-%i", "").Replace(value)
		if value != one[name] {
			t.Errorf("%s is %q for several servers, %q for one", name, value, one[name])
		}
	}
	delete(one, "[Install]Alias")
	if len(one) != len(several) {
		t.Errorf("%d settings for one server, %d for several", len(one), len(several))
	}
}

// readUnit returns the settings of a unit, keyed by section and name. A setting with several lines has all of them.
func readUnit(t *testing.T, file string) map[string]string {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	settings, section := map[string]string{}, ""
	for line := range strings.Lines(string(text)) {
		line = strings.TrimSpace(line)
		if strings.HasPrefix(line, "[") {
			section = line
		}
		if name, value, found := strings.Cut(line, "="); found && line[0] != '#' {
			settings[section+name] = strings.TrimSpace(settings[section+name] + " " + value)
		}
	}
	return settings
}

// TestThreeVMs loads the configuration files shown in docs/reference/packages.md.
func TestThreeVMs(t *testing.T) {
	text, err := os.ReadFile("../docs/reference/packages.md")
	if err != nil {
		t.Fatal(err)
	}
	loaded := 0
	for i, block := range strings.Split(string(text), "\n```") {
		if i%2 == 0 || !strings.HasPrefix(block, "\n") {
			continue
		}
		fsys := vfs.NewMem()
		put(t, fsys, "/usr/share/valkey/exactly-once/valkey.conf", ExactlyOnceServer)
		put(t, fsys, "/usr/share/valkey/exactly-once/sentinel.conf", ExactlyOnceSentinel)
		put(t, fsys, "/etc/x.conf", block)
		sentinel := strings.Contains(block, "\nsentinel ")
		for _, dir := range []string{"/var/lib/valkey", "/var/lib/valkey-sentinel"} {
			if err := fsys.MkdirAll(dir, 0o755); err != nil {
				t.Fatal(err)
			}
		}
		if _, err := Load(Source{FS: fsys, Dir: "/", Args: []string{"/etc/x.conf"}, Sentinel: sentinel}); err != nil {
			t.Errorf("%v in%s", err, block)
		}
		loaded++
	}
	if loaded != 2 {
		t.Errorf("%d configurations found", loaded)
	}
}
