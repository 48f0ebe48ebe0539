//go:build dist

package installed

import (
	"fmt"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"valkey/testenv"
	"valkey/testenv/traffic"
)

// origin is a kind of production that moves in.
type origin struct {
	program testenv.Program
	server  string
	// hasSentinels gives it a replica and three sentinels.
	hasSentinels bool
	goesBack     bool
}

// TestRoleMovesJobs follows docs/guide/move.md while RQ, Celery and Sidekiq run jobs through their front port. It
// judges no pause, since that includes a job's time in its queue, and RQ falls behind on a busy machine.
func TestRoleMovesJobs(t *testing.T) {
	for _, from := range []origin{
		{program: testenv.Redis, server: "redis-server"},
		{program: testenv.Redis8, server: "redis-server", goesBack: true},
		{program: testenv.Valkey, server: "valkey-server", hasSentinels: true, goesBack: true},
	} {
		t.Run(from.program.String()+"-plain", func(t *testing.T) { moveJobs(t, from, false) })
		t.Run(from.program.String()+"-tls", func(t *testing.T) { moveJobs(t, from, true) })
	}
}

func moveJobs(t *testing.T, from origin, hasTLS bool) {
	needLibraries(t)
	if !traffic.HasRQ() {
		t.Skip("SKIPPED: python3-rq is not installed")
	}
	path := from.program.Tool(t, from.server)
	s := newSite(t)
	s.vars.ExactlyOnce, s.vars.ReplicateACL = true, true
	front := s.addApplication(s.boot())
	front.vars.Options = "--bind 0.0.0.0" // The libraries are on this machine, outside the container.
	t.Cleanup(func() { s.keepJournals(front.host) })
	old := &oldSide{site: s, path: path, ip: s.ownAddress()}
	target := traffic.Target{URL: "redis://shop:SHOPPASS@" + front.address + ":6400"}
	if hasTLS {
		s.useTLSWith(old.ip, front)
		target.URL, target.CAFile = strings.Replace(target.URL, "redis", "rediss", 1), s.vars.CA
	}
	old.start(from.hasSentinels)
	s.vars.MoveFrom = old.primary.address()
	s.apply("the first run", true)
	s.task("check")

	jobs := startJobs(t, target)
	var outcomes []traffic.Outcome
	check := func(step string) {
		t.Helper()
		o := jobs.Check(t, step)
		outcomes = append(outcomes, o)
		t.Logf("%s  %s (%s)", columns(o), step, o.Client)
	}
	t.Log(outcomeHeading)
	s.task("check")
	old.stopSentinels()
	s.task("cut-over --dry-run")
	old.awaitLeading()
	check("the dry run")

	s.task("cut-over --yes")
	s.primary()
	wantTexts(t, old.ask(old.primary, "set", "stray", "write"), "READONLY")
	check("cut-over")
	_, err := s.play()
	noError(t, err)
	check("the playbook")

	if from.goesBack {
		s.task("go-back --yes")
		old.awaitLeading()
		old.startSentinels()
		check("go-back")
	}
	t.Logf("%s  in all", columns(traffic.Sum(outcomes...)))
}

// startJobs runs RQ, Celery and Sidekiq at their defaults until the test ends. It returns once each has run a job.
func startJobs(t *testing.T, target traffic.Target) *traffic.Application {
	t.Helper()
	a := traffic.NewApplication(t.Context(), jobPace)
	t.Cleanup(a.Stop)
	// A worker of RQ survives a closed connection while it waits for a job. With two, one is more often busy.
	a.Python(t, "rq", target)
	a.Python(t, "rq", target)
	a.Python(t, "celery", target)
	a.Sidekiq(t, target)
	a.Check(t, "the start")
	return a
}

// ownAddress returns the address of this machine in the site's network, which is the first.
func (s *site) ownAddress() string {
	subnet := docker(s.t, "network", "inspect", "-f", "{{(index .IPAM.Config 0).Subnet}}", s.network)
	return netip.MustParsePrefix(subnet).Addr().Next().String()
}

// useTLSWith gives the fleet, the old side and an application's front port one certificate that names them all.
func (s *site) useTLSWith(oldIP string, front *applicationHost) {
	id := testenv.Identity{IPs: []net.IP{net.ParseIP(oldIP), net.ParseIP(front.address)}}
	for _, h := range s.hosts {
		id.IPs = append(id.IPs, net.ParseIP(h.address))
	}
	ca := newAuthority(s.t)
	ca.issue(id)
	s.useTLS(ca)
	front.vars.Cert, front.vars.Key = s.vars.Cert, s.vars.Key
}

// keepJournals keeps the logs of the fleet and of one more machine, if the test has failed.
func (s *site) keepJournals(other host) {
	if !s.t.Failed() {
		return
	}
	for _, h := range append([]host{other}, s.hosts...) {
		keepLog(s.t, h.address, "exec", h.id, "journalctl", "-o", "short-precise", "-u", "valkey-*")
	}
}

