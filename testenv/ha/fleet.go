// Package ha runs a whole fleet on this machine: one primary, two replicas and three sentinels, from this repository's
// programs or from others. It serves tests, manual experiments (tools/fleet), and failover measurements
// (tools/benchha).
//
// A fleet lives in a folder: a configuration and a log for each process, and fleet.json, which says what runs. Outside
// tests, processes outlive the program that started them, and a later program finds them through that file.
//
// config.go generates the configurations, fleet.go runs the processes, and health.go checks what they report.
// testing.go ties a fleet to a test. writer.go is a client that follows the sentinels. route.go connects go-redis,
// for the clients of package traffic. cluster.go and reshard.go form and reshard a cluster. shards.go and slotmaps.go
// make a strict cluster of several fleets.
package ha

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"valkey/testenv"
)

// Name is what the sentinels call the primary.
const Name = "mymaster"

const (
	servers   = 3
	sentinels = 3
	stateFile = "fleet.json"
	// stopMax is how long a node may take to end before it is killed.
	stopMax = testenv.Patience
)

// program is what a node runs.
func (o Options) program(n *Node) string {
	if n.Program != "" {
		return n.Program
	}
	if strings.HasPrefix(n.Name, "sentinel") || strings.HasPrefix(n.Name, "front") {
		return filepath.Join(o.Sentinels, "valkey-sentinel")
	}
	return filepath.Join(o.Servers, "valkey-server")
}

// Node is one process.
type Node struct {
	Name string
	// Addr is host:port.
	Addr string
	// HTTP is the host:port of the node's http-port.
	HTTP string `json:",omitempty"`
	// Program replaces the one that Options names, for this node alone.
	Program string `json:",omitempty"`
	// PID is the process id of the latest start.
	PID int

	// User and Password are copied from Options.
	User, Password string `json:",omitempty"`

	// Dialer reaches a node in another network namespace, or over TLS. Nil stands for [testenv.Direct].
	Dialer testenv.Dialer `json:"-"`
	// Enter starts the node's program in its network namespace, if it has one.
	Enter func(*exec.Cmd) error `json:"-"`

	// process is nil unless this program has started the node.
	process *testenv.Process
}

// Fleet is a primary, its replicas, and the sentinels that watch them.
type Fleet struct {
	Dir string
	// Shard is the primary name under which the sentinels monitor this fleet, if it is an additional shard of a strict
	// cluster. It is empty for the first shard.
	Shard     string `json:",omitempty"`
	Options   Options
	Servers   []*Node
	Sentinels []*Node
	// Front is the front port. It is nil unless Options.Shipped is set.
	Front *Node `json:",omitempty"`

	// test watches the processes for crashes. It is nil outside tests.
	test testing.TB
	// hastened is true while the sentinels have a shorter down-after than Options.DownAfter.
	hastened bool
}

// Create writes the configurations of a new fleet into an empty or absent folder.
func Create(dir string, o Options) (*Fleet, error) {
	var err error
	if dir, err = filepath.Abs(dir); err != nil {
		return nil, err
	}
	for _, bin := range []*string{&o.Servers, &o.Sentinels} {
		if *bin, err = filepath.Abs(*bin); err != nil {
			return nil, err
		}
	}
	for _, n := range []*Node{{Name: "server"}, {Name: "sentinel"}} {
		if _, err := os.Stat(o.program(n)); err != nil {
			return nil, fmt.Errorf("ha: a fleet needs this program: %w", err)
		}
	}
	ports, err := o.ports()
	if err != nil {
		return nil, err
	}
	f := &Fleet{Dir: dir, Options: o}
	if err := f.addServers(0, ports[:o.serverCount()]); err != nil {
		return nil, err
	}
	for i, port := range ports[o.size():] {
		f.Sentinels = append(f.Sentinels, f.node("sentinel", i, port))
		if err := f.configure(f.Sentinels[i], port, o.SentinelConfig(f.Servers[0])); err != nil {
			return nil, err
		}
	}
	if o.HTTP {
		if err := f.serveHTTP(slices.Concat(ports[:o.serverCount()], ports[o.size():])); err != nil {
			return nil, err
		}
	}
	if o.Shipped && !o.NoFront {
		if err := f.addFront(ports[0]); err != nil {
			return nil, err
		}
	}
	return f, f.save()
}

// addServers writes the configurations of a primary and its replicas. before is the number of servers that the folder
// already has.
func (f *Fleet) addServers(before int, ports []int) error {
	for i, port := range ports {
		n := f.node("server", before+i, port)
		f.Servers = append(f.Servers, n)
		text := "save 3600 1\n" + f.Options.ServerConfig(n, f.Servers[0])
		if f.Options.Sharded {
			bus, err := f.Options.busConfig(port)
			if err != nil {
				return err
			}
			text += bus
		}
		if err := f.configure(n, port, text); err != nil {
			return err
		}
	}
	return nil
}

// Name is what the sentinels call this fleet's primary.
func (f *Fleet) Name() string { return cmp.Or(f.Shard, Name) }

// Open loads the fleet in dir. It returns fs.ErrNotExist if there is none.
func Open(dir string) (*Fleet, error) { return open(filepath.Join(dir, stateFile)) }

