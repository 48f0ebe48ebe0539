//go:build dist

package installed

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
)

// startOldServer starts a single server without a password, on another port than the fleet's.
func (s *site) startOldServer(options string) (old host) {
	s.t.Helper()
	old = s.boot()
	docker(s.t, "cp", packages, old.id+":/packages")
	old.run(install + "/packages/valkey-tools_*.deb; dpkg-deb -x /packages/valkey-server_*.deb /")
	old.run("systemd-run --unit old -p Type=notify valkey-server --supervised systemd --dir /var/lib --port 7000 " +
		options)
	s.vars.MoveFrom = old.address + ":7000"
	return old
}

const oldCLI = "valkey-cli -p 7000 "

func TestRoleChecksTheOldServer(t *testing.T) {
	s := newSite(t)
	old := s.startOldServer("--rename-command psync ''")
	s.refuses("needs valkey_exactly_once")
	s.vars.ExactlyOnce = true
	s.refuses("must be HOST:PORT", "-e", "valkey_move_from=redis://old:6379")
	s.refuses("a server of this fleet", "-e", "valkey_move_from="+s.hosts[1].address)
	s.refuses("protected-mode")
	old.run(oldCLI + "CONFIG SET protected-mode no")
	s.refuses("--by-scan")
	old.run(oldCLI + "REPLICAOF 127.0.0.1 7001")
	s.refuses("name its primary, 127.0.0.1:7001")
	old.run(oldCLI + "CONFIG SET requirepass other")
	s.refuses("must accept valkey_password")
	s.hosts[0].want("ls /etc/valkey", "")
}

func TestRoleWarnsThatTheFleetAnswersTheOldServersWait(t *testing.T) {
	s := newSite(t)
	s.vars.ExactlyOnce = true
	old := s.startOldServer("--protected-mode no")
	old.run("systemd-run --unit replica valkey-server --dir /tmp --port 7001 --replicaof 127.0.0.1 7000")
	old.run("until " + oldCLI + "WAIT 1 100 | grep -qx 1; do :; done; " + oldCLI + "WAIT 0 0")
	out, err := s.play()
	if err != nil {
		t.Fatal(summary(out))
	}
	wantTexts(t, out, "will count the fleet's servers for WAIT")
}

func TestRoleRepairsAFailedFirstSync(t *testing.T) {
	s := newSite(t)
	s.vars.ExactlyOnce = true
	old := s.startOldServer("--protected-mode no --databases 32 --loadmodule json")
	old.run(oldCLI + "-n 20 JSON.SET order . 1")
	out, err := s.play()
	if err == nil {
		t.Fatal("the first run succeeds")
	}
	wantTexts(t, summary(out), "put databases: 32 into valkey_config", "add json to valkey_modules")
	old.want(oldCLI+"INFO stats | grep -o 'sync_full:[0-9]*'", "sync_full:0")

	s.vars.Modules = []string{"json"}
	s.refuses("because of its databases", "-e", "valkey_move_force=true", "-e", "valkey_wait_seconds=20")
	s.vars.Config = map[string]string{"databases": "32"}
	s.apply("the corrected run", true)
	s.wantOnAll("[slave "+old.address+" 7000 connected", "role")

	for _, h := range s.hosts {
		s.ask(h, "config", "set", "replica-announced", "yes")
	}
	s.apply("a run on servers that an earlier role has installed", true)
	s.wantOnAll("[replica-announced no]", "config", "get", "replica-announced")
}

func TestRoleMovesIn(t *testing.T) {
	s := newSite(t)
	s.vars.ExactlyOnce = true
	s.vars.Config = map[string]string{"replica-priority": "50"}
	old := s.startOldServer("--protected-mode no")
	old.run(oldCLI + "SET order paid")
	replace := func(when string) {
		i := slices.IndexFunc(s.hosts, func(h host) bool { return s.ask(h, "role")[:6] == "[slave" })
		fresh := s.boot()
		docker(t, "kill", s.hosts[i].id)
		s.hosts[i] = fresh
		s.apply("a replacement "+when, true)
		s.wantOnAll("default", "config", "get", "primaryuser")
		s.wantOnAll("move-from "+s.vars.MoveFrom, "sentinel", "master", "mymaster")
	}
	wantFollowing := func() {
		s.apply("a run while the fleet follows", false)
		s.wantOnAll("[slave "+old.address+" 7000 connected", "role")
		s.wantOnAll("[replica-priority 0]", "config", "get", "replica-priority")
		s.wantOnAll("[min-sync-replicas 0]", "config", "get", "min-sync-replicas")
		s.wantOnAll("[replica-announced no]", "config", "get", "replica-announced")
	}
	cutOver := func() {
		s.task("cut-over --yes")
		s.apply("a run after the cut-over", true)
		s.wantOnAll("[replica-priority 50]", "config", "get", "replica-priority")
		s.wantOnAll("[min-sync-replicas 1]", "config", "get", "min-sync-replicas")
		s.wantOnAll("[replica-announced yes]", "config", "get", "replica-announced")
	}
	s.apply("the first run", true)
	replace("before the cut-over")
	wantFollowing()
	s.refuses("still follows", "-e", "valkey_move_from=")
	s.refuses("passwords cannot change", "-e", "valkey_password=other")
	cutOver()
	s.task("go-back --yes")
	_, err := s.play() // It hides the servers if the task has not.
	noError(t, err)
	wantFollowing()
	cutOver()

	s.refuses("stop the old server first", "-e", "valkey_move_from=")
	old.run("systemctl stop old")
	replace("without the old server")
	from := s.vars.MoveFrom
	s.vars.MoveFrom = ""
	s.apply("the end of the move", true)
	s.hosts[0].want("grep -c move-from /etc/valkey/sentinel.conf || true", "0")
	s.refuses("only to a new fleet", "-e", "valkey_move_from="+from)
	wantTexts(t, s.ask(s.hosts[s.primary()], "get", "order"), "paid")

	s.wantOnAll("moved-from "+from, "sentinel", "master", "mymaster")
	old.run("systemd-run --unit again -p Type=notify valkey-server --supervised systemd --dir /var/lib --port 7000 " +
		"--protected-mode no")
	primary := s.hosts[s.primary()].address
	askOnce(t, &redis.Options{Addr: from}, "config", "set", "primaryauth", s.password)
	old.run(oldCLI + "REPLICAOF " + primary + " 6379")
	await(t, time.Minute, "the old server is noticed", func() bool {
		return strings.Contains(s.ask(s.hosts[0], "sentinel", "master", "mymaster"), "[old-server-back]")
	})
	s.wantOnAll("num-slaves 2", "sentinel", "master", "mymaster")
	s.apply("a run beside the old server", false)
}

func TestRoleArchivesFromTheCutOver(t *testing.T) {
	s := newSite(t)
	s.vars.ExactlyOnce, s.vars.Archive = true, "/var/lib/archive"
	old := s.startOldServer("--protected-mode no")
	s.apply("the first run", true)
	s.apply("a run while the fleet follows", false)
	old.want(oldCLI+"INFO stats | grep -o 'sync_full:[0-9]*'", "sync_full:3")
	s.task("cut-over --yes")
	await(t, 2*time.Minute, "the archive begins", func() bool {
		return strings.Contains(s.ask(s.hosts[s.primary()], "info", "replication"), "archive_newest_time:1")
	})
}
