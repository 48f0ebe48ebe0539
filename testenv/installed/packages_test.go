//go:build dist

package installed

import (
	"os/exec"
	"path/filepath"
	"testing"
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
	m.want("valkey-cli -p 26379 sentinel config get close-when-isolated | tail -n 1", "yes")
	m.want("valkey-cli config set maxmemory 1gb; valkey-cli config rewrite", "OK")
	m.run("journalctl -u valkey-server | grep 'Ready to accept connections'")

	m.run("printf 'port 7000\\ndir /var/lib/valkey/two\\n' >/etc/valkey/valkey-two.conf")
	m.run("systemctl start valkey-server@two")
	m.want("valkey-cli -p 7000 config get dir | tail -n 1", "/var/lib/valkey/two")
	m.run("echo 'port 27000' >/etc/valkey/sentinel-two.conf; chown valkey /etc/valkey/sentinel-two.conf")
	m.want("systemctl start valkey-sentinel@two; valkey-cli -p 27000 ping", "PONG")
	m.want("dpkg-query -W -f '${Homepage}' 'valkey-*' | grep -c valkey.io || true", "0")

	m.run(install + "--reinstall /packages/valkey-{tools,server}_*.deb")
	m.want("valkey-cli get a; valkey-cli config get maxmemory | tail -n 1", "1073741824")
	m.run("apt-get -q remove -y 'valkey-*'; ls /var/lib/valkey/dump.rdb /etc/valkey/valkey.conf")
	m.want("systemctl is-active valkey-server@two valkey-sentinel@two | xargs", "inactive inactive")
	m.run("apt-get -q purge -y 'valkey-*'")
	m.want(leftovers, "")
}

func TestFromDebiansRedis(t *testing.T) {
	m := boot(t, "bookworm")
	m.fromDebian("redis-server redis-sentinel")
	m.want("redis-cli set before upgrade; redis-cli config set maxmemory 100mb; redis-cli config rewrite", "OK")
	exposure := func(unit string) string {
		return m.run("systemd-analyze security --no-pager " + unit + ` | sed -n 's/.*exposure level.*: \([0-9.]*\).*/\1/p'`)
	}
	theirs := exposure("redis-server")

	m.run(install + "/packages/*.deb")
	m.want("redis-cli get before", "upgrade")
	m.want("redis-cli config get maxmemory | tail -n 1", "104857600")
	m.want("redis-cli info server | grep -o ^server_name:valkey", "server_name:valkey")
	m.want("redis-cli -p 26379 sentinel get-master-addr-by-name mymaster | xargs", "127.0.0.1 6379")
	m.want("systemctl restart redis-server redis-sentinel; redis-cli get before", "upgrade")
	for _, unit := range []string{"valkey-server", "valkey-sentinel"} {
		if ours := exposure(unit); len(ours) != len(theirs) || ours > theirs {
			t.Errorf("%s is exposed to %s, Debian's redis-server to %s", unit, ours, theirs)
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

// TestRPM installs the .rpm packages by rpm, though on Debian: no system of their own can be made without its mirrors.
func TestRPM(t *testing.T) {
	m := boot(t, "bookworm")
	m.fromDebian("rpm")
	m.run("mkdir -p /etc/systemd/system-preset; echo 'disable *' >/etc/systemd/system-preset/00-none.preset") // as Fedora
	m.run("rpm -i --nodeps --force-debian /packages/valkey-{tools,server,sentinel}-*.rpm")
	m.want("systemctl is-enabled valkey-server || true", "disabled")
	m.want("systemctl enable --now valkey-server valkey-sentinel; valkey-cli set a b", "OK")
	m.want("rpm -U --nodeps --force-debian --replacepkgs /packages/valkey-{tools,server}-*.rpm; valkey-cli get a", "b")
	m.want("systemctl is-enabled valkey-server || true", "enabled")
	m.run("rpm -e --nodeps valkey-sentinel valkey-server valkey-tools; ls /etc/valkey/valkey.conf")
	m.want("systemctl is-active valkey-server || true", "inactive")
}

// TestSetup makes a service of binaries that no package brought.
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
