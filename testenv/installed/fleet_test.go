//go:build dist

package installed

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"valkey/testenv"
)

// TestThreeVMs follows docs/reference/packages.md on three machines: packages, its two configurations, CKQUORUM, a
// failure, and a template that overwrites a sentinel's file.
func TestThreeVMs(t *testing.T) {
	fleet, hosts := setUpByHand(t)
	ask := func(m machine, command string) string {
		return m.run("REDISCLI_AUTH=GROUPPASS valkey-cli -p 26379 sentinel " + command + " | xargs")
	}
	for _, m := range fleet {
		testenv.Eventually(t, time.Minute, "CKQUORUM on every machine", func() bool {
			return strings.HasPrefix(ask(m, "ckquorum mymaster"), "OK 3 usable Sentinels")
		})
	}
	client := "REDISCLI_AUTH=CLIENTPASS valkey-cli "
	fleet[0].want(`printf 'set a b\nwait 2 30000\n' | `+client+"| xargs", "OK 2")

	fleet[0].run("systemctl kill -s KILL valkey-server")
	old := hosts[0] + " 6379"
	testenv.Eventually(t, time.Minute, "another primary", func() bool {
		return ask(fleet[1], "get-primary-addr-by-name mymaster") != old
	})
	primary, _, _ := strings.Cut(ask(fleet[1], "get-primary-addr-by-name mymaster"), " ")
	fleet[2].want(client+"-h "+primary+" get a", "b")
	testenv.Eventually(t, 2*time.Minute, "the old primary returns as a replica", func() bool {
		return strings.HasPrefix(fleet[0].run(client+"role 2>&1 | xargs"), "slave "+primary)
	})

	// Configuration management restores the original file, which has no sentinel id and names the old primary.
	id := ask(fleet[1], "myid")
	fleet[1].run("systemctl stop valkey-sentinel; cat /srv/template >/etc/valkey/sentinel.conf")
	fleet[1].run("systemctl start valkey-sentinel")
	if now := ask(fleet[1], "myid"); now != id {
		t.Errorf("after a template, the sentinel %s is %s", id, now)
	}
	await(t, time.Minute, "the sentinel names the agreed primary after a template", func() bool {
		return ask(fleet[1], "get-primary-addr-by-name mymaster") == primary+" 6379"
	})
}

// setUpByHand starts the servers and sentinels of docs/reference/packages.md, and returns their machines and addresses.
func setUpByHand(t *testing.T) (fleet []machine, hosts []string) {
	t.Helper()
	const page = "docs/reference/packages.md"
	server, sentinel := documented(t, page, "primaryauth"), documented(t, page, "sentinel monitor")
	for range 3 {
		m := boot(t, "bookworm")
		fleet = append(fleet, m)
		hosts = append(hosts, docker(t, "inspect", "-f", "{{.NetworkSettings.IPAddress}}", m.id))
	}
	for i, m := range fleet {
		m.run(install + "/packages/valkey-{tools,server,sentinel}_*.deb; systemctl stop valkey-sentinel")
		for file, text := range map[string]string{"valkey.conf": server, "sentinel.conf": sentinel} {
			text = strings.Replace(text, "bind 127.0.0.1 10.0.0.1", "bind 127.0.0.1 "+hosts[i], 1)
			if i > 0 {
				text = strings.Replace(text, "# replicaof", "replicaof", 1)
			}
			text = strings.ReplaceAll(text, "10.0.0.1", hosts[0])
			m.run(fmt.Sprintf("cat >/etc/valkey/%s <<'END'\n%s\nEND", file, text))
		}
		m.run("cp /etc/valkey/sentinel.conf /srv/template\n" + documented(t, page, "00-restart.conf"))
	}
	return fleet, hosts
}
