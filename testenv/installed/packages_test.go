//go:build dist

package installed

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
)

// install is how the scripts below install packages.
const install = "apt-get -q install -y --no-install-recommends --allow-downgrades "

// leftovers lists what a purge must not leave, which is everything but the downloaded packages and dpkg's own records.
const leftovers = `find / -xdev \( -path /packages -o -path /proc -o -path /sys -o -path /var/lib/dpkg ` +
	`-o -path /var/lib/apt -o -path /var/cache/apt -o -path /var/log/apt \) -prune ` +
	`-o \( -name '*valkey*' -o -name '*redis*' \) -print | xargs`

func TestFreshPackages(t *testing.T) {
	m := boot(t, "bookworm")
	m.run(install + "/packages/valkey-{tools,server,sentinel}_*.deb")
	m.want("valkey-cli set a b", "OK")
	m.want("systemctl restart valkey-server; valkey-cli get a", "b")
	m.want("stat -c '%U %a' /var/lib/valkey /etc/valkey/valkey.conf | xargs", "valkey 750 valkey 640")
	m.want("valkey-cli -p 26379 sentinel get-primary-addr-by-name mymaster | xargs", "127.0.0.1 6379")
	m.want("valkey-cli config get shutdown-on-sigterm | tail -n 1", "failover")
	m.want("valkey-cli config get aof-timestamp-enabled | tail -n 1", "yes")
	m.want("valkey-cli config get aof-keep-replaced-seconds | tail -n 1", "3600")
	m.want("valkey-cli -p 26379 sentinel config get close-when-isolated | tail -n 1", "yes")
	m.want("valkey-cli config set maxmemory 1gb; valkey-cli config rewrite", "OK")
	m.run("journalctl -u valkey-server | grep 'Ready to accept connections'")

	m.run("printf 'port 7000\\ndir /var/lib/valkey/two\\n' >/etc/valkey/valkey-two.conf")
	m.run("systemctl start valkey-server@two")
	m.want("valkey-cli -p 7000 config get dir | tail -n 1", "/var/lib/valkey/two")
	m.run("echo 'port 27000' >/etc/valkey/sentinel-two.conf; chown valkey /etc/valkey/sentinel-two.conf")
	m.want("systemctl start valkey-sentinel@two; valkey-cli -p 27000 ping", "PONG")
	m.want("dpkg-query -W -f '${Homepage}' 'valkey-*' | grep -c valkey.io || true", "0")

	m.want("systemctl list-units --all --no-legend 'valkey-archive*'", "")
	m.run(`printf 'PLACE=/var/tmp/archive\nOPTIONS=--sentinel 127.0.0.1:27001\n' >/etc/valkey/archive-mymaster.env`)
	m.run("systemctl start " + archiveUnit)
	archiver := m.property(archiveUnit, "MainPID")

	m.run(install + "--reinstall /packages/valkey-{tools,server}_*.deb")
	m.want("valkey-cli get a; valkey-cli config get maxmemory | tail -n 1", "1073741824")
	if now := m.property(archiveUnit, "MainPID"); now == archiver || now == "0" {
		t.Errorf("the archiver was process %s before the upgrade, and is %s", archiver, now)
	}
	m.run("apt-get -q remove -y 'valkey-*'; ls /var/lib/valkey/dump.rdb /etc/valkey/valkey.conf")
	m.want("systemctl is-active valkey-server@two valkey-sentinel@two | xargs", "inactive inactive")
	m.want("systemctl show -P ActiveState "+archiveUnit, "inactive")
	m.run("apt-get -q purge -y 'valkey-*'")
	m.want(leftovers, "")
}

// neededExposures are the sandboxing options that our units must omit, so that the directives in
// TestUnitsAllowTheDirectives work.
var neededExposures = []string{
	"PrivateUsers=", "RestrictAddressFamilies=~AF_NETLINK",
	"SystemCallFilter=~@privileged", "SystemCallFilter=~@resources",
}

// exposures lists the sandboxing options that `systemd-analyze security` finds missing in a unit.
func (m machine) exposures(unit string) []string {
	m.t.Helper()
	missed := strings.Fields(m.run("LC_ALL=C systemd-analyze security --no-pager " + unit +
		` | awk '$1 == "-" { printf "%s ", $2 }'`))
	if len(missed) == 0 {
		m.t.Fatalf("the analysis of %s cannot be read", unit)
	}
	return missed
}

