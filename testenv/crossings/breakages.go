package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	"valkey/testenv"
	"valkey/testenv/lab"
)

// breakage is one thing that can go wrong while the primary lives. Whether it prevents a failover depends on which
// machines it affects and on the fleet's settings, so the tables list no expected outcome: the trial finds out.
type breakage struct {
	name string
	// install runs before the fleet first starts, and is optional. apply breaks the running fleet.
	install, apply action
	// scopes defaults to anyServers. A breakage that would start a failover at once is kept off the primary.
	scopes   []scope
	needs    need
	needsTLS bool
	// noticedWithin is how long after a first CKQUORUM the sentinels may take to notice the breakage. If it is 0, the
	// first reply counts.
	noticedWithin time.Duration
	// recurs says that the breakage wears off, and is applied again and again until writes resume.
	recurs bool
	// restarts says that the struck servers restart and must sync again. stopsSyncs says that no server could.
	restarts, stopsSyncs bool
}

// action does something to the machines that a breakage strikes, and processAction to a single process.
type (
	action        func(t *trial, struck []*machine) error
	processAction func(*trial, *process) error
)

func (b *breakage) fits(c crossing) bool { return !b.needsTLS || c.feature.tls }

func (b *breakage) ofSentinels() bool { return slices.Contains(sentinelBreakages, b) }

func (b *breakage) possibleScopes() []scope {
	if b.scopes == nil {
		return slices.Clone(anyServers)
	}
	return slices.Clone(b.scopes)
}

// replicaUser and sentinelUser are separate, so that a breakage can lock out only replicas or only sentinels. Each name
// is also the password.
const replicaUser, sentinelUser = "copier", "watcher"

// sentinelsAgreeWithin is how long the sentinels may take to tell each other whether they can connect to a server.
const sentinelsAgreeWithin = 35 * time.Second

// breakages has the order in which a trial applies them: each comes before those that would keep it from being applied.
var breakages = slices.Concat(syncBreakages, serverBreakages, sentinelBreakages)

var serverBreakages = []*breakage{
	{name: "nothing", apply: setting("hz", 20)},
	{name: "second-password", apply: userRule(replicaUser, ">another")},
	{name: "wrong-primaryauth", apply: setting("primaryauth", "wrong")},
	{name: "no-primaryauth", apply: setting("primaryuser", "", "primaryauth", "")},
	{name: "replica-password", apply: userRule(replicaUser, "resetpass", ">another")},
	{name: "replica-user-off", apply: userRule(replicaUser, "off")},
	{name: "no-psync", apply: userRule(replicaUser, "-psync")},
	{name: "no-replconf", apply: userRule(replicaUser, "-replconf"), scopes: anyReplicas},
	{name: "source-address", apply: setting("bind-source-addr", "192.0.2.1")},
	{name: "sentinel-password", apply: userRule(sentinelUser, "resetpass", ">another")},
	{name: "no-slaveof", apply: userRule(sentinelUser, "-slaveof"), scopes: anyReplicas},
	{name: "no-config", apply: userRule(sentinelUser, "-config")},
	{name: "no-client-kill", apply: userRule(sentinelUser, "-client|kill")},
	{name: "no-exec", apply: userRule(sentinelUser, "-exec")},
	{name: "no-subscribe", apply: userRule(sentinelUser, "-subscribe")},
	{name: "renamed-psync", apply: renaming("PSYNC"), scopes: anyReplicas, restarts: true},
	{name: "renamed-config", apply: renaming("CONFIG"), scopes: anyReplicas, restarts: true},
	{name: "firewall-between", apply: dropBetweenReplicas},
	{name: "firewall-for-new", apply: dropNewCalls, noticedWithin: sentinelsAgreeWithin},
	{name: "other-issuer", apply: changeIssuer, needsTLS: true},
	{name: "plain-replication", apply: setting("tls-replication", "no"), needsTLS: true, scopes: anyReplicas},
	{name: "priority-0", apply: setting("replica-priority", 0)},
	{name: "more-replicas", apply: setting("min-replicas-to-write", 2)},
	{name: "small-maxmemory", apply: setting("maxmemory", 1), scopes: anyReplicas},
	{
		name: "server-read-only", install: giveServersDisks, apply: onEach(serverOf, abortDisk),
		scopes: anyReplicas, needs: needsPowerCuts, noticedWithin: askAfter,
	},
	{
		name: "server-disk-full", install: giveServersDisks, apply: onEach(serverOf, exhaustDisk),
		scopes: anyReplicas, needs: needsPowerCuts, noticedWithin: askAfter,
	},
	{
		name: "server-disk-hangs", apply: onEach(serverOf, hangDisk),
		scopes: anyReplicas, needs: needsStrace, noticedWithin: hangNoticed,
	},
	{name: "server-down", apply: onEach(serverOf, kill), scopes: anyReplicas},
}

