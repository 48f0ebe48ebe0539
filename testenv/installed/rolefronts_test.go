//go:build dist

package installed

import (
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"valkey/testenv"
)

type applicationVariables struct {
	Port    string   `json:"valkey_front_port,omitempty"`
	Options string   `json:"valkey_front_options,omitempty"`
	Before  []string `json:"valkey_front_before,omitempty"`
	Cert    string   `json:"valkey_front_tls_cert,omitempty"`
	Key     string   `json:"valkey_front_tls_key,omitempty"`
}

// applicationHost is a host of the group valkey_applications.
type applicationHost struct {
	host
	vars applicationVariables
}

const (
	onlyApplications = "--limit=valkey_applications:!valkey"
	frontFile        = "/etc/valkey/front-mymaster.env"
	frontSocket      = "/run/valkey-front-mymaster/clients/valkey.sock"
)

func (s *site) addApplication(h host) *applicationHost {
	a := &applicationHost{host: h}
	s.applications = append(s.applications, a)
	return a
}

func (s *site) addShop() {
	s.t.Helper()
	wantTexts(s.t, s.ask(s.hosts[s.primary()], "acl", "setuser", "shop", "on", ">SHOPPASS", "~*", "+@all"), "OK")
}

// worker counts on a single connection, and ends at the first reply that is not the next number.
const worker = `cat >/srv/worker.py <<'END'
import itertools, socket, time
link = socket.create_connection(("127.0.0.1", %d))
replies = link.makefile()
link.sendall(b"AUTH shop SHOPPASS\r\n")
assert replies.readline() == "+OK\n"
for n in itertools.count(1):
    link.sendall(f"INCR {socket.gethostname()}\r\n".encode())
    assert replies.readline() == f":{n}\n"
    print(n, flush=True)
    time.sleep(0.05)
END
touch /srv/counted
systemd-run --unit worker -p StandardOutput=append:/srv/counted python3 /srv/worker.py`

func (a *applicationHost) startWorker(port int) {
	a.t.Helper()
	a.run(fmt.Sprintf(worker, port))
	a.wantWorking("its start")
}

func (a *applicationHost) wantWorking(after string) {
	a.t.Helper()
	const last = "tail -n 1 /srv/counted"
	before := a.run(last)
	await(a.t, time.Minute, "the worker counts after "+after, func() bool {
		if a.property("worker", "ActiveState") != "active" {
			a.t.Fatalf("the worker has ended after %s: %s", after, a.run("tail /srv/counted | tr '\\n' '|'"))
		}
		return a.run(last) != before
	})
}

func (s *site) useNewerPackages() {
	s.t.Helper()
	newer := s.t.TempDir()
	local(s.t, repack, s.vars.Packages, newer)
	s.vars.Packages = newer
}

func TestRoleKeepsAnApplicationConnected(t *testing.T) {
	s := newSite(t)
	s.vars.ExactlyOnce, s.vars.ReplicateACL = true, true
	s.vars.SentinelPassword, s.sentinelPassword = s.password, s.password
	a := s.addApplication(s.boot())
	s.apply("the first run", true)
	s.addShop()
	a.startWorker(6400)

	for i, fresh := range []host{s.boot(), s.boot(), s.boot()} {
		docker(t, "kill", s.hosts[i].id)
		s.hosts[i] = fresh
		s.apply("a replacement", true)
		a.wantWorking("replacement " + strconv.Itoa(i+1))
	}
	const password = secretMark + "2"
	s.vars.Password, s.vars.SentinelPassword = password, password
	s.refuses("no sentinel names the primary", onlyApplications)
	s.apply("a new password", true)
	s.password, s.sentinelPassword = password, password
	s.task("rotate-password --finish", "VALKEYCLI_NEW_AUTH="+password, "VALKEYCLI_NEW_SENTINEL_AUTH="+password)

	// A rotation by hand reaches the front port too, and the outdated variable does not undo it.
	s.task("rotate-password", "VALKEYCLI_NEW_SENTINEL_AUTH="+secretMark+"3")
	s.apply("a run within a rotation", true)
	s.apply("a run without the fleet", false, onlyApplications)
	s.task("rotate-password --finish", "VALKEYCLI_NEW_SENTINEL_AUTH="+secretMark+"3")
	for _, h := range s.hosts {
		h.run("systemctl restart valkey-sentinel") // The front port has to log in again.
	}
	s.sentinelPassword = secretMark + "3"
	s.task("wait-healthy")
	docker(t, "kill", s.hosts[s.primary()].id)
	a.wantWorking("new passwords and a crash")
}

// frontByHand takes the sentinels, which it spells and orders unlike the role, and their password.
const frontByHand = install + `/packages/valkey-{tools,sentinel}_*.deb
systemctl disable --now valkey-sentinel
install -m 600 /dev/stdin ` + frontFile + ` <<END
# Ours.
OPTIONS=--sentinels %s --port 6500 --keep-sessions --maxclients=77
VALKEY_FRONT_SENTINEL_AUTH=%s
END
systemctl enable --now ` + frontUnit

