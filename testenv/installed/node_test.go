//go:build dist

package installed

import (
	"crypto/rand"
	"fmt"
	"net"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"valkey/testenv"

	"github.com/redis/go-redis/v9"
)

// node is a server, a sentinel or a front port in a container.
type node struct {
	t                         *testing.T
	name, container, ip, port string
	password                  string
	// restart brings the node back after a kill. It may change container and ip.
	restart func()
	// struck is when the node was last chosen as a fault's replica.
	struck time.Time
}

func (n *node) address() string { return net.JoinHostPort(n.ip, n.port) }

func (n *node) options() *redis.Options {
	return &redis.Options{Addr: n.address(), Password: n.password, ReadTimeout: testenv.Patience, MaxRetries: -1}
}

// ask sends a command whose words have no blanks.
func (n *node) ask(command string) string {
	var words []any
	for word := range strings.FieldsSeq(command) {
		words = append(words, word)
	}
	return askOnce(n.t, n.options(), words...)
}

// info returns the fields of a section of INFO, or none if the node does not answer.
func (n *node) info(section string) map[string]string {
	fields := map[string]string{}
	for line := range strings.Lines(n.ask("info " + section)) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), ":")
		fields[name] = value
	}
	return fields
}

// namespace is the file of a container's network namespace.
type namespace struct {
	t    *testing.T
	path string
}

func (n *node) namespace() namespace {
	return namespace{n.t, docker(n.t, "inspect", "-f", "/proc/{{.State.Pid}}/ns/net", n.container)}
}

// run runs a program of this machine in the namespace, so the containers need neither tools nor privileges.
func (ns namespace) run(command ...string) string {
	ns.t.Helper()
	out, err := exec.Command("nsenter", append([]string{"--net=" + ns.path}, command...)...).CombinedOutput()
	if err != nil {
		ns.t.Fatalf("%v: %v\n%s", command, err, out)
	}
	return string(out)
}

// drop silently discards the packets that match any of the nftables expressions.
func (ns namespace) drop(incoming, outgoing []string) (lift func()) {
	table := "inet fault" + rand.Text()
	script := "add table " + table
	for hook, matches := range map[string][]string{"input": incoming, "output": outgoing} {
		script += fmt.Sprintf("; add chain %s %[2]s { type filter hook %[2]s priority 0; }", table, hook)
		for _, match := range matches {
			script += fmt.Sprintf("; add rule %s %s %s drop", table, hook, match)
		}
	}
	ns.run("nft", script)
	return func() { ns.run("nft", "delete table "+table) }
}

var socketOwner = regexp.MustCompile(`pid=(\d+)`)

// owners returns the processes in the output of ss, by their ids on this machine.
func owners(sockets string) (pids []int) {
	for _, match := range socketOwner.FindAllStringSubmatch(sockets, -1) {
		pid, _ := strconv.Atoi(match[1]) // The pattern admits only digits.
		pids = append(pids, pid)
	}
	slices.Sort(pids)
	return slices.Compact(pids)
}

// processes returns those that listen on the node's port.
func (n *node) processes() []int {
	pids := owners(n.namespace().run("ss", "-Htnpl", "sport", n.port))
	if len(pids) == 0 {
		n.t.Fatalf("%s does not run", n.name)
	}
	return pids
}

// connectionsTo returns the local addresses of the connections that the node has opened to another.
func (n *node) connectionsTo(other *node) (addresses []string) {
	const localColumn = 2
	own := n.processes()
	for line := range strings.Lines(n.namespace().run("ss", "-Htnp", "state", "established", "dst", other.address())) {
		if slices.ContainsFunc(owners(line), func(pid int) bool { return slices.Contains(own, pid) }) {
			addresses = append(addresses, strings.Fields(line)[localColumn])
		}
	}
	return addresses
}

// keepLog appends the output of a docker command to the test's artifact of that name.
func keepLog(t *testing.T, name string, args ...string) {
	t.Helper()
	local(t, `docker "$@" >>"$0" 2>&1 || true`, append([]string{filepath.Join(t.ArtifactDir(), name+".log")}, args...)...)
}
