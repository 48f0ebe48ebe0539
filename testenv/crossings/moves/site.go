package main

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"

	"valkey/testenv"
	"valkey/testenv/lab"
	"valkey/testenv/shipped"
	"valkey/testenv/traffic"
)

const (
	serverPort, sentinelPort, frontPort, publishedPort = 6379, 26379, 6400, 16379

	name, password = "mymaster", "fleet-secret"
	// appUser and appPassword are the application's login.
	appUser, appPassword = "shop", "shop-secret"

	askMax  = 5 * time.Second
	taskMax = 4 * time.Minute
)

// site has the machines of one trial: an old server with a replica, a fleet that follows it as the role sets that up,
// an application with its front port, and an operator whom no fault strikes.
type site struct {
	options *options
	setup   setup
	bridge  *lab.Bridge

	old, oldReplica, app, operator *lab.Host
	fleet                          []*lab.Host
	services                       []*lab.Service
	// idleClients are those of the front port beside the application.
	idleClients []*redis.Client
	// authority has signed all certificates but the one of stranger, which is its own.
	authority, stranger *testenv.Authority
	tls                 *tls.Config
}

// setup is how a site differs from the usual one from its start.
type setup struct {
	usesTLS bool
	// isPublished has the old server behind a published port.
	isPublished bool
	// isOpen leaves the old side without a password, and the application without a login.
	isOpen bool
	// sendsPassword has that application log in as default with the fleet's password all the same.
	sendsPassword bool
	// isRelayed leaves --keep-sessions out.
	isRelayed bool
	// oldLines are added to the old server's file.
	oldLines string
}

func (s *site) open(dir string) (err error) {
	if s.bridge, err = lab.OpenBridge(dir); err != nil {
		return err
	}
	var all []*lab.Host
	for _, name := range []string{"old", "old-replica", "app", "operator", "new-1", "new-2", "new-3"} {
		h, err := s.bridge.AddHost(name)
		if err != nil {
			return err
		}
		all = append(all, h)
	}
	s.old, s.oldReplica = all[0], all[1]
	s.app, s.operator = all[2], all[3]
	s.fleet = all[4:]
	if s.setup.isPublished {
		if err := s.publish(); err != nil {
			return err
		}
	}
	if s.setup.usesTLS {
		return s.issueCertificates(dir)
	}
	return nil
}

func (s *site) close() error {
	for _, client := range s.idleClients {
		_ = client.Close() // The outcome is known by now.
	}
	for _, service := range s.services {
		service.Kill()
	}
	if s.bridge == nil {
		return nil
	}
	return s.bridge.Close()
}

// publish lets other machines reach the old server only at another port than the one that it knows of.
func (s *site) publish() error {
	nft := exec.Command("nft", "-f", "-")
	nft.Stdin = strings.NewReader(fmt.Sprintf("table ip published {\n"+
		"chain closed { type filter hook prerouting priority -150; tcp dport %d drop; }\n"+
		"chain open { type nat hook prerouting priority -100; tcp dport %d redirect to :%[1]d; }\n}\n",
		serverPort, publishedPort))
	_, err := s.old.Output(nft)
	return err
}

func (s *site) issueCertificates(dir string) (err error) {
	other := filepath.Join(dir, "stranger")
	if err := os.Mkdir(other, 0o755); err != nil {
		return err
	}
	if s.authority, err = testenv.NewAuthority(dir); err != nil {
		return err
	}
	if s.stranger, err = testenv.NewAuthority(other); err != nil {
		return err
	}
	var id testenv.Identity
	for _, h := range append([]*lab.Host{s.old, s.oldReplica}, s.fleet...) {
		id.IPs = append(id.IPs, net.IP(h.IP.AsSlice()))
	}
	pair, err := s.authority.Issue("node", id)
	if err != nil {
		return err
	}
	s.tls = &tls.Config{Certificates: []tls.Certificate{pair}, RootCAs: s.authority.Pool, ServerName: "localhost"}
	_, err = s.stranger.Issue("node", id)
	return err
}

func (s *site) portOf(h *lab.Host) int {
	if h == s.old && s.setup.isPublished {
		return publishedPort
	}
	return serverPort
}

// listening returns the lines with which a process takes connections.
func (s *site) listening(h *lab.Host, port int) string {
	lines := fmt.Sprintf("bind %v\nprotected-mode no\ndir %s\n", h.IP, h.Dir)
	if !s.setup.usesTLS {
		return lines + fmt.Sprintf("port %d\n", port)
	}
	return lines + fmt.Sprintf("port 0\ntls-port %d\ntls-replication yes\ntls-cert-file %s\ntls-key-file %s\n"+
		"tls-ca-cert-file %s\n", port, s.authority.CertFile("node"), s.authority.KeyFile("node"), s.authority.CAFile())
}

func (s *site) tlsOptions() []string {
	if !s.setup.usesTLS {
		return nil
	}
	a := s.authority
	return []string{"--tls", "--cacert", a.CAFile(), "--cert", a.CertFile("node"), "--key", a.KeyFile("node")}
}

func (s *site) launch(h *lab.Host, kind, program, lines string) error {
	file := h.Path(kind + ".conf")
	if err := os.WriteFile(file, []byte(lines), 0o600); err != nil {
		return err
	}
	service := h.NewService(kind, program, file)
	s.services = append(s.services, service)
	return service.Start()
}

