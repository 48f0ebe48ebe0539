//go:build dist

package installed

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

// wantExactlyOnce checks that all servers and sentinels have the option, or that none has.
func (d *deployment) wantExactlyOnce(on bool) {
	d.t.Helper()
	for _, n := range d.servers {
		wantTexts(d.t, n.ask("config get appendonly"), "yes")
		if got := n.ask("config get min-sync-replicas"); (got == "[min-sync-replicas 1]") != on {
			d.t.Errorf("%s has %s", n.name, got)
		}
	}
	field := fmt.Sprint("recover-within-milliseconds ", shippedRecoveryTime.Milliseconds())
	for _, n := range d.sentinels {
		got := n.ask("sentinel master mymaster")
		wantTexts(d.t, got, "down-after-milliseconds 5000")
		if strings.Contains(got, field) != on {
			d.t.Errorf("%s has %s", n.name, got)
		}
	}
	if on {
		d.awaitWhole()
	}
}

func TestRoleSwitchesExactlyOnce(t *testing.T) {
	s := newSite(t)
	s.vars.Config = map[string]string{"appendonly": "no"}
	l, d := beginLife(t, s), s.deployment()
	before := l.restarts()

	s.vars.ExactlyOnce, s.vars.Config = true, nil
	s.apply("switching on", true)
	l.check("switching on")
	d.wantExactlyOnce(true)
	wantTexts(t, d.front.ask("ping"), "PONG")
	s.hosts[0].want("grep -oE 'keep-sessions|wait-milliseconds' /etc/valkey/front-mymaster.env | xargs", "keep-sessions")
	s.hosts[0].want("systemctl show -P RestartUSec "+serverUnit, "500ms")
	s.apply("a second run", false)

	s.vars.ExactlyOnce = false
	s.apply("switching off", true)
	l.check("switching off")
	d.wantExactlyOnce(false)
	wantTexts(t, d.front.ask("ping"), "refused")
	s.hosts[0].want("systemctl show -P RestartUSec "+serverUnit, "35s")
	if !slices.Equal(l.restarts(), before) {
		t.Error("a server was restarted")
	}
}

// withoutExactlyOnce copies the packages from $0 to $1, without the files that release 0.6.0 lacks.
const withoutExactlyOnce = `for name in valkey-{tools,server,sentinel}; do
	dpkg-deb -R "$0/$name"_*.deb "$1/$name"
	rm -rf "$1/$name/usr/share/valkey/exactly-once"
	dpkg-deb -Znone -b "$1/$name" "$1"
done`

func TestRoleRefusesWhatDefeatsExactlyOnce(t *testing.T) {
	s := newSite(t)
	s.vars.ExactlyOnce = true
	for variable, cause := range map[string]string{
		"valkey_strict=false":                     "remove them - valkey_strict",
		"valkey_front_port=0":                     "remove them - valkey_front_port",
		"{valkey_config: {AppendOnly: no}}":       "remove them - appendonly",
		"{valkey_config: {min-sync-replicas: 0}}": "remove them - min-sync-replicas",

		"{valkey_primary_config: {recover-within-milliseconds: 0}}":   "remove them - recover-within",
		"{valkey_primary_config: {recover-within-milliseconds: 499}}": "from 500",
	} {
		s.refuses(cause, "-e", variable)
	}
	older := t.TempDir()
	local(t, withoutExactlyOnce, s.vars.Packages, older)
	s.vars.Packages = older
	s.refuses("newer than release 0.6.0")
}
