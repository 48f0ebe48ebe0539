//go:build dist

package installed

import (
	"crypto/tls"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"valkey/testenv"
)

// nameHosts lets the machines resolve each other's names, puts the names in the inventory, and returns them.
func (s *site) nameHosts() (names []string) {
	for _, h := range s.hosts {
		names = append(names, h.name())
		for _, other := range s.hosts {
			other.run("echo " + h.address + " " + h.name() + " >>/etc/hosts")
		}
	}
	s.named = true
	return names
}

func (s *site) useTLS(ca authority) {
	s.vars.TLS = true
	s.vars.CA = ca.CAFile()
	s.vars.Cert = ca.CertFile("node")
	s.vars.Key = ca.KeyFile("node")
	s.tls = ca.trust()
}

func (s *site) awaitShown(ca authority, cert tls.Certificate) {
	s.t.Helper()
	for _, h := range s.hosts {
		ca.awaitShown(cert, h.address+":6379", h.address+":26379")
	}
}

func TestRoleSwitchesToTLSAndNames(t *testing.T) {
	s, ca := newSite(t), newAuthority(t)
	s.vars.Strict = true
	l := beginLife(t, s)
	id := testenv.Identity{Names: s.nameHosts()}
	if !strings.Contains(s.apply("names in a running fleet", true), "The fleet knows this machine as") {
		t.Error("no warning of the addresses that stay")
	}
	l.check("names in a running fleet")

	ca.issue(id)
	s.useTLS(ca)
	s.refuses("valkey_stop_all")
	s.apply("TLS", true, "-e", "valkey_stop_all=true")
	l.use(s.client())
	l.check("TLS")

	renewed, before := ca.issue(id), l.restarts()
	s.apply("a check of a renewed certificate", true, "--check")
	s.apply("a renewed certificate", true)
	s.awaitShown(ca, renewed)
	if !slices.Equal(l.restarts(), before) {
		t.Error("a renewed certificate has restarted a server")
	}
	s.task("hand-over " + s.hosts[s.primary()].address + ":6379")
	l.check("a renewed certificate, and a failover")
	s.apply("a run after all changes", false)
}

func TestRoleChecksAndRenewsCertificates(t *testing.T) {
	s, ca := newSite(t), newAuthority(t)
	ca.issue(testenv.Identity{})
	s.useTLS(ca)
	l := beginLife(t, s)

	const installed = "cat /etc/valkey/tls/* | sha256sum"
	before, other := s.hosts[0].run(installed), newAuthority(t)
	foreign := other.issue(testenv.Identity{})
	s.vars.Key += ".missing"
	s.refuses(".missing")
	s.vars.Key = other.KeyFile("node")
	s.refuses("must be the key of")
	s.vars.Cert = other.CertFile("node")
	s.refuses("must be valid under")
	s.useTLS(ca)
	ca.issue(testenv.Identity{NotAfter: time.Now().Add(-time.Minute)})
	s.refuses("expired", "--check")
	s.hosts[0].want(installed, before)

	// The services refuse to load an expired certificate, so give them one that expires while they run.
	ca.issue(testenv.Identity{NotAfter: time.Now().Add(30 * time.Second)})
	for _, h := range s.hosts {
		local(t, `docker exec -i "$0" tee /etc/valkey/tls/node.crt <"$1"
			docker exec -i "$0" tee /etc/valkey/tls/node.key <"$2"`, h.id, s.vars.Cert, s.vars.Key)
		h.run("systemctl restart valkey-sentinel")
	}
	s.wantOnAll("OK", "config", "set", "tls-cert-file", "/etc/valkey/tls/node.crt")
	await(t, time.Minute, "the certificate ends", func() bool {
		return strings.Contains(s.ask(s.hosts[0], "ping"), "expired")
	})
	renewed := ca.issue(testenv.Identity{})
	s.apply("the renewal of an expired certificate", true)
	s.awaitShown(ca, renewed)
	l.check("the renewal")

	s.useTLS(other)
	s.apply("another authority", true)
	s.awaitShown(other, foreign)
	l.use(s.client())
	l.check("another authority")
}