func serverOf(m *machine) *process { return m.server }

func sentinelOf(m *machine) *process { return m.sentinel }

// onEach returns an action that calls do for one process of each struck machine.
func onEach(which func(*machine) *process, do processAction) action {
	return func(t *trial, struck []*machine) (err error) {
		for _, m := range struck {
			err = errors.Join(err, do(t, which(m)))
		}
		return err
	}
}

func sending(words command) processAction {
	return func(_ *trial, p *process) error {
		_, err := p.ask(words...)
		return err
	}
}

func kill(_ *trial, p *process) error {
	p.Kill()
	return nil
}

func onServers(words ...any) action { return onEach(serverOf, sending(words)) }

func setting(pairs ...any) action {
	return onServers(append(command{"CONFIG", "SET"}, pairs...)...)
}

func userRule(user string, rules ...any) action {
	return onServers(append(command{"ACL", "SETUSER", user}, rules...)...)
}

// renaming returns an action that restarts the affected servers one by one, with the named command hidden by
// rename-command.
func renaming(name string) action {
	return func(t *trial, struck []*machine) error {
		for _, m := range struck {
			m.server.End(syscall.SIGTERM)
			if err := errors.Join(m.server.configure("rename-command "+name+" hidden\n"), m.server.Start()); err != nil {
				return err
			}
			if err := t.await(patience, m.isLinked); err != nil {
				return err
			}
		}
		return nil
	}
}

func (m *machine) isLinked() error {
	info, err := m.server.info()
	if err == nil && info["master_link_status"] != "up" {
		return fmt.Errorf("%s is not linked", m.Name)
	}
	return err
}

// dropBetweenReplicas blocks new connections from each replica machine in struck to the other replica.
func dropBetweenReplicas(t *trial, struck []*machine) (err error) {
	for _, from := range t.copies[1:] {
		for _, to := range t.copies[1:] {
			if from != to && slices.Contains(struck, from) {
				err = errors.Join(err, lab.DropNewCalls([]*lab.Host{from.Host}, []*lab.Host{to.Host}, serverPort))
			}
		}
	}
	return err
}

// dropNewCalls blocks new connections from all machines of the fleet to the servers on the struck machines.
func dropNewCalls(t *trial, struck []*machine) error {
	return lab.DropNewCalls(hostsOf(t.machines), hostsOf(struck), serverPort)
}

func hostsOf(machines []*machine) (hosts []*lab.Host) {
	for _, m := range machines {
		hosts = append(hosts, m.Host)
	}
	return hosts
}

// changeIssuer gives the servers in struck a certificate that only the trial's clients trust.
func changeIssuer(t *trial, struck []*machine) error {
	other := t.otherAuthority
	return setting("tls-cert-file", other.CertFile(certificate), "tls-key-file", other.KeyFile(certificate))(t, struck)
}

// makeOtherAuthority creates a second CA that only the trial's clients trust. It changes their certificate pool, so it
// must run before any client reads the pool.
func (t *trial) makeOtherAuthority() (err error) {
	dir := filepath.Join(t.folder, "other-authority")
	if err := os.Mkdir(dir, 0o755); err != nil {
		return err
	}
	if t.otherAuthority, err = testenv.NewLastingAuthority(dir, certificateLife); err != nil {
		return err
	}
	if _, err := t.otherAuthority.Issue(certificate, testenv.Identity{}); err != nil {
		return err
	}
	trusted, err := os.ReadFile(t.otherAuthority.CAFile())
	t.access.tls.RootCAs.AppendCertsFromPEM(trusted)
	return err
}