// otherValkey stands for a distribution's packages, whose server needs exactly its own tools.
const otherValkey = install + `/packages/valkey-{tools,server}_*.deb`

func TestRoleFitsInOnApplicationsMachines(t *testing.T) {
	s := newSite(t)
	s.vars.ExactlyOnce, s.vars.ReplicateACL = true, true
	gone, byHand, crowded := s.addApplication(s.boot()), s.boot(), s.boot()
	docker(t, "kill", gone.id)
	s.refuses("is out of reach")
	s.addShop()

	s.applications = nil
	taken, beside, member := s.addApplication(byHand), s.addApplication(crowded), s.addApplication(s.hosts[1])
	docker(t, "cp", packages, taken.id+":/packages")
	docker(t, "cp", packages, beside.id+":/packages")
	sentinels := strings.Join([]string{s.hosts[2].address, s.hosts[0].address, s.hosts[1].address}, ",")
	taken.run(fmt.Sprintf(frontByHand, sentinels, s.sentinelPassword))
	beside.run(otherValkey)
	taken.startWorker(6500)
	member.startWorker(6400)
	member.vars.Before = []string{"worker"}
	file, server := taken.run("sha256sum "+frontFile), beside.property(serverUnit, "MainPID")
	s.apply("the takeover", true)
	beside.startWorker(6400)
	wantTexts(t, member.property("worker", "After"), frontUnit)
	s.apply("a second run", false)

	older := s.vars.Packages
	s.useNewerPackages()
	s.apply("an upgrade", true, onlyApplications)
	for _, a := range s.applications {
		a.wantWorking("the takeover and an upgrade")
	}
	taken.want("sha256sum "+frontFile, file)
	taken.want(`dpkg-query -W -f '${Version}\n' 'valkey-*' | grep -c '\.1$'`, "2")
	taken.want("systemctl is-enabled valkey-sentinel || true", "disabled")
	beside.want("systemctl show -P MainPID "+serverUnit, server)
	s.refuses("valkey_allow_downgrade", onlyApplications, "-e", "valkey_packages="+older)

	beside.run("apt-get -q purge -y 'valkey-*'; systemctl reload " + frontUnit)
	taken.vars.Options = "--no-such-option"
	s.refuses("no-such-option", onlyApplications)
	taken.wantWorking("a wrong option")
	beside.wantWorking("the purge of the other Valkey")
	taken.vars.Options = "--http-port 8400 --bind 0.0.0.0"
	s.apply("another option", true, onlyApplications)
	wantTexts(t, taken.run("grep OPTIONS "+frontFile), "--maxclients=77 --http-port 8400")
	wantTexts(t, taken.run("grep VALKEY_FRONT_WAIT_OUT_OUTAGES "+frontFile), "all")
	taken.vars.Options, beside.vars.Port = "", "0"
	s.apply("a removed option and front port", true, onlyApplications)
	wantTexts(t, taken.run("grep OPTIONS "+frontFile), `--maxclients=77"`)
	beside.want("systemctl is-active "+frontUnit+" || ls /etc/valkey-front", "inactive")
}

func TestRoleGivesAnApplicationTLSAndASocket(t *testing.T) {
	s, ca := newSite(t), newAuthority(t)
	ca.issue(testenv.Identity{})
	s.useTLS(ca)
	s.vars.Password, s.password = secretMark+"-servers", secretMark+"-servers"
	a := s.addApplication(s.boot())
	s.refuses("needs valkey_front_tls_cert", "--check")
	_, err := ca.Issue("front", testenv.Identity{})
	noError(t, err)
	a.vars.Cert, a.vars.Key = ca.CertFile("front"), ca.KeyFile("front")
	a.vars.Options = "--unixsocket " + frontSocket + " --unixsocketperm 666"
	s.apply("a check", true, "--check")
	a.want("find /etc /usr /var -name '*valkey*'", "")

	s.apply("the first run", true)
	s.addShop()
	const cli = "VALKEYCLI_AUTH=SHOPPASS valkey-cli --user shop "
	a.want(cli+"-p 6400 --tls --cacert /etc/valkey/front-mymaster.tls/ca.crt INCR n", "1")
	a.want(cli+"-s "+frontSocket+" INCR n", "2")
	a.want("grep -rlsD skip "+s.password+" /etc /run /var /root /tmp || true", "")
	a.shutDown()
	a.switchOn()
	a.want(cli+"-s "+frontSocket+" INCR n", "3")
	a.want("grep -c '^sentinel myid' /etc/valkey/sentinel.conf || true", "0") // A sentinel's first start writes it.
	local(t, `rm -rf "$0/cp"`, s.dir)
	s.apply("a second run", false, onlyApplications)
}