// oldSide is a production of stock programs. They run on this machine, since a container may lack their libraries.
type oldSide struct {
	site     *site
	path, ip string
	primary  *oldNode
	// replica is nil unless there are sentinels.
	replica   *oldNode
	sentinels []*oldNode
}

// oldNode is a server or sentinel of the old side.
type oldNode struct {
	ip, port, file, password string
	process                  *testenv.Process
}

func (n *oldNode) address() string { return net.JoinHostPort(n.ip, n.port) }

// oldUser is the login of docs/guide/connect.md. A worker of RQ also looks itself up in CLIENT LIST.
const oldUser = "user shop on >SHOPPASS ~* &* +@all -@dangerous +info +client|list"

func (o *oldSide) start(hasSentinels bool) {
	password := o.site.password
	server, replication := "requirepass "+strconv.Quote(password)+"\n"+oldUser+"\n", ""
	if hasSentinels {
		server += "masterauth " + strconv.Quote(password) + "\n"
		if o.site.vars.TLS {
			replication = "tls-replication yes\n"
		}
	}
	o.primary = o.configure(password, server+replication)
	o.launch(o.primary)
	o.site.t.Log(strings.Fields(o.ask(o.primary, "info", "server"))[2:5])
	if !hasSentinels {
		return
	}
	primary := o.ip + " " + o.primary.port
	o.replica = o.configure(password, server+replication+"replicaof "+primary)
	o.launch(o.replica)
	o.await(o.replica, "connected", "role")
	for range 3 {
		o.sentinels = append(o.sentinels, o.configure("",
			fmt.Sprintf("%ssentinel monitor mymaster %s 2\nsentinel auth-pass mymaster %q", replication, primary, password)))
	}
	o.startSentinels()
}

// configure writes the file of a node, which ends with lines.
func (o *oldSide) configure(password, lines string) *oldNode {
	t, vars := o.site.t, o.site.vars
	dir := t.TempDir()
	n := &oldNode{ip: o.ip, port: strconv.Itoa(testenv.Port(t)), file: filepath.Join(dir, "conf"), password: password}
	listener := "port " + n.port
	if vars.TLS {
		listener = fmt.Sprintf("port 0\ntls-port %s\ntls-auth-clients no\ntls-ca-cert-file %q\ntls-cert-file %q\n"+
			"tls-key-file %q", n.port, vars.CA, vars.Cert, vars.Key)
	}
	noError(t, os.WriteFile(n.file, fmt.Appendf(nil, "bind %s\ndir %q\n%s\n%s\n", o.ip, dir, listener, lines), 0o600))
	return n
}

func (o *oldSide) launch(n *oldNode, options ...string) {
	n.process = testenv.Spawn(o.site.t, exec.Command(o.path, append([]string{n.file}, options...)...))
	o.await(n, "PONG", "ping")
}

// startSentinels returns once each knows the others, and sees the old primary as healthy.
func (o *oldSide) startSentinels() {
	for _, n := range o.sentinels {
		o.launch(n, "--sentinel")
	}
	for _, n := range o.sentinels {
		o.await(n, "OK 3 usable", "sentinel", "ckquorum", "mymaster")
		o.await(n, "port "+o.primary.port+" ", "sentinel", "master", "mymaster")
		o.await(n, "flags master ", "sentinel", "master", "mymaster")
	}
}

func (o *oldSide) stopSentinels() {
	for _, n := range o.sentinels {
		n.process.Stop(o.site.t)
	}
}

// awaitLeading waits until the old server is the primary, and its replica and the whole fleet follow it.
func (o *oldSide) awaitLeading() {
	t := o.site.t
	t.Helper()
	wantTexts(t, o.ask(o.primary, "role"), "[master")
	following := fmt.Sprintf("[slave %s %s connected", o.ip, o.primary.port)
	for _, h := range o.site.hosts {
		o.await(&oldNode{ip: h.address, port: "6379", password: o.site.password}, following, "role")
	}
	if o.replica != nil {
		o.await(o.replica, following, "role")
	}
}

func (o *oldSide) ask(n *oldNode, command ...any) string {
	return askOnce(o.site.t, &redis.Options{Addr: n.address(), Password: n.password, TLSConfig: o.site.tls}, command...)
}

// await waits until a node's reply to command contains want.
func (o *oldSide) await(n *oldNode, want string, command ...any) {
	t := o.site.t
	t.Helper()
	noError(t, testenv.PollEvery(t.Context(), testenv.Patience, 200*time.Millisecond, func() error {
		if got := o.ask(n, command...); !strings.Contains(got, want) {
			return fmt.Errorf("%v at %s: %q lacks %q", command, n.address(), got, want)
		}
		return nil
	}))
}
