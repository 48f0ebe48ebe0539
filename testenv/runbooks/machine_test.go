package runbooks

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"syscall"
	"testing"

	"valkey/testenv/lab"
)

const dataFolder = "/var/lib/valkey"

// machine is a host with a root folder of its own.
type machine struct {
	*lab.Host
	t *testing.T
	// enter is the command that runs its further arguments below the root folder.
	enter []string
	// shard is the name under which the sentinels watch the machine's server.
	shard            string
	server, sentinel *service
}

func (m *machine) read(file string) string { return readFile(m.t, m.Path(file)) }

func (m *machine) write(file, text string) {
	noError(m.t, os.MkdirAll(filepath.Dir(m.Path(file)), 0o755))
	noError(m.t, os.WriteFile(m.Path(file), []byte(text), 0o600))
}

// copyFrom replaces one of the machine's folders by that of another.
func (m *machine) copyFrom(other *machine, folder string) {
	noError(m.t, os.RemoveAll(m.Path(folder)))
	noError(m.t, os.CopyFS(m.Path(folder), os.DirFS(other.Path(folder))))
}

func (m *machine) makeRoot() {
	for _, folder := range []string{
		"usr", "opt/valkey", "run/site", "proc", "root", "tmp", "backups", dataFolder, "var/lib/valkey-sentinel",
	} {
		noError(m.t, os.MkdirAll(m.Path(folder), 0o755))
	}
	for _, folder := range []string{"bin", "lib", "lib64"} {
		noError(m.t, os.Symlink("usr/"+folder, m.Path(folder)))
	}
	m.write("/dev/null", "")
	m.write("/etc/passwd", "root:x:0:0::/root:/bin/sh\nvalkey:x:0:0::/root:/bin/sh\n")
	m.write("/etc/nsswitch.conf", "hosts: files\n")
	hosts := ""
	for name, ip := range hostNames {
		hosts += ip + " " + name + "\n"
	}
	m.write("/etc/hosts", hosts)
}

// command prepares a program that runs on the machine once [lab.Host.Run] starts it.
func (m *machine) command(ctx context.Context, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, m.enter[0], m.enter[1:]...)
	cmd.Args = append(cmd.Args, args...)
	cmd.Env = m.environment()
	return cmd
}

func (m *machine) environment() []string {
	// Dozens of mostly idle processes take less CPU if each has one core.
	return []string{"PATH=/usr/sbin:/usr/bin", "HOME=/root", "GOMAXPROCS=1", "MACHINE=" + m.IP.String()}
}

// newProcess returns a program that runs below the machine's root folder, until the test ends.
func (m *machine) newProcess(name string, command ...string) *lab.Service {
	process := m.NewService(name, command...)
	process.Wrapper, process.Env = m.enter, m.environment()
	process.Watch(m.t)
	return process
}

// service is a machine's server or sentinel. It is installed if its configuration file exists.
type service struct {
	machine       *machine
	program, file string
	port          int

	// mu guards process, which the stand-in for systemctl uses too.
	mu      sync.Mutex
	process *lab.Service
}

func (m *machine) newService(program, file string, port int) *service {
	return &service{machine: m, program: program, file: file, port: port, process: m.newProcess(program, program, file)}
}

func (v *service) addr() string { return v.machine.Addr(v.port) }

func (v *service) installed() bool {
	_, err := os.Stat(v.machine.Path(v.file))
	return err == nil
}

func (v *service) configure(lines string) { v.machine.write(v.file, v.machine.read(v.file)+lines+"\n") }

// start returns when the service listens, or has given up.
func (v *service) start() error {
	v.mu.Lock()
	defer v.mu.Unlock()
	if err := v.process.Start(); err != nil {
		return err
	}
	ctx := v.machine.t.Context()
	return v.process.AwaitReady(ctx, func() error {
		conn, err := v.machine.Dialer()(ctx, "tcp", v.addr())
		if err != nil {
			return err
		}
		return conn.Close()
	})
}

func (v *service) stop() error { return v.end(syscall.SIGTERM) }
func (v *service) kill() error { return v.end(syscall.SIGKILL) }

// awaitExit sends no signal, and waits for the service to end by itself.
func (v *service) awaitExit() error { return v.end(0) }

func (v *service) restart() error { return errors.Join(v.stop(), v.start()) }

func (v *service) end(signal syscall.Signal) error {
	v.mu.Lock()
	defer v.mu.Unlock()
	if !v.process.End(signal) {
		return errors.New(v.process.Name + " does not stop")
	}
	return nil
}
