package tasks

import (
	"errors"
	"strings"
	"testing"

	"valkey/cli/client"
	"valkey/cli/remote"
	"valkey/cli/sentinels"
)

func TestCheckGivesEachCauseAndRemedyOnce(t *testing.T) {
	failed := func(check, server, code, problem, remedy string) sentinels.Row {
		return sentinels.Row{
			"check": check, "server": server, "result": "failed", "code": code, "problem": problem, "remedy": remedy,
		}
	}
	follows := func(target string) sentinels.Row {
		return sentinels.Row{"check": "follow", "server": "a", "target": target, "result": "ok"}
	}
	findings := []sentinels.Row{
		failed("follow", "a", "timeout", "a cannot follow b", "open the firewall"),
		follows("c"), follows("d"), follows("e"), follows("f"),
		failed("loss", "a", "no-new-links", "no service", "run check"),
		failed("sentinel", "b", "acl-denied", "b refuses EXEC", "permit it"),
		failed("lead", "b", "unfit-target", "b cannot be promoted: priority 0", "name another"),
		failed("follow", "b", "timeout", "b cannot follow c", "open the firewall"),
		{"check": "loss", "server": "b", "result": "ok"},
		failed("lead", "c", "would-refuse-writes", "c is out of memory", "raise maxmemory"),
		{"check": "loss", "server": "c", "result": "untried", "untried": "its loss"},
	}
	x := &rehearsed{name: "m", primary: "a"}
	for _, host := range []string{"s1", "s2"} {
		x.add(&remote.Node{Kind: "sentinel", Target: client.Target{Host: host, Port: 1}}, findings, nil)
	}
	x.add(nil, nil, errors.New("sentinel s3:1: Connection refused"))
	const want = `m: the primary is a

SERVER  COULD REPLACE THE PRIMARY  COULD FOLLOW  WITHOUT ITS MACHINE
a       -                          4 of 5        writes stop
b       no [unfit-target]          -             writes go on
c       no [would-refuse-writes]   -             ?

b cannot be promoted: priority 0

Gap: a cannot follow b
Gap: b cannot follow c
  Remedy: open the firewall [timeout]

Gap: each of the sentinels s1:1, s2:1: b refuses EXEC
  Remedy: permit it [acl-denied]

Gap: c is out of memory
  Remedy: raise maxmemory [would-refuse-writes]

Gap: sentinel s3:1: Connection refused
  Remedy: start it, or repair the network to it

Gap: without the machine of a, no service
  Remedy: close the gaps above [no-new-links]

Not tried for c: its loss
`
	var got strings.Builder
	x.print(&got)
	if got.String() != want {
		t.Errorf("check prints:\n%s", got.String())
	}
}

func TestCheckReportsLinksThatNoRehearsalCovers(t *testing.T) {
	v := view{
		asked:       &remote.Node{Kind: "sentinel", Target: client.Target{Host: "s1", Port: 1}},
		replicaRows: []sentinels.Row{{"ip": "::1", "port": "2", "flags": "s_down,slave"}},
		peerRows:    []sentinels.Row{{"ip": "s2", "port": "1", "link-trouble": "bad certificate"}, {"ip": "s3"}},
	}
	const want = `m: the primary is a

Gap: sentinel s1:1 cannot use [::1]:2: s_down,slave
Gap: sentinel s1:1 cannot use s2:1: bad certificate
Gap: sentinel s1:1 lists no replica that answers and has a replica-priority above 0
`
	x := &rehearsed{name: "m", primary: "a"}
	x.addLinks(v)
	var got strings.Builder
	x.print(&got)
	if got.String() != want {
		t.Errorf("check prints:\n%s", got.String())
	}
}

func TestOnlyABypassAmongTheFrontPortsWarningsFailsCheck(t *testing.T) {
	for text, want := range map[string]bool{"b:1 is too old [front-bypassed]": true, "lost [front-stranded]": false} {
		x := &rehearsed{name: "m", primary: "a", warnings: []string{text}}
		x.failBypasses()
		var got strings.Builder
		x.print(&got)
		if x.hasGaps() != want || strings.Count(got.String(), text) != 1 {
			t.Errorf("gaps: %t, want %t; check prints:\n%s", x.hasGaps(), want, got.String())
		}
	}
}
