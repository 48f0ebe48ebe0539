//go:build dist

package installed

import (
	"cmp"
	"net"
	"net/netip"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"valkey/testenv"
	"valkey/testenv/ha"
	"valkey/testenv/lab"

	"github.com/redis/go-redis/v9"
)

// node is a server, a sentinel or a front port in a container.
type node struct {
	t                         *testing.T
	name, container, ip, port string
	password                  string
	// domainName is empty if the fleet knows the node by its address.
	domainName string
	// restart brings the node back after a kill. It may change container and ip.
	restart func()
	// returnsAtOnce is set if systemd brings the node back from a kill, so that restart would be a second fault.
	returnsAtOnce bool
	// struck is when the node was last chosen as a fault's replica.
	struck time.Time
}

func (n *node) address() string { return net.JoinHostPort(n.ip, n.port) }

// view returns the node, at its present address, for the checks of package ha.
func (n *node) view() *ha.Node {
	return &ha.Node{
		Name: n.name, Addr: net.JoinHostPort(cmp.Or(n.domainName, n.ip), n.port),
		User: "default", Password: n.password, Dialer: testenv.Direct.Pinned(n.address()),
	}
}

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
	fields, _ := ha.Info(n.view(), section)
	return fields
}

// host returns the node's container, as it is now, for the lab's faults. These need no tools or privileges inside it.
func (n *node) host() *lab.Host {
	pid, err := strconv.Atoi(docker(n.t, "inspect", "-f", "{{.State.Pid}}", n.container))
	noError(n.t, err)
	h, err := lab.Attach(n.name, netip.MustParseAddr(n.ip), pid)
	noError(n.t, err)
	n.t.Cleanup(h.Detach)
	return h
}

// process returns the id, on this machine, of the process that listens on the node's port.
func (n *node) process() int {
	listeners, err := n.host().Listeners(int(netip.MustParseAddrPort(n.address()).Port()))
	if err != nil || len(listeners) == 0 || len(listeners[0].Owners) != 1 {
		n.t.Fatalf("%s does not run as one process: %v, %v", n.name, listeners, err)
	}
	return listeners[0].Owners[0]
}

// connectionsTo returns the connections that the node has opened to another.
func (n *node) connectionsTo(other *node) []lab.Socket {
	own := n.process()
	all, err := n.host().Connections()
	noError(n.t, err)
	return slices.DeleteFunc(all, func(s lab.Socket) bool {
		return s.Peer.String() != other.address() || !slices.Contains(s.Owners, own)
	})
}

func noError(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// keepLog appends the output of a docker command to the test's artifact of that name.
func keepLog(t *testing.T, name string, args ...string) {
	t.Helper()
	local(t, `docker "$@" >>"$0" 2>&1 || true`, append([]string{filepath.Join(t.ArtifactDir(), name+".log")}, args...)...)
}