// TestUnitsAllowTheDirectives uses the directives that need more from the system than sockets and files.
func TestUnitsAllowTheDirectives(t *testing.T) {
	m := boot(t, "bookworm")
	m.run(install + "/packages/valkey-{tools,server,sentinel}_*.deb; groupadd web; usermod -aG web valkey")
	const directives = `unixsocket %s\nunixsocketgroup web\nunixsocketperm 660\nserver-cpulist 0\nbio-cpulist 0\n` +
		`syslog-enabled yes\nsyslog-ident %s\n`
	for _, service := range []struct{ unit, file, socket string }{
		{"valkey-server", "valkey.conf", "/run/valkey/socket"},
		{"valkey-sentinel", "sentinel.conf", "/run/sentinel/socket"},
	} {
		ident := "syslog-of-" + service.unit
		m.run(fmt.Sprintf("systemctl stop %s; printf '%s' %s %s >>/etc/valkey/%s; systemctl start %[1]s",
			service.unit, directives, service.socket, ident, service.file))
		m.want("stat -c '%G %a' "+service.socket, "web 660")
		m.want("valkey-cli -s "+service.socket+" ping", "PONG")
		threads := "/proc/" + m.property(service.unit, "MainPID") + "/task/*/status"
		m.want("awk '/^Cpus_allowed_list/ { print $2 }' "+threads+" | sort -u | xargs", "0")
		m.run("journalctl --sync; journalctl -q -t " + ident + " | grep .")
	}

	m.want("valkey-cli config set oom-score-adj absolute oom-score-adj-values '500 600 800'", "OK")
	m.want("cat /proc/"+m.property("valkey-server", "MainPID")+"/oom_score_adj", "500")

	m.run(`printf '#!/bin/sh\ntouch /var/lib/valkey-sentinel/notified\n' | install /dev/stdin /usr/local/bin/notify`)
	m.run("systemctl stop valkey-sentinel valkey-server")
	m.run("echo 'sentinel notification-script mymaster /usr/local/bin/notify' >>/etc/valkey/sentinel.conf")
	m.run("systemctl start valkey-sentinel")
	await(t, time.Minute, "the sentinel runs its script", func() bool {
		return strings.Contains(m.run("ls /var/lib/valkey-sentinel | xargs"), "notified")
	})
}

func TestPackagesReloadFrontPorts(t *testing.T) {
	const (
		reinstall = install + "--reinstall /packages/valkey-sentinel_*.deb"
		configure = "echo 'OPTIONS=--sentinels 127.0.0.1 --port %s' >/etc/valkey/front-mymaster.env"
		processes = "wc -l </sys/fs/cgroup$(systemctl show -P ControlGroup " + frontUnit + ")/cgroup.procs"
	)
	m := boot(t, "bookworm")
	m.run(install + "/packages/valkey-{tools,server,sentinel}_*.deb")
	m.run(fmt.Sprintf(configure, "6400 --keep-sessions") + "; systemctl start " + frontUnit)
	first := m.property(frontUnit, "MainPID")
	// A restart of the server would end the session, so only the sentinel's package is reinstalled.
	m.want(`exec 5<>/dev/tcp/127.0.0.1/6400; ping() { echo PING >&5; read -r -t 60 reply <&5; }; ping; `+reinstall+
		`; systemctl reload `+frontUnit+`; ping; echo $reply`, "+PONG")
	m.want("journalctl --sync; journalctl -u "+frontUnit+" | grep -c 'reload is complete'", "2")

	m.run(fmt.Sprintf(configure, "6379")) // The server already uses this port.
	m.want("systemctl reload "+frontUnit+" || valkey-cli -p 6400 ping", "PONG")
	m.run(fmt.Sprintf(configure, "6401"))
	m.want("systemctl reload "+frontUnit+"; valkey-cli -p 6401 ping", "PONG")
	await(t, time.Minute, "the parent and one child are left", func() bool { return m.run(processes) == "2" })
	if m.property(frontUnit, "MainPID") != first {
		t.Fatal("the front port has been restarted")
	}

	m.run("rm /run/valkey-front-mymaster/reload; " + reinstall) // Release 0.5.0 has no such socket.
	if m.property(frontUnit, "MainPID") != first {
		t.Error("a front port that cannot reload has been restarted")
	}
	m.run("systemctl restart " + frontUnit)
	m.want("systemctl reload "+frontUnit+"; systemctl stop "+frontUnit+"; systemctl show -P Result "+frontUnit, "success")
}

// TestNeedrestartSparesFrontPorts makes needrestart restart services automatically after apt, as on Ubuntu Server.
func TestNeedrestartSparesFrontPorts(t *testing.T) {
	m := boot(t, "bookworm")
	m.fromDebian("needrestart")
	m.run(install + "/packages/valkey-{tools,server,sentinel}_*.deb")
	m.run("echo 'OPTIONS=--sentinels 127.0.0.1 --port 6400' >/etc/valkey/front-mymaster.env; systemctl start " + frontUnit)
	first := m.property(frontUnit, "MainPID")
	m.run("NEEDRESTART_MODE=a " + install + "--reinstall /packages/valkey-sentinel_*.deb")
	if m.property(frontUnit, "MainPID") != first {
		t.Fatal("new packages have restarted the front port")
	}
	m.run("rm /etc/needrestart/conf.d/valkey-sentinel.conf; needrestart -r a")
	if m.property(frontUnit, "MainPID") == first {
		t.Error("needrestart spares the front port without the package's file, so this test shows nothing")
	}
}

