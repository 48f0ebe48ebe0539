package lab

import (
	"errors"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/ory/dockertest/v3/docker"
)

// Home is the working folder of a program inside its container. The host's Dir is mounted there.
const Home = "/node"

// CrashFile is where Crashed keeps a program's output, in the host's Dir.
const CrashFile = "crash"

// stopSecondsMax is how long a program may take to end after SIGTERM.
const stopSecondsMax = 30

// Program is what a host runs.
type Program struct {
	// Folder is an absolute path on this machine, or empty for a program in the image.
	Folder string
	Name   string
	Args   []string
}

// locate returns the program's path in the container, and the mounts that it needs. A program from this machine may be
// a script or need shared libraries, so its installation prefix and the system's folders are mounted read-only at their
// usual paths.
func (p Program) locate() (path string, mounts []string) {
	if p.Folder == "" {
		return filepath.Join(imagePrograms, p.Name), nil
	}
	folders := []string{"/bin", "/lib", "/lib64", "/usr", filepath.Dir(p.Folder), p.Folder}
	slices.Sort(folders)
	for _, folder := range slices.Compact(folders) {
		if _, err := os.Stat(folder); err == nil && folder != "/" {
			mounts = append(mounts, folder+":"+folder+":ro")
		}
	}
	return filepath.Join(p.Folder, p.Name), mounts
}

// Host is a simulated machine: an IP address and a folder, which outlive the successive containers that run on it.
type Host struct {
	Name string
	IP   netip.Addr
	Dir  string
	// Program is what the next Start runs.
	Program Program

	lab *Lab
	// container is the container's id, or empty while the host is down.
	container string
	// process is the container's process, or nil once it has been killed.
	process *os.Process
	// namespace is the container's network namespace, or nil while the host is down.
	namespace atomic.Pointer[os.File]
	// drops and outgoingDrops hold the nftables rules for the packets that the host receives and sends.
	drops, outgoingDrops []string
}

// AddHost gives a host its address and its folder. It does not start it.
func (l *Lab) AddHost(name string, p Program) (*Host, error) {
	l.lastIP = l.lastIP.Next()
	h := &Host{Name: name, IP: l.lastIP, Dir: filepath.Join(l.dir, name), Program: p, lab: l}
	l.hosts = append(l.hosts, h)
	return h, os.MkdirAll(h.Dir, 0o755)
}

// Path returns where this machine finds a file of the host's folder.
func (h *Host) Path(file string) string { return filepath.Join(h.Dir, file) }

// Each calls do for all hosts or services concurrently, and waits for all calls to return.
func Each[T any](items []T, do func(T) error) error {
	errs := make([]error, len(items))
	var all sync.WaitGroup
	for i, item := range items {
		all.Go(func() { errs[i] = do(item) })
	}
	all.Wait()
	return errors.Join(errs...)
}

// Start runs the host's program in a new container, unless the host already has a container.
func (h *Host) Start() error {
	if h.container != "" {
		return nil
	}
	l := h.lab
	path, mounts := h.Program.locate()
	endpoint := &docker.EndpointConfig{IPAMConfig: &docker.EndpointIPAMConfig{IPv4Address: h.IP.String()}}
	c, err := l.docker.CreateContainer(docker.CreateContainerOptions{
		Name: l.name + "-" + h.Name,
		Config: &docker.Config{Image: l.image, Entrypoint: []string{path}, Cmd: h.Program.Args, WorkingDir: Home,
			Labels: l.labels(), Healthcheck: &docker.HealthConfig{Test: []string{"NONE"}}},
		HostConfig:       &docker.HostConfig{NetworkMode: l.name, Binds: append(mounts, h.Dir+":"+Home)},
		NetworkingConfig: &docker.NetworkingConfig{EndpointsConfig: map[string]*docker.EndpointConfig{l.name: endpoint}},
	})
	if err != nil {
		return h.failed("create", err)
	}
	h.container = c.ID
	if err := l.docker.StartContainer(c.ID, nil); err != nil {
		return h.failed("start", err)
	}
	if c, err = l.docker.InspectContainer(c.ID); err != nil {
		return h.failed("inspect", err)
	}
	if err := h.attach(c.State.Pid); err != nil {
		return h.failed("start", errors.Join(h.Crashed(), err))
	}
	if h.process, err = os.FindProcess(c.State.Pid); err != nil {
		return h.failed("find the process of", err)
	}
	if !h.isFiltered() {
		return nil
	}
	return h.filter()
}

// Crashed returns an error if the program has ended by itself, and keeps its output in the host's folder.
func (h *Host) Crashed() error {
	if h.container == "" {
		return nil
	}
	c, err := h.lab.docker.InspectContainer(h.container)
	if err != nil || c.State.Running {
		return h.failed("inspect", err)
	}
	out, err := os.Create(filepath.Join(h.Dir, CrashFile))
	if err != nil {
		return err
	}
	defer out.Close()
	err = h.lab.docker.Logs(docker.LogsOptions{Container: h.container, OutputStream: out, ErrorStream: out,
		Stdout: true, Stderr: true})
	return errors.Join(fmt.Errorf("%s exited with status %d; see %s", h.Name, c.State.ExitCode, out.Name()), err)
}

// Strike sends SIGKILL directly, because going through Docker can take seconds. The caller must call Kill afterwards.
func (h *Host) Strike() {
	if h.process != nil {
		_ = h.process.Kill() // it may have ended already
		_ = h.process.Release()
		h.process = nil
	}
}

// Kill ends the program with SIGKILL, and takes the host off the network.
func (h *Host) Kill() error {
	if h.container == "" {
		return nil
	}
	h.Strike()
	h.Detach()
	err := h.lab.docker.RemoveContainer(docker.RemoveContainerOptions{ID: h.container, Force: true, RemoveVolumes: true})
	if err == nil {
		h.container = ""
	}
	return h.failed("remove", err)
}

// Stop sends SIGTERM, gives the program time to exit cleanly, and then calls Kill.
func (h *Host) Stop() error {
	return errors.Join(h.failed("stop", h.lab.docker.StopContainer(h.container, stopSecondsMax)), h.Kill())
}

// PID returns the program's process id as seen from this machine. The host must be running.
func (h *Host) PID() int { return h.process.Pid }

func (h *Host) failed(action string, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%s %s: %w", action, h.Name, err)
}
