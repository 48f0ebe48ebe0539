package runbooks

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"valkey/testenv"
	"valkey/testenv/lab"
)

// hostNames has the addresses of the machines that the pages call by name.
var hostNames = map[string]string{
	"a": "10.0.0.1", "b": "10.0.0.2", "c": "10.0.0.3",
	"d": "10.0.0.11", "e": "10.0.0.12", "f": "10.0.0.13",
	"g": "10.0.0.21", "h": "10.0.0.22", "i": "10.0.0.23",
}

// network holds the machines of one test, and their certificate authority.
type network struct {
	t      *testing.T
	bridge *lab.Bridge
	// shared is the folder that every machine has as /run/site.
	shared    string
	authority *testenv.Authority
	client    tls.Certificate
	// desk is the machine of the operator and the application.
	desk *machine

	// mu guards byIP, which the stand-ins read too.
	mu   sync.Mutex
	byIP map[string]*machine
}

// newNetwork makes a network with only the desk. Its valkey-cli always gets tlsOptions.
func newNetwork(t *testing.T, tlsOptions string) *network {
	t.Helper()
	dir, err := os.MkdirTemp("", "runbook") //nolint:usetesting // The path of t.TempDir can be too long for a socket.
	noError(t, err)
	t.Cleanup(func() { noError(t, os.RemoveAll(dir)) })
	n := &network{t: t, shared: filepath.Join(dir, "shared"), byIP: map[string]*machine{}}
	n.bridge, err = lab.OpenBridge(dir)
	noError(t, err)
	t.Cleanup(func() { noError(t, n.bridge.Close()) })

	noError(t, os.CopyFS(n.shared, os.DirFS("testdata")))
	noError(t, os.CopyFS(filepath.Join(n.shared, "exactly-once"), os.DirFS(repository+"/configs/exactly-once")))
	tlsOptions = fill(tlsOptions, "ca.crt", "/run/site/ca.crt", "client.", "/run/site/client.")
	noError(t, os.WriteFile(filepath.Join(n.shared, "tls-options"), []byte(tlsOptions), 0o600))
	noError(t, os.WriteFile(filepath.Join(n.shared, "session"), nil, 0o600))
	n.authority, err = testenv.NewAuthority(n.shared)
	noError(t, err)
	n.client, err = n.authority.Issue("client", testenv.Identity{})
	noError(t, err)
	n.serveStandIns()
	n.desk = n.addMachine("10.0.9.1")
	return n
}

// missingMeans says why this machine cannot make a network, or returns nil.
func missingMeans(t *testing.T) error {
	t.Helper()
	for _, tool := range []string{"bash", "curl", "zstd", "unshare"} {
		if _, err := exec.LookPath("/usr/bin/" + tool); err != nil {
			return err
		}
	}
	if out, err := exec.Command("unshare", "--mount", "true").CombinedOutput(); err != nil {
		return fmt.Errorf("only root may make a mount namespace: %s", out)
	}
	bridge, err := lab.OpenBridge(t.TempDir())
	if err != nil {
		return err
	}
	return bridge.Close()
}

// addMachine makes a machine with a certificate, and without configuration files.
func (n *network) addMachine(ip string) *machine {
	host, err := n.bridge.AddHostAt(ip, netip.MustParseAddr(ip))
	noError(n.t, err)
	programs, err := filepath.Abs(filepath.Dir(testenv.Ours.Tool(n.t, "valkey-cli")))
	noError(n.t, err)
	m := &machine{Host: host, t: n.t, enter: []string{
		"unshare", "--mount", "--propagation", "private", "testdata/enter", host.Dir, programs, n.shared,
	}}
	m.makeRoot()
	m.server = m.newService("valkey-server", "/etc/valkey/valkey.conf", 6379)
	m.sentinel = m.newService("valkey-sentinel", "/etc/valkey/sentinel.conf", 26379)
	n.certify(m)
	n.mu.Lock()
	defer n.mu.Unlock()
	n.byIP[ip] = m
	return m
}

// at returns the machine with that name or address, or nil.
func (n *network) at(host string) *machine {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.byIP[cmp.Or(hostNames[host], host)]
}

// certify gives a machine a new certificate for its address, and returns that.
func (n *network) certify(m *machine) []byte {
	pair, err := n.authority.Issue("tls", testenv.Identity{
		IPs: []net.IP{m.IP.AsSlice()}, Names: slices.Collect(maps.Keys(hostNames)),
	})
	noError(n.t, err)
	for _, file := range []string{"tls.crt", "tls.key", "ca.crt"} {
		m.write("/etc/valkey/"+file, readFile(n.t, filepath.Join(n.shared, file)))
	}
	return pair.Certificate[0]
}

// dial makes a TLS connection from the desk.
func (n *network) dial(ctx context.Context, _, addr string) (net.Conn, error) {
	host, port, _ := strings.Cut(addr, ":")
	config := &tls.Config{ServerName: host, RootCAs: n.authority.Pool, Certificates: []tls.Certificate{n.client}}
	return n.desk.Dialer().Secured(config)(ctx, "tcp", cmp.Or(hostNames[host], host)+":"+port)
}

// serveStandIns does the work of the stand-ins for ssh and systemctl.
func (n *network) serveStandIns() {
	routes := http.NewServeMux()
	for name, program := range map[string]func(*machine, string) (string, error){
		"ssh": (*machine).shell, "systemctl": (*machine).systemctl,
	} {
		routes.HandleFunc("POST /"+name+"/{host}", func(w http.ResponseWriter, r *http.Request) {
			m := n.at(r.PathValue("host"))
			arguments, err := io.ReadAll(r.Body)
			if m == nil || err != nil {
				http.NotFound(w, r)
			} else if out, err := program(m, string(arguments)); err != nil {
				http.Error(w, out+err.Error(), http.StatusInternalServerError)
			} else {
				fmt.Fprint(w, out)
			}
		})
	}
	listener, err := net.Listen("unix", filepath.Join(n.shared, "agent"))
	noError(n.t, err)
	server := &httptest.Server{Listener: listener, Config: &http.Server{Handler: routes}}
	server.Start()
	n.t.Cleanup(server.Close)
}

// systemctl takes a verb and units. It passes over a service that is not installed.
func (m *machine) systemctl(arguments string) (string, error) {
	verb, units, _ := strings.Cut(fill(arguments, "reboot", "restart valkey-server valkey-sentinel"), " ")
	act := map[string]func(*service) error{
		"start": (*service).start, "stop": (*service).stop, "restart": (*service).restart,
		"disable": func(*service) error { return nil },
	}[verb]
	var err error
	for unit := range strings.FieldsSeq(units) {
		v := map[string]*service{m.server.program: m.server, m.sentinel.program: m.sentinel}[unit]
		if act == nil || v == nil {
			return "", errors.New("the stand-in does not know systemctl " + arguments)
		}
		if v.installed() {
			err = errors.Join(err, act(v))
		}
	}
	return "", err
}