func TestFromDebiansRedis(t *testing.T) {
	m := boot(t, "bookworm")
	m.fromDebian("redis-server redis-sentinel")
	m.want("redis-cli set before upgrade; redis-cli config set maxmemory 100mb; redis-cli config rewrite", "OK")
	theirs := m.exposures("redis-server")

	m.run(install + "/packages/*.deb")
	m.want("redis-cli get before", "upgrade")
	m.want("redis-cli config get maxmemory | tail -n 1", "104857600")
	m.want("redis-cli info server | grep -o ^server_name:valkey", "server_name:valkey")
	m.want("redis-cli -p 26379 sentinel get-master-addr-by-name mymaster | xargs", "127.0.0.1 6379")
	m.want("systemctl restart redis-server redis-sentinel; redis-cli get before", "upgrade")
	for _, unit := range []string{"valkey-server", "valkey-sentinel"} {
		for _, exposure := range m.exposures(unit) {
			if !slices.Contains(theirs, exposure) && !slices.Contains(neededExposures, exposure) {
				t.Errorf("%s lacks %s, which Debian's redis-server has", unit, exposure)
			}
		}
	}

	m.run("apt-get -q purge -y redis-server redis-sentinel redis-tools")
	m.want("systemctl restart valkey-server; valkey-cli get before", "upgrade")
	m.run("apt-get -q purge -y 'valkey-*'")
	m.want(leftovers, "")
}

func TestFromDebiansValkeyAndBack(t *testing.T) {
	m := boot(t, "sid")
	m.fromDebian("valkey-server valkey-sentinel")
	m.want("valkey-cli set before upgrade; valkey-cli config set maxmemory 100mb; valkey-cli config rewrite", "OK")
	theirs := m.run("valkey-cli info server | grep build_id")

	m.run(install + "/packages/valkey-{tools,server,sentinel}_*.deb")
	m.want("valkey-cli get before", "upgrade")
	m.want("valkey-cli config get maxmemory | tail -n 1", "104857600")
	if ours := m.run("valkey-cli info server | grep build_id"); ours == theirs {
		t.Error("Debian's server still runs")
	}
	m.want("valkey-cli set ours kept", "OK")

	m.run(install + "-o Dpkg::Options::=--force-confold valkey-{tools,server,sentinel}/sid")
	m.want("valkey-cli info server | grep build_id", theirs)
	m.want("valkey-cli mget before ours | xargs", "upgrade kept")
}

// TestRPM installs the .rpm packages with rpm, but on Debian, because an RPM-based system cannot be built without its
// mirrors.
func TestRPM(t *testing.T) {
	m := boot(t, "bookworm")
	m.fromDebian("rpm")
	// Fedora has the same preset.
	m.run("mkdir -p /etc/systemd/system-preset; echo 'disable *' >/etc/systemd/system-preset/00-none.preset")
	m.run("rpm -i --nodeps --force-debian /packages/valkey-{tools,server,sentinel}-*.rpm")
	m.want("systemctl is-enabled valkey-server || true", "disabled")
	m.want("systemctl enable --now valkey-server valkey-sentinel; valkey-cli set a b", "OK")
	m.want("rpm -U --nodeps --force-debian --replacepkgs /packages/valkey-{tools,server}-*.rpm; valkey-cli get a", "b")
	m.want("systemctl is-enabled valkey-server || true", "enabled")
	m.run("rpm -e --nodeps valkey-sentinel valkey-server valkey-tools; ls /etc/valkey/valkey.conf")
	m.want("systemctl is-active valkey-server || true", "inactive")
}

// TestSetup sets up a service from binaries that were not installed by a package.
func TestSetup(t *testing.T) {
	m := boot(t, "bookworm")
	for _, name := range []string{"valkey-server", "valkey-cli"} {
		docker(t, "cp", "../../bin/"+name, m.id+":/usr/local/bin/")
	}
	m.run("valkey-server setup --port 7000")
	m.want("valkey-cli -p 7000 set a b; systemctl restart valkey-7000; valkey-cli -p 7000 get a", "b")
	m.want("valkey-cli -p 7000 config rewrite", "OK")
	m.run("valkey-server setup --undo --port 7000")
	m.want("ls /etc/valkey /etc/systemd/system/*valkey* 2>/dev/null | xargs", "/etc/valkey:")
}

func TestLintian(t *testing.T) {
	if _, err := exec.LookPath("lintian"); err != nil {
		t.Skip("SKIPPED: lintian is not installed")
	}
	debs, err := filepath.Glob(packages + "/*.deb")
	if err != nil || len(debs) != 4 {
		t.Fatal(debs, err)
	}
	out, err := exec.Command("lintian", append([]string{"--allow-root"}, debs...)...).CombinedOutput()
	if err != nil || len(out) != 0 {
		t.Errorf("%v\n%s", err, out)
	}
}
