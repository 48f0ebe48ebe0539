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
	"valkey/testenv/chaos/lab"
	"valkey/testenv/ha"
)

// breakage is one mistake that an operator can make. Whether it prevents a failover depends on which machines it
// affects and on the fleet's settings, so the table lists no expected outcome: the trial finds out by killing the
// primary.
type breakage struct {
	name string
	// apply breaks the machines in struck: one replica's, both replicas', or all.
	apply func(t *trial, struck []*machine) error
	// sparesPrimary keeps the breakage off the primary, because it would stop the primary at once and start a failover.
	sparesPrimary bool
	needsTLS      bool
	// noticedWithin is how long the sentinels may take to notice the breakage, if that is longer than askAfter.
	noticedWithin time.Duration
}

// replicaUser and sentinelUser are separate, so that a breakage can lock out only replicas or only sentinels. Each name
// is also the password.
const replicaUser, sentinelUser = "copier", "watcher"

// sentinelsAgreeWithin is how long the sentinels may take to tell each other whether they can connect to a server.
const sentinelsAgreeWithin = 35 * time.Second

var breakages = []*breakage{
	{name: "nothing", apply: setting("hz", 20)},
	{name: "second-password", apply: userRule(replicaUser, ">another")},
	{name: "wrong-primaryauth", apply: setting("primaryauth", "wrong")},
	{name: "no-primaryauth", apply: setting("primaryuser", "", "primaryauth", "")},
	{name: "replica-password", apply: userRule(replicaUser, "resetpass", ">another")},
	{name: "replica-user-off", apply: userRule(replicaUser, "off")},
	{name: "no-psync", apply: userRule(replicaUser, "-psync")},
	{name: "no-replconf", apply: userRule(replicaUser, "-replconf"), sparesPrimary: true},
	{name: "source-address", apply: setting("bind-source-addr", "192.0.2.1")},
	{name: "sentinel-password", apply: userRule(sentinelUser, "resetpass", ">another")},
	{name: "no-slaveof", apply: userRule(sentinelUser, "-slaveof"), sparesPrimary: true},
	{name: "no-config", apply: userRule(sentinelUser, "-config")},
	{name: "no-client-kill", apply: userRule(sentinelUser, "-client|kill")},
	{name: "no-exec", apply: userRule(sentinelUser, "-exec")},
	{name: "no-subscribe", apply: userRule(sentinelUser, "-subscribe")},
	{name: "renamed-psync", apply: renaming("PSYNC"), sparesPrimary: true},
	{name: "renamed-config", apply: renaming("CONFIG"), sparesPrimary: true},
	{name: "firewall-between", apply: dropBetweenReplicas},
	{name: "firewall-for-new", apply: dropNewCalls, noticedWithin: sentinelsAgreeWithin},
	{name: "other-issuer", apply: changeIssuer, needsTLS: true},
	{name: "plain-replication", apply: setting("tls-replication", "no"), needsTLS: true, sparesPrimary: true},
	{name: "priority-0", apply: setting("replica-priority", 0)},
	{name: "more-replicas", apply: setting("min-replicas-to-write", 2)},
	{name: "small-maxmemory", apply: setting("maxmemory", 1), sparesPrimary: true},
	{name: "server-down", apply: stopping(func(m *machine) *process { return m.server }), sparesPrimary: true},
	{name: "sentinel-down", apply: stopping(func(m *machine) *process { return m.sentinel }), sparesPrimary: true},
	{name: "high-quorum", apply: onSentinels("SENTINEL", "SET", ha.Name, "quorum", 4)},
	{name: "paused", apply: onSentinels("SENTINEL", "PAUSE", ha.Name)},
}

// onServers returns a breakage function that sends a command to each affected server.
func onServers(words ...any) func(*trial, []*machine) error {
	return func(_ *trial, struck []*machine) (err error) {
		for _, m := range struck {
			_, refusal := m.server.ask(words...)
			err = errors.Join(err, refusal)
		}
		return err
	}
}

func setting(pairs ...any) func(*trial, []*machine) error {
	return onServers(append(command{"CONFIG", "SET"}, pairs...)...)
}

func userRule(user string, rules ...any) func(*trial, []*machine) error {
	return onServers(append(command{"ACL", "SETUSER", user}, rules...)...)
}

// onSentinels sends a command to all sentinels, since each answers CKQUORUM for its own settings.
func onSentinels(words ...any) func(*trial, []*machine) error {
	return func(t *trial, _ []*machine) (err error) {
		for _, m := range t.machines {
			_, refusal := m.sentinel.ask(words...)
			err = errors.Join(err, refusal)
		}
		return err
	}
}

func stopping(which func(*machine) *process) func(*trial, []*machine) error {
	return func(_ *trial, struck []*machine) error {
		for _, m := range struck {
			which(m).stop(syscall.SIGKILL)
		}
		return nil
	}
}

// renaming returns a breakage function that restarts the affected servers one by one, with the named command hidden by
// rename-command.
func renaming(name string) func(*trial, []*machine) error {
	return func(t *trial, struck []*machine) error {
		for _, m := range struck {
			m.server.stop(syscall.SIGTERM)
			if err := errors.Join(m.server.configure("rename-command "+name+" hidden\n"), m.server.start()); err != nil {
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