func (s *site) startOldSide(ctx context.Context) error {
	lines := "save \"\"\nrepl-diskless-sync-delay 0\n"
	if !s.setup.isOpen {
		lines += fmt.Sprintf("requirepass %s\nmasterauth %[1]s\nuser %s on >%s ~* +@all\n", password, appUser, appPassword)
	}
	return errors.Join(
		s.launch(s.old, "server", s.options.old, s.listening(s.old, serverPort)+lines+s.setup.oldLines),
		s.launch(s.oldReplica, "server", s.options.old, s.listening(s.oldReplica, serverPort)+lines+s.following()),
		testenv.Poll(ctx, testenv.Patience, func() error { return s.order(s.old, "SET", "stock", 1) }))
}

func (s *site) following() string { return fmt.Sprintf("replicaof %v %d\n", s.old.IP, s.portOf(s.old)) }

func (s *site) startFleet(ctx context.Context) error {
	files, err := shipped.Current()
	if err != nil {
		return err
	}
	server := fmt.Sprintf("requirepass %s\nprimaryauth %[1]s\nmin-sync-replicas 0\nmin-replicas-to-write 0\n"+
		"replica-priority 0\nreplicate-acl yes\n", password) + s.following()
	if s.setup.isOpen {
		server += "primaryuser default\n"
	}
	// The long recovery time keeps a busy machine from causing failovers.
	sentinel := fmt.Sprintf("sentinel monitor %s %v %d 2\nsentinel move-from %[1]s %[2]v %[3]d\nrequirepass %[4]s\n"+
		"sentinel auth-pass %[1]s %[4]s\nsentinel recover-within-milliseconds %[1]s 20000\n", name, s.old.IP,
		s.portOf(s.old), password)
	for _, h := range s.fleet {
		if err := errors.Join(
			s.launch(h, "server", s.program("valkey-server"),
				files.Server+"\n"+files.ExactlyOnce+"\n"+s.listening(h, serverPort)+server),
			s.launch(h, "sentinel", s.program("valkey-sentinel"), s.listening(h, sentinelPort)+sentinel)); err != nil {
			return err
		}
	}
	return testenv.Poll(ctx, testenv.Patience, func() error { // The task does not wait for the sentinels to listen.
		_, err := s.task(ctx, "wait-healthy", "--servers", s.addresses(serverPort))
		return err
	})
}

func (s *site) startFrontPort(ctx context.Context) error {
	front, err := s.launchFrontPort(s.app)
	if err != nil {
		return err
	}
	return front.AwaitReady(ctx, func() error {
		conn, err := s.app.Dialer().Within(askMax)(ctx, "tcp", frontAddress())
		if err != nil {
			return err
		}
		return conn.Close()
	})
}

func (s *site) launchFrontPort(h *lab.Host) (*lab.Service, error) {
	command := slices.Concat([]string{
		s.program("valkey-sentinel"), "front", "--name", name, "--port", strconv.Itoa(frontPort),
		"--sentinels", s.addresses(sentinelPort),
	}, s.tlsOptions())
	if !s.setup.isRelayed {
		command = append(command, "--keep-sessions")
	}
	front := h.NewService("front", command...)
	front.Env = []string{"VALKEY_FRONT_SENTINEL_AUTH=" + password, "STATE_DIRECTORY=" + h.Dir}
	s.services = append(s.services, front)
	return front, front.Start()
}

func frontAddress() string { return "127.0.0.1:" + strconv.Itoa(frontPort) }

func (s *site) program(name string) string { return filepath.Join(s.options.bin, name) }

func (s *site) addresses(port int) string {
	var all []string
	for _, h := range s.fleet {
		all = append(all, h.Addr(port))
	}
	return strings.Join(all, ",")
}

// task runs valkey-cli on the operator's machine. An error has all that it has printed.
func (s *site) task(ctx context.Context, words ...string) (said string, err error) {
	ctx, stop := context.WithTimeout(ctx, taskMax)
	defer stop()
	cmd := exec.CommandContext(ctx, s.program("valkey-cli"),
		slices.Concat(s.tlsOptions(), []string{"--sentinel", s.addresses(sentinelPort)}, words)...)
	cmd.Env = []string{"VALKEYCLI_AUTH=" + password}
	said, err = s.operator.Output(cmd)
	log, logErr := os.OpenFile(s.operator.Path("tasks.log"), os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
	if logErr != nil {
		return said, errors.Join(err, logErr)
	}
	_, logErr = fmt.Fprintf(log, "$ %s\n%s\n", strings.Join(words, " "), said)
	return said, errors.Join(err, logErr, log.Close())
}

// dial connects from one machine to an address, with TLS if the site uses that.
func (s *site) dial(ctx context.Context, from *lab.Host, address string) (net.Conn, error) {
	conn, err := from.Dialer().Within(askMax)(ctx, "tcp", address)
	if err == nil && s.setup.usesTLS {
		conn = tls.Client(conn, s.tls)
	}
	return conn, err
}

// ask sends a command to the server on h as the operator.
func (s *site) ask(h *lab.Host, command ...any) (any, error) {
	conn, err := s.dial(context.Background(), s.operator, h.Addr(s.portOf(h)))
	if err != nil {
		return nil, err
	}
	c := testenv.NewClient(conn)
	defer c.Close()
	if _, err := traffic.Transact(c, askMax, []any{"AUTH", "default", password}); err != nil {
		return nil, err
	}
	return traffic.Transact(c, askMax, command)
}

func (s *site) order(h *lab.Host, command ...any) error {
	_, err := s.ask(h, command...)
	return err
}

// primaryAmong returns the one of hosts whose server says that it is a primary.
func (s *site) primaryAmong(hosts ...*lab.Host) (*lab.Host, error) {
	var failure error
	for _, h := range hosts {
		info, err := s.ask(h, "INFO", "replication")
		if strings.Contains(fmt.Sprint(info), "role:master") {
			return h, nil
		}
		failure = cmp.Or(failure, err)
	}
	return nil, cmp.Or(failure, errors.New("none of those servers is a primary"))
}