func open(file string) (*Fleet, error) {
	data, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	f := &Fleet{}
	if err := json.Unmarshal(data, f); err != nil {
		return nil, fmt.Errorf("ha: %s: %w", file, err)
	}
	isCluster := len(f.Sentinels) == 0 && len(f.Servers) > servers
	if !isCluster && (len(f.Servers) != f.Options.serverCount() || len(f.Sentinels) != sentinels) {
		return nil, fmt.Errorf("ha: %s is no fleet's", file)
	}
	return f, nil
}

func (f *Fleet) save() error {
	data, err := json.MarshalIndent(f, "", "  ")
	if err != nil {
		return err
	}
	file := stateFile
	if f.Shard != "" {
		file = f.Shard + shardFileSuffix
	}
	return os.WriteFile(filepath.Join(f.Dir, file), append(data, '\n'), 0o644)
}

func (f *Fleet) node(kind string, i, port int) *Node {
	n := &Node{Name: fmt.Sprintf("%s-%d", kind, i+1), Addr: net.JoinHostPort("127.0.0.1", strconv.Itoa(port)),
		User: f.Options.User, Password: f.Options.Password}
	if f.Options.Place != nil {
		f.Options.Place(n)
	}
	return n
}

func (f *Fleet) configure(n *Node, port int, text string) error {
	dir := filepath.Join(f.Dir, n.Name)
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	host, _, _ := net.SplitHostPort(n.Addr)
	text = fmt.Sprintf("port %d\nbind %s\ndir %s\nlogfile %s\n%s", port, host, strconv.Quote(dir),
		strconv.Quote(f.Log(n)), text)
	return os.WriteFile(f.config(n), []byte(text), 0o644)
}

// Configure adds lines to the file of a node that is down.
func (f *Fleet) Configure(n *Node, lines string) error {
	text, err := os.ReadFile(f.config(n))
	if err != nil {
		return err
	}
	return os.WriteFile(f.config(n), fmt.Appendf(text, "%s\n", lines), 0o644)
}

func (f *Fleet) config(n *Node) string { return filepath.Join(f.Dir, n.Name, "node.conf") }

// Log is the file that a node logs to.
func (f *Fleet) Log(n *Node) string { return filepath.Join(f.Dir, n.Name, "log") }

// All is every node, servers first.
func (f *Fleet) All() []*Node {
	all := slices.Concat(f.Servers, f.Sentinels)
	if f.Front != nil {
		all = append(all, f.Front)
	}
	return all
}

// SentinelAddrs is where a client finds the sentinels.
func (f *Fleet) SentinelAddrs() []string {
	var addrs []string
	for _, n := range f.Sentinels {
		addrs = append(addrs, n.Addr)
	}
	return addrs
}

// Start starts nodes, and records their process ids in the fleet's state file.
func (f *Fleet) Start(nodes ...*Node) error {
	for _, n := range nodes {
		if err := f.start(n); err != nil {
			return fmt.Errorf("ha: start %s: %w", n.Name, err)
		}
	}
	return f.save()
}

// StartServers starts the servers of a new fleet, and returns when the replicas have reached the first one.
func (f *Fleet) StartServers(ctx context.Context) error {
	if err := f.Start(f.Servers[0]); err != nil {
		return err
	}
	// A replica that finds no primary waits a second before it tries again.
	err := testenv.Poll(ctx, testenv.Patience, func() error {
		_, err := Info(f.Servers[0], "server")
		return err
	})
	if err != nil {
		return fmt.Errorf("ha: %s does not answer: %w%s", f.Servers[0].Name, err, f.lastWords())
	}
	if err := f.Start(f.Servers[1:]...); err != nil {
		return err
	}
	return f.AwaitReplicas(ctx)
}

func (f *Fleet) start(n *Node) error {
	if n.process == nil {
		n.process = &testenv.Process{Name: n.Name, LogFile: f.Log(n), Detached: f.test == nil, Enter: n.Enter}
		if f.test != nil {
			n.process.Watch(f.test)
		}
	}
	if err := n.process.Start(exec.Command(f.Options.program(n), f.arguments(n)...)); err != nil {
		return err
	}
	n.PID = n.process.PID()
	return nil
}

// Alive reports whether a node is running. It is not fooled by another process that has reused the node's pid.
func (f *Fleet) Alive(n *Node) bool {
	if n.process != nil {
		return n.process.Running()
	}
	if n.PID == 0 {
		return false
	}
	// A program that rewrites its process title shows its address there instead of its arguments.
	title, err := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", n.PID))
	arguments := strings.Join(f.arguments(n), "\x00")
	return err == nil && (strings.Contains(string(title), arguments) || strings.Contains(string(title), n.Addr))
}

// Kill sends signal to nodes, and waits until the processes have ended. A process still running after stopMax gets
// SIGKILL.
func (f *Fleet) Kill(signal syscall.Signal, nodes ...*Node) error {
	for _, n := range nodes {
		if !f.Alive(n) {
			continue
		}
		if err := syscall.Kill(n.PID, signal); err != nil && !errors.Is(err, syscall.ESRCH) {
			return fmt.Errorf("ha: end %s: %w", n.Name, err)
		}
	}
	for _, n := range nodes {
		if n.process != nil {
			n.process.EndWithin(stopMax)
			continue
		}
		gone := testenv.Until(func() bool { return !f.Alive(n) })
		if testenv.Poll(context.Background(), stopMax, gone) != nil {
			if err := f.Kill(syscall.SIGKILL, n); err != nil {
				return err
			}
		}
	}
	return nil
}
