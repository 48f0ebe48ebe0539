//go:build dist

package installed

import (
	"slices"
	"strings"
	"testing"
	"time"

	"valkey/testenv/fakes3"
)

// wantPair checks that the tie-breaker has only a sentinel, and that the other two could each go on alone.
func (s *site) wantPair() {
	s.t.Helper()
	for _, h := range s.hosts {
		if h.id == s.tieBreaker {
			h.want("systemctl list-units --state=running --plain --no-legend 'valkey-*' | cut -d' ' -f1 | xargs",
				"valkey-sentinel.service")
			h.want("ls /usr/bin/valkey-server /etc/valkey/valkey.conf 2>/dev/null | wc -l", "0")
			continue
		}
		wantTexts(s.t, s.ask(h, "config", "get", "sync-serve-alone", "appendonly", "min-*", "min-sync-replicas"),
			"sync-serve-alone yes", "appendonly yes", "min-sync-replicas 1", "min-replicas-to-write 0")
	}
	s.wantOnAll("num-slaves 1", "sentinel", "master", "mymaster")
	s.task("check")
}

func TestRoleRefusesASenselessPair(t *testing.T) {
	s := newSite(t)
	s.tieBreaker = s.hosts[2].id
	for variable, cause := range map[string]string{
		"valkey_tie_breaker=true":                     "and leaves 0",
		"valkey_shards=2":                             "neither with valkey_shards",
		"valkey_cluster=true":                         "nor with valkey_cluster",
		"valkey_strict=false":                         "remove them - valkey_strict",
		"{valkey_config: {AppendOnly: no}}":           "remove them - AppendOnly",
		"{valkey_config: {min-replicas-to-write: 1}}": "remove them - min-replicas-to-write",
	} {
		s.refuses(cause, "-e", variable)
	}
}

// TestRoleRunsAPair lists the tie-breaker first, where the role would otherwise make the first primary.
func TestRoleRunsAPair(t *testing.T) {
	s := newSite(t)
	s.tieBreaker = s.hosts[0].id
	s.vars.ExactlyOnce, s.vars.Archive = true, "s3://"+fakes3.Bucket+"/fleet"
	s.vars.ArchiveVariables = variablesFor(startS3(t, s.network))
	l := beginLife(t, s)
	s.wantPair()
	s.apply("a second run", false)

	primary, newer := s.primary(), t.TempDir()
	local(t, repack, s.vars.Packages, newer)
	s.vars.Packages = newer
	s.apply("a new version", true)
	l.check("a new version")
	var started []string
	for _, h := range []host{s.hosts[0], s.hosts[3-primary], s.hosts[primary]} {
		h.want("dpkg-query -W -f '${Version}\\n' valkey-sentinel | grep -c '\\.1$'", "1")
		started = append(started, h.run("printf %020d $(systemctl show -P ActiveEnterTimestampMonotonic valkey-sentinel)"))
	}
	if !slices.IsSorted(started) {
		t.Errorf("the tie-breaker, the replica and the primary have restarted at %v", started)
	}

	for _, i := range []int{s.primary(), 0} {
		fresh, lost := s.boot(), s.hosts[i]
		docker(t, "kill", lost.id)
		l.check("the loss of a machine")
		s.hosts[i] = fresh
		if lost.id == s.tieBreaker {
			s.tieBreaker = fresh.id
		}
		s.apply("a new machine", true)
		l.use(s.client())
		l.check("a new machine")
		s.wantPair()
	}
	s.wantRestorable("after the replacements")
}

// TestRoleGoesFromThreeCopiesToTwoAndBack makes the primary's machine the tie-breaker.
func TestRoleGoesFromThreeCopiesToTwoAndBack(t *testing.T) {
	s := newSite(t)
	s.vars.Archive, s.vars.Strict = "s3://"+fakes3.Bucket+"/fleet", true
	s.vars.ArchiveVariables = variablesFor(startS3(t, s.network))
	l := beginLife(t, s)

	s.tieBreaker = s.hosts[s.primary()].id
	s.refuses("without new packages and valkey_stop_all", "-e", "valkey_stop_all=true")
	s.apply("two copies", true)
	l.check("two copies")
	s.wantPair()
	s.apply("a second run", false)

	s.tieBreaker = ""
	s.refuses("would also leave strict mode", "-e", `{"valkey_strict": false, "valkey_archive": ""}`)
	s.apply("three copies", true)
	l.check("three copies")
	s.wantOnAll("[sync-serve-alone no]", "config", "get", "sync-serve-alone")
	s.wantOnAll("num-slaves 2", "sentinel", "master", "mymaster")
	s.apply("a second run", false)
}

func TestRoleMovesIntoAPair(t *testing.T) {
	s := newSite(t)
	s.tieBreaker, s.vars.ExactlyOnce = s.hosts[2].id, true
	old := s.startOldServer("--protected-mode no")
	old.run(oldCLI + "SET order paid")
	s.apply("the first run", true)
	s.apply("a run while the fleet follows", false)
	s.task("cut-over --yes")
	old.run("systemctl stop old")
	s.vars.MoveFrom = ""
	s.apply("the end of the move", true)
	s.wantPair()

	primary := s.primary()
	docker(t, "kill", s.hosts[primary].id)
	await(t, time.Minute, "the other server takes writes", func() bool {
		return strings.Contains(s.ask(s.hosts[1-primary], "append", "order", ""), "4")
	})
	wantTexts(t, s.ask(s.hosts[1-primary], "get", "order"), "paid")
}