func TestRoleKeepsARenewedCertificate(t *testing.T) {
	s, ca := newSite(t), newAuthority(t)
	ca.issue(testenv.Identity{})
	s.useTLS(ca)
	s.apply("the first run", true)
	older, key := s.vars.Cert, s.vars.Key
	_, err := ca.Issue("renewed", testenv.Identity{})
	noError(t, err)
	const installed = "cat /etc/valkey/tls/node.* | sha256sum"
	first := s.hosts[0].run(installed)
	local(t, `docker exec -i "$0" tee /etc/valkey/tls/node.crt <"$1"
		docker exec -i "$0" tee /etc/valkey/tls/node.key <"$2"`, s.hosts[0].id, ca.CertFile("renewed"), ca.KeyFile("renewed"))
	renewed := s.hosts[0].run(installed)
	wantTexts(t, s.apply("a run after another tool's renewal", false), "newer than the inventory's")

	s.vars.CA = s.dir + "/both.crt"
	local(t, `cat "$1" "$2" >"$0"`, s.vars.CA, ca.CAFile(), newAuthority(t).CAFile())
	s.apply("a second authority", true)
	s.hosts[0].want("grep -c BEGIN /etc/valkey/tls/ca.crt", "2")
	s.hosts[0].want(installed, renewed)

	s.vars.Cert, s.vars.Key = ca.CertFile("renewed"), ca.KeyFile("renewed")
	s.apply("an inventory that has caught up", true)
	s.vars.Cert, s.vars.Key = older, key
	s.apply("an inventory that goes back", true)
	s.hosts[0].want(installed, first)
}

// TestRoleRestoresALostFleet follows docs/guide/repair.md, on machines with names, TLS and fresh data disks.
func TestRoleRestoresALostFleet(t *testing.T) {
	s, ca := newSite(t), newAuthority(t)
	s.useTLS(ca)
	s.vars.Strict = true
	s.vars.FrontPort = 6400
	s.vars.PointInTime = 7200
	s.vars.BackupSchedule = "2099-01-01 03:00"
	s.vars.BackupCommand = `for dump in "$FOLDER"/*.rdb; do cp "$dump" "$(cat ~/target)"; done`
	install := func() *redis.Client {
		ca.issue(testenv.Identity{Names: s.nameHosts()})
		for _, h := range s.hosts {
			h.run("mkdir -p /var/lib/valkey/lost+found")
		}
		s.apply("the first run", true)
		client := s.client()
		t.Cleanup(func() { client.Close() })
		return client
	}
	if err := install().Set(t.Context(), "order", "paid", 0).Err(); err != nil {
		t.Fatal(err)
	}
	s.apply("a second run", false)
	s.wantOnAll("7200", "config", "get", "aof-keep-replaced-seconds")
	s.hosts[1].run("valkey-check-aof --list /var/lib/valkey | grep ^From")
	s.hosts[1].run("systemctl is-active valkey-ansible-backup.timer; ! systemctl start valkey-ansible-backup")
	isRecorded := func() bool { return strings.Contains(s.ask(s.hosts[0], "sentinel", "history", "mymaster"), "backup") }
	wantTexts(t, s.apply("a check after a failed copy", false, "--check"), "or its copy, has failed")
	if isRecorded() {
		t.Error("a backup counts although its copy has failed")
	}
	s.hosts[1].run("echo /srv/offsite.rdb >/root/target; systemctl start valkey-ansible-backup")
	await(t, time.Minute, "the sentinels record the backup", isRecorded)
	docker(t, "cp", s.hosts[1].id+":/srv/offsite.rdb", s.dir)
	s.wantFormerHomeKept(s.hosts[1])

	for i, h := range s.hosts {
		checkJournal(h.machine)
		docker(t, "kill", h.id)
		s.hosts[i] = s.boot()
	}
	client := install()
	docker(t, "cp", s.dir+"/offsite.rdb", s.hosts[0].id+":/srv")
	s.task("restore /srv/offsite.rdb --yes")
	wantTexts(t, client.Get(t.Context(), "order").String(), "paid")
	wantTexts(t, s.askFront(s.hosts[2], "get", "order"), "paid")

	s.vars.BackupSchedule = "0 3 * * *"
	s.refuses("valkey_backup_schedule")
	s.vars.BackupSchedule = ""
	s.apply("a run without backups", true)
	s.hosts[1].want("systemctl is-active valkey-ansible-backup.timer || true", "inactive")
}

// wantFormerHomeKept gives a backup command the home that it had with release 0.7.0's role. It must keep that for as
// long as its settings are there, and never get it back.
func (s *site) wantFormerHomeKept(h host) {
	s.t.Helper()
	const settings = "/var/lib/valkey/.aws"
	backUp := func(what string, changes bool, target string) string {
		out := s.apply(what, changes)
		h.run("rm -f /srv/*.rdb; systemctl start valkey-ansible-backup; test -s " + target)
		return out
	}
	h.run("sed -i 's/HOME=~root //' /etc/default/valkey-ansible-backup; mkdir " + settings +
		"; echo /srv/former.rdb >/var/lib/valkey/target")
	wantTexts(s.t, backUp("a run with settings in the former home", false, "/srv/former.rdb"), "reads "+settings)
	h.run("rmdir " + settings)
	backUp("a run after they have moved", true, "/srv/offsite.rdb")
	h.run("mkdir " + settings)
	backUp("a run after the server has made new ones", false, "/srv/offsite.rdb")
}
