package monitor

import (
	"strings"
	"testing"
	"time"

	"valkey/protocol/syncset"
)

const strictInfo = "\r\nmin_sync_replicas:1"

// report makes a staged server answer strict mode's questions, with another group's set of the given addresses.
func (e *stage) report(server string, members ...string) {
	r := syncset.Report{Run: "r" + server, Data: "d" + server, Min: 1, State: syncset.Idle}
	r.Last.Number = syncset.Number{Round: 1, Group: 7, Count: 1}
	for _, a := range members {
		r.Last.Members = append(r.Last.Members, syncset.Member{Address: a, Run: "old" + a, Data: "old" + a})
	}
	e.infos["report "+server] = r.String()
}

// overhear lets half a minute pass, in which a server delivers the given hello every second while it is watched.
func (e *stage) overhear(server, hello string) {
	for range 30 {
		e.advance(time.Second)
		for id, l := range e.mon.world.Links {
			if hello != "" && l.Addr.String() == server {
				e.step(HelloHeard{Link: id, Payload: hello})
			}
		}
	}
}

func TestAnAddressFromTheDataNeedsProof(t *testing.T) {
	const (
		leads      = "role:master"
		follows    = "role:slave\r\nmaster_host:10.0.0.1\r\nmaster_port:6379"
		otherGroup = "10.0.9.7,26379,S7,0,m,10.0.0.2,6379,0"
	)
	for name, c := range map[string]struct {
		// fellow is the member that the primary's data names beside B.
		fellow, role, hello string
		admitted            bool
	}{
		"the sentinels were replaced":         {serverA, leads, "", true},
		"it follows a primary that has moved": {serverC, follows, "", true},
		"a copy elsewhere":                    {serverC, leads, "", false},
		"a copy at a former member's address": {serverA, leads, otherGroup, false},
	} {
		e, w := staged(t, "m", nil, nothingMore)
		e.infos[serverA] += strictInfo
		e.live[serverB], e.infos[serverB] = "PONG", c.role+strictInfo+"\r\nmaster_replid:h1"
		e.report(serverA, serverB, c.fellow)
		e.quiet = []string{"send " + serverB + " [[PING", "send " + serverB + " [[INFO"}
		e.overhear(serverB, c.hello)
		if sent := strings.Contains(strings.Join(e.out, "\n"), "send "+serverB); sent != c.admitted {
			t.Errorf("%s: more than PING and INFO was sent: %t", name, sent)
		}
		if len(w.fleet.Peers) > 0 {
			t.Errorf("%s: the groups have met", name)
		}
	}
}

func TestAKnownAddressThatAnotherGroupLeadsIsLeftAlone(t *testing.T) {
	for hello, corrected := range map[string]bool{"": true, "10.0.9.7,26379,S7,0,staging,10.0.0.2,6379,0": false} {
		e, _ := staged(t, "m", []string{"10.0.0.2"}, nothingMore)
		e.infos[serverA], _, _ = strings.Cut(e.infos[serverA], "\r\nslave0")
		e.infos[serverB] += "\r\nrole:master" + strictInfo
		e.quiet = nil
		e.overhear(serverB, hello)
		if got := strings.Contains(strings.Join(e.out, "\n"), "+convert-to-slave"); got != corrected {
			t.Errorf("with the hello %q, the server is corrected: %t", hello, got)
		}
	}
}

func TestAReplicaOfTheOriginalIsNoWayIntoIt(t *testing.T) {
	e, w := staged(t, "m", nil, nothingMore)
	e.infos[serverA] += strictInfo + "\r\nrole:slave\r\nmaster_host:10.0.0.2\r\nmaster_port:6379\r\nmaster_link_status:up"
	e.report(serverA, serverB, serverA)
	e.overhear(serverA, "10.0.9.7,26379,S7,0,production,10.0.0.2,6379,0")
	if _, why := w.owner.Force(); !strings.Contains(why.String(), "[sync-other-group]") {
		t.Errorf("FORCE meets %q", why)
	}
}

// TestACopysSetDoesNotCountBeforeItsHellos covers the first moments of a copy's server at a former replica's address.
// Its set is the newest, so a claim would make the original follow it.
func TestACopysSetDoesNotCountBeforeItsHellos(t *testing.T) {
	for fellow, counts := range map[string]bool{serverA: true, serverC: false} {
		e, w := staged(t, "m", []string{"10.0.0.2"}, func(int) string { return "role:master" + strictInfo })
		e.report(serverB, serverB, fellow)
		e.advance(time.Second / 2)
		w.fleet.Agreed.Sync.Set = syncset.Set{
			Number: syncset.Number{Round: 1, Count: 1}, Members: []syncset.Member{{Address: serverA, Run: "a", Data: "a"}},
		}
		e.advance(time.Second)
		if w.owner.Situation.Outbid() != counts {
			t.Errorf("the set with %s counts: %t", fellow, !counts)
		}
	}
}
