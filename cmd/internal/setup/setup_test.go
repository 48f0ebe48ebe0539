package setup

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"valkey/configs"
	"valkey/internal/vfs"
)

// fake returns a host in a temporary folder. It records commands instead of running them, but creates the folders that
// they would.
func fake(t *testing.T) (h host, ran *[]string) {
	t.Helper()
	ran = new([]string)
	h = host{root: t.TempDir(), exe: "/usr/local/bin/valkey-server", out: io.Discard}
	h.run = func(name string, args ...string) error {
		*ran = append(*ran, strings.ReplaceAll(name+" "+strings.Join(args, " "), h.root, ""))
		switch name {
		case "id":
			return errors.New("no such user")
		case "install":
			return os.MkdirAll(args[len(args)-1], 0o755)
		}
		return nil
	}
	for _, dir := range []string{"/etc/systemd/system", "/run/systemd/system"} {
		if err := os.MkdirAll(h.path(dir), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	return h, ran
}

func TestSetupAndUndo(t *testing.T) {
	h, ran := fake(t)
	if err := h.setup([]string{"--port", "7000", "--log", "/var/log/valkey/7000.log"}, nil); err != nil {
		t.Fatal(err)
	}
	want := []string{
		"id -u valkey",
		"useradd --system --user-group --home-dir /var/lib/valkey/7000 --shell /usr/sbin/nologin valkey",
		"install -d -o valkey -g valkey -m 750 /etc/valkey",
		"install -d -o valkey -g valkey -m 750 /var/lib/valkey/7000",
		"install -d -o valkey -g valkey -m 750 /var/log/valkey",
		"chown valkey:valkey /etc/valkey/valkey-7000.conf",
		"chown valkey:valkey /var/log/valkey/7000.log",
		"systemctl daemon-reload",
		"systemctl enable --now valkey-7000.service",
	}
	if !slices.Equal(*ran, want) {
		t.Errorf("ran:\n%s", strings.Join(*ran, "\n"))
	}

	unit, err := os.ReadFile(h.path("/etc/systemd/system/valkey-7000.service"))
	if err != nil {
		t.Fatal(err)
	}
	for _, line := range []string{
		"ExecStart=/usr/local/bin/valkey-server /etc/valkey/valkey-7000.conf --supervised systemd --daemonize no",
		"ReadWritePaths=/etc/valkey /var/lib/valkey/7000 /var/log/valkey",
		"NoNewPrivileges=yes",
	} {
		if !strings.Contains(string(unit), "\n"+line+"\n") {
			t.Errorf("the unit lacks %q:\n%s", line, unit)
		}
	}
	text, err := os.ReadFile(h.path("/etc/valkey/valkey-7000.conf"))
	if err != nil {
		t.Fatal(err)
	}
	fsys := vfs.NewMem()
	for _, dir := range []string{"/var/lib/valkey/7000", "/var/log/valkey"} {
		if err := fsys.MkdirAll(dir, 0o755); err != nil {
			t.Fatal(err)
		}
	}
	c, err := configs.Load(configs.Source{FS: fsys, Dir: "/", Args: []string{"-"}, Stdin: strings.NewReader(string(text))})
	if err != nil || c.Port != 7000 || c.Logfile != "/var/log/valkey/7000.log" ||
		c.ShutdownOnSigterm != configs.ShutdownFailover {
		t.Errorf("%v from\n%s", err, text)
	}

	if err := h.setup([]string{"--port", "7000"}, nil); err == nil {
		t.Error("a second setup replaces the first")
	}
	if err := h.setup([]string{"--undo", "--port", "7000"}, nil); err != nil {
		t.Fatal(err)
	}
	left, err := filepath.Glob(h.root + "/etc/*/*/*7000*")
	if more, _ := filepath.Glob(h.root + "/etc/*/*7000*"); err != nil || len(left)+len(more) != 0 {
		t.Error("left:", left, more)
	}
}

func TestQuestions(t *testing.T) {
	h, _ := fake(t)
	if err := h.setup([]string{"--user", "me"}, strings.NewReader("7001\n\n\n/srv/data\n\n")); err != nil {
		t.Fatal(err)
	}
	unit, err := os.ReadFile(h.path("/etc/systemd/system/valkey-7001.service"))
	if err != nil || !strings.Contains(string(unit), "\nUser=me\n") || !strings.Contains(string(unit), "=/srv/data\n") {
		t.Errorf("%v:\n%s", err, unit)
	}
	if err := h.setup(nil, strings.NewReader("7002\n")); err == nil {
		t.Error("input that ends is taken for answers")
	}
}

func TestRefused(t *testing.T) {
	for _, args := range []string{
		"--port 0", "--port 65536", "--port x", "--data relative", "--config /etc/a%b", "--unit ../x", "--user -x", "now",
		"--undo", "--undo --unit other",
	} {
		h, _ := fake(t)
		if err := os.WriteFile(h.path("/etc/systemd/system/other.service"), []byte("[Unit]\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		if err := h.setup(strings.Fields(args), nil); err == nil {
			t.Errorf("setup %s is taken", args)
		}
	}
	h, _ := fake(t)
	h.exe = "/tmp/valkey-server"
	if err := h.setup(nil, nil); err == nil {
		t.Error("a program that the service cannot see is taken")
	}
}
