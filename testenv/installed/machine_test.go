//go:build dist

package installed

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"valkey/testenv"
)

// packages is where `make packages` puts them.
const packages = "../../bin/packages"

// machine is a container that runs systemd as a Debian system does.
type machine struct {
	t  *testing.T
	id string
}

// boot starts a machine with a release of Debian and the packages in /packages.
func boot(t *testing.T, suite string) machine {
	t.Helper()
	needDocker(t)
	image := debian(t, suite)
	// systemd wants a group tree of its own; units with PrivateUsers and ProtectProc want to see its processes.
	id := docker(t, "run", "-d", "--cap-add", "SYS_ADMIN", "--cap-add", "SYS_PTRACE", "--cgroupns", "private",
		"--security-opt", "seccomp=unconfined", "--security-opt", "apparmor=unconfined", "-e", "container=docker",
		"--tmpfs", "/run:exec", "--tmpfs", "/tmp:exec", image, "sh", "-c",
		"umount -R /sys/fs/cgroup; mount -t cgroup2 none /sys/fs/cgroup; exec /lib/systemd/systemd")
	t.Cleanup(func() { docker(t, "rm", "-f", "-v", id) })
	m := machine{t, id}
	testenv.Eventually(t, time.Minute, "systemd starts in a container", func() bool {
		if docker(t, "inspect", "-f", "{{.State.Running}}", id) != "true" {
			t.Skip("SKIPPED: systemd does not run in a container here")
		}
		state, _ := exec.Command("docker", "exec", id, "systemctl", "is-system-running").Output()
		return strings.HasPrefix(string(state), "running") || strings.HasPrefix(string(state), "degraded")
	})
	docker(t, "cp", packages, id+":/packages")
	return m
}

// debian returns the image of a release of Debian, which is made on first use.
func debian(t *testing.T, suite string) (image string) {
	t.Helper()
	image = "valkey-test-" + suite
	if exec.Command("docker", "image", "inspect", image).Run() != nil {
		makeRoot(t, suite, image)
	}
	return image
}

// makeRoot gives Docker an image of a small Debian system.
func makeRoot(t *testing.T, suite, image string) {
	t.Helper()
	if _, err := exec.LookPath("debootstrap"); err != nil || os.Getuid() != 0 {
		t.Skip("SKIPPED: a Debian system can only be made by root, with debootstrap")
	}
	dir := filepath.Join(t.TempDir(), suite)
	made := exec.Command("debootstrap", "--variant=minbase", "--include=systemd-sysv,dbus", suite, dir)
	if out, err := made.CombinedOutput(); err != nil {
		t.Skipf("SKIPPED: no Debian %s can be made here: %v\n%s", suite, err, tail(string(out)))
	}
	imported := exec.Command("sh", "-c", `tar -C "$0" -c . | docker import - "$1"`, dir, image)
	if out, err := imported.CombinedOutput(); err != nil {
		t.Fatalf("docker import: %v\n%s", err, out)
	}
}

// needDocker skips a test where no engine answers.
func needDocker(t *testing.T) {
	t.Helper()
	if out, err := exec.Command("docker", "version").CombinedOutput(); err != nil {
		t.Skipf("SKIPPED: no Docker engine answers: %s", tail(string(out)))
	}
}

// docker runs a command of the client, which must succeed, and gives its last line.
func docker(t *testing.T, args ...string) string {
	t.Helper()
	out, err := exec.Command("docker", args...).CombinedOutput()
	if err != nil {
		t.Fatalf("docker %s: %v\n%s", strings.Join(args, " "), err, out)
	}
	return tail(string(out))
}

// tail is the last line of an output.
func tail(out string) string {
	lines := strings.Split(strings.TrimSpace(out), "\n")
	return strings.TrimSpace(lines[len(lines)-1])
}

// run has a shell execute a script on the machine, which must succeed, and gives the last line that it prints.
func (m machine) run(script string) string {
	m.t.Helper()
	return docker(m.t, "exec", "-e", "DEBIAN_FRONTEND=noninteractive", m.id, "bash", "-ec", script)
}

// want compares the last line that a script prints.
func (m machine) want(script, want string) {
	m.t.Helper()
	if got := m.run(script); got != want {
		m.t.Errorf("%s: got %q, want %q", script, got, want)
	}
}

// fromDebian installs packages of Debian's own. Where they cannot be had, there is nothing to try ours against.
func (m machine) fromDebian(names string) {
	m.t.Helper()
	// A mirror may be older than its lists allow.
	script := "apt-get -q -o Acquire::Check-Valid-Until=no update && " + install + names
	cmd := exec.Command("docker", "exec", "-e", "DEBIAN_FRONTEND=noninteractive", m.id, "sh", "-c", script)
	if out, err := cmd.CombinedOutput(); err != nil {
		m.t.Skipf("SKIPPED: Debian's %s cannot be installed here: %s", names, tail(string(out)))
	}
}
