package main

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"os"
	"slices"
	"time"

	"valkey/testenv"
	"valkey/testenv/ha"
	"valkey/testenv/lab"
	"valkey/testenv/traffic"
)

const (
	serverPassword   = "first"
	sentinelPassword = "group"
	// tester is both the name and the password of the trial's ACL user. The task rotate-password does not change it.
	tester      = "tester"
	certificate = "node"
	// askMax is the timeout of one request. It is long, so that a busy machine does not cause failures.
	askMax = 10 * time.Second
)

// command holds strings and integers, as testenv.AppendCommand takes them.
type command = []any

// certificateLife keeps certificates valid when the clocks are stepped, forward or back.
const certificateLife = 24 * time.Hour

// access is how the trial connects to its processes: from a host that no partition cuts off, and over TLS if enabled.
type access struct {
	// ctx ends with the run, after which no connection is made.
	ctx       context.Context
	host      *lab.Host
	authority *testenv.Authority
	tls       *tls.Config
	// base has the text with which each kind of process begins its configuration.
	base map[string]string
}

func (a *access) useTLS() (err error) {
	if a.authority, err = testenv.NewLastingAuthority(a.host.Dir, certificateLife); err != nil {
		return err
	}
	pair, err := a.authority.Issue(certificate, testenv.Identity{})
	a.tls = &tls.Config{RootCAs: a.authority.Pool, Certificates: []tls.Certificate{pair}, ServerName: "localhost",
		CurvePreferences: []tls.CurveID{tls.X25519}}
	return err
}

func (a *access) listenConfig(port int) string {
	if a.tls == nil {
		return fmt.Sprintf("port %d\n", port)
	}
	return fmt.Sprintf("port 0\ntls-port %d\ntls-replication yes\ntls-ca-cert-file %q\n"+
		"tls-cert-file %q\ntls-key-file %q\n",
		port, a.authority.CAFile(), a.authority.CertFile(certificate), a.authority.KeyFile(certificate))
}

func (a *access) cliOptions() []string {
	if a.tls == nil {
		return nil
	}
	return []string{"--tls", "--cacert", a.authority.CAFile(), "--cert", a.authority.CertFile(certificate),
		"--key", a.authority.KeyFile(certificate)}
}

// newProcess creates the data folder and configuration of a process that listens on port and has the user tester.
func (a *access) newProcess(h *lab.Host, kind, program string, port int) (*process, error) {
	file := h.Path(kind + ".conf")
	p := &process{Service: h.NewService(kind, program, file), configFile: file}
	p.node = &ha.Node{Name: p.Name, Addr: h.Addr(port), User: tester, Password: tester, Dialer: a.dial}
	p.Dir = h.Path(kind + "-data")
	p.StopMax = stopMax
	user := fmt.Sprintf("user %[1]s on >%[1]s ~* &* +@all\n", tester)
	return p, errors.Join(os.Mkdir(p.Dir, 0o755), p.configure(a.base[kind]+a.listenConfig(port)+user))
}

func (a *access) dial(ctx context.Context, network, addr string) (net.Conn, error) {
	if err := a.ctx.Err(); err != nil {
		return nil, err
	}
	return a.host.Dialer().Secured(a.tls)(ctx, network, addr)
}

// pipeline sends commands to the process over a new connection, and returns their replies.
func (p *process) pipeline(limit time.Duration, commands ...command) (replies []any, err error) {
	c, err := p.node.Dial(limit)
	if err == nil {
		defer c.Close()
		replies, err = traffic.Exchange(c, limit, commands...)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", p.node.Name, err)
	}
	return replies, nil
}

func (p *process) sendInBatches(commands []command) error {
	for batch := range slices.Chunk(commands, batchCommands) {
		if _, err := p.pipeline(patience, batch...); err != nil {
			return err
		}
	}
	return nil
}

// read is like pipeline, but sends READONLY first, so that a cluster replica answers too.
func (p *process) read(commands ...command) ([]any, error) {
	replies, err := p.pipeline(askMax, append([]command{{"READONLY"}}, commands...)...)
	if err != nil {
		return nil, err
	}
	return replies[1:], nil
}

// ask returns the reply to one command as text.
func (p *process) ask(words ...any) (string, error) {
	replies, err := p.pipeline(askMax, words)
	return fmt.Sprint(replies...), err
}

func (p *process) info() (map[string]string, error) { return ha.Info(p.node) }
