//go:build dist

package installed

import (
	"crypto/rand"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"valkey/testenv"
)

// packages is the output folder of `make packages`.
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
	m := bootImage(t, debian(t, suite), "bridge")
	docker(t, "cp", packages, m.id+":/packages")
	return m
}

// bootImage starts systemd from an image, in a network, with more options of docker run.
func bootImage(t *testing.T, image, network string, options ...string) machine {
	t.Helper()
	// systemd needs its own cgroup tree, and units with PrivateUsers and ProtectProc need it to see their processes.
	run := []string{
		"run", "-d", "--cap-add", "SYS_ADMIN", "--cap-add", "SYS_PTRACE", "--cgroupns", "private",
		"--security-opt", "seccomp=unconfined", "--security-opt", "apparmor=unconfined", "-e", "container=docker",
		"--network", network, "--tmpfs", "/run:exec", "--tmpfs", "/tmp:exec",
	}
	const start = "umount -R /sys/fs/cgroup; mount -t cgroup2 none /sys/fs/cgroup; exec /lib/systemd/systemd"
	id := docker(t, slices.Concat(run, options, []string{image, "sh", "-c", start})...)
	t.Cleanup(func() { docker(t, "rm", "-f", "-v", id) })
	m := machine{t, id}
	await(t, time.Minute, "systemd starts in a container", func() bool {
		if !m.isOn() {
			t.Skip("SKIPPED: systemd does not run in a container here")
		}
		return m.hasBooted()
	})
	return m
}

func (m machine) isOn() bool {
	return docker(m.t, "inspect", "-f", "{{.State.Running}}", m.id) == "true"
}

func (m machine) hasBooted() bool {
	state, _ := exec.Command("docker", "exec", m.id, "systemctl", "is-system-running").Output()
	return strings.HasPrefix(string(state), "running") || strings.HasPrefix(string(state), "degraded")
}

// shutDown makes systemd shut the machine down cleanly.
func (m machine) shutDown() {
	m.t.Helper()
	m.run("systemd-run --on-active=1 --timer-property=AccuracySec=1ms systemctl poweroff")
	await(m.t, 2*time.Minute, "the machine shuts down", func() bool { return !m.isOn() })
}

// switchOn boots a machine that has run before.
func (m machine) switchOn() {
	m.t.Helper()
	docker(m.t, "start", m.id)
	await(m.t, time.Minute, "the machine boots", m.hasBooted)
}

// property returns the value of a systemd unit's property.
func (m machine) property(unit, name string) string {
	m.t.Helper()
	return m.run("systemctl show -P " + name + " " + unit)
}

// debian returns the image of a release of Debian, which is made on first use.
func debian(t *testing.T, suite string) (image string) {
	t.Helper()
	image = "valkey-test-" + suite
	makeRoot(t, suite, image)
	return image
}

// makeRoot builds an image of a small Debian system with the packages in more, unless Docker already has that image.
func makeRoot(t *testing.T, suite, image string, more ...string) {
	t.Helper()
	if exec.Command("docker", "image", "inspect", image).Run() == nil {
		return
	}
	if _, err := exec.LookPath("debootstrap"); err != nil || os.Getuid() != 0 {
		t.Skip("SKIPPED: a Debian system can only be made by root, with debootstrap")
	}
	dir := filepath.Join(t.TempDir(), suite)
	include := "--include=" + strings.Join(append(more, "systemd-sysv", "dbus"), ",")
	made := exec.Command("debootstrap", "--variant=minbase", include, suite, dir)
	if out, err := made.CombinedOutput(); err != nil {
		t.Skipf("SKIPPED: no Debian %s can be made here: %v\n%s", suite, err, tail(string(out)))
	}
	imported := exec.Command("sh", "-c", `tar -C "$0" -c . | docker import - "$1"`, dir, image)
	if out, err := imported.CombinedOutput(); err != nil {
		t.Fatalf("docker import: %v\n%s", err, out)
	}
}

// needDocker skips the test if no Docker engine answers.
func needDocker(t *testing.T) {
	t.Helper()
	if out, err := exec.Command("docker", "version").CombinedOutput(); err != nil {
		t.Skipf("SKIPPED: no Docker engine answers: %s", tail(string(out)))
	}
}

// await is testenv.Eventually for a condition that is costly to check.
func await(t *testing.T, deadline time.Duration, what string, cond func() bool) {
	t.Helper()
	pace := time.NewTicker(500 * time.Millisecond)
	defer pace.Stop()
	testenv.Eventually(t, deadline, what, func() bool {
		<-pace.C
		return cond()
	})
}

// needPrograms skips a test unless all programs are installed.
func needPrograms(t *testing.T, names ...string) {
	t.Helper()
	for _, name := range names {
		if _, err := exec.LookPath(name); err != nil {
			t.Skipf("SKIPPED: %s is not installed", name)
		}
	}
}

// newNetwork makes a network that only its containers and this machine reach.
func newNetwork(t *testing.T) (id string) {
	t.Helper()
	id = docker(t, "network", "create", "--internal", "valkey-test-"+rand.Text())
	t.Cleanup(func() { docker(t, "network", "rm", id) })
	return id
}

// addressOf returns the IP address of a container.
func addressOf(t *testing.T, id string) string {
	t.Helper()
	return docker(t, "inspect", "-f", "{{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}}", id)
}

// docker runs a docker command, which must succeed, and returns the last line of its output.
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

// run runs a shell script on the machine, which must succeed, and returns the last line that it prints.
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

// fromDebian installs packages from Debian's repository. It skips the test if they are unavailable.
func (m machine) fromDebian(names string) {
	m.t.Helper()
	// A mirror's package lists may be past their expiry date.
	script := "apt-get -q -o Acquire::Check-Valid-Until=no update && " + install + names
	cmd := exec.Command("docker", "exec", "-e", "DEBIAN_FRONTEND=noninteractive", m.id, "sh", "-c", script)
	if out, err := cmd.CombinedOutput(); err != nil {
		m.t.Skipf("SKIPPED: Debian's %s cannot be installed here: %s", names, tail(string(out)))
	}
}
