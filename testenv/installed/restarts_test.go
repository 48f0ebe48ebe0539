//go:build dist

package installed

import (
	"strings"
	"testing"
	"time"
)

const (
	serverUnit    = "valkey-server"
	serverDropIns = "/etc/systemd/system/valkey-server.service.d/"
)

// TestOnlyAStrictServerRestartsAtOnce makes the pause an hour, so a server that returns has skipped it.
func TestOnlyAStrictServerRestartsAtOnce(t *testing.T) {
	m := boot(t, "bookworm")
	m.run(install + "/packages/valkey-{tools,server}_*.deb")
	m.want("systemctl show -P RestartUSec "+serverUnit, "35s")
	const strict, restart = "valkey-cli -e config set min-sync-replicas ", "timeout 60 systemctl restart " + serverUnit
	m.run("echo 'unixsocket /run/valkey/socket' >>/etc/valkey/valkey.conf; " + restart)
	m.run(strict + "1; valkey-cli -e config rewrite")
	link, _, _ := strings.Cut(documented(t, "docs/reference/packages.md", "00-restart.conf"), "systemctl restart")
	m.run(link)
	m.overrideServer("Environment=VALKEY_RESTART_PAUSE=1h")

	const ready, paused = "Ready to accept connections", "outside strict mode, so it starts in 1h"
	m.crashServer(ready)
	m.crashServer("keeps failing, so it starts in 1s", ready)
	m.want("systemctl show -P NRestarts "+serverUnit, "2")

	m.run(restart + "; " + strict + "0")
	m.crashServer(paused)
	m.want("valkey-cli ping 2>&1 | grep -c refused", "1")

	m.run(restart + "; echo 'min-sync-replicas 0' >>/etc/valkey/valkey.conf")
	m.crashServer(paused)
	m.want("timeout 60 systemctl stop "+serverUnit+"; systemctl show -P ActiveState "+serverUnit, "inactive")

	m.run("timeout 60 systemctl start " + serverUnit + "; " + restart + "; " + strict + "1")
	m.crashServer(paused)

	// Without this variable, the server leaves no record, like one of release 0.7.0.
	m.overrideServer("ExecPaths=/usr/bin/env\nExecStart=\n" +
		"ExecStart=/usr/bin/env -u INVOCATION_ID valkey-server /etc/valkey/valkey.conf --supervised systemd")
	m.run(restart + "; " + restart)
	m.crashServer()
	await(t, time.Minute, "the unit keeps the pause", func() bool {
		return m.run("xargs -0 </proc/$(systemctl show -P ControlPID "+serverUnit+")/cmdline || true") == "sleep 1h"
	})

	// A downgrade takes the file away from under the link.
	m.run("rm /usr/share/valkey/exactly-once/restart.conf; systemctl daemon-reload")
	m.want("systemctl show -P RestartUSec -P LoadState "+serverUnit+" | xargs", "35s loaded")
}

// overrideServer adds settings as systemctl edit does.
func (m machine) overrideServer(settings string) {
	m.t.Helper()
	m.run("echo '[Service]\n" + settings + "' >>" + serverDropIns + "override.conf; systemctl daemon-reload")
}

// crashServer kills the server, and waits until a later run has logged the texts.
func (m machine) crashServer(texts ...string) {
	m.t.Helper()
	killed := m.property(serverUnit, "InvocationID")
	m.run("kill -KILL " + m.property(serverUnit, "MainPID"))
	for _, text := range texts {
		await(m.t, time.Minute, "the next run logs: "+text, func() bool {
			run := m.property(serverUnit, "InvocationID")
			return run != killed && strings.Contains(m.run("journalctl _SYSTEMD_INVOCATION_ID="+run+" | tr -d '\\n'"), text)
		})
	}
}
