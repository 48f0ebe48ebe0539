package monitor

import (
	"strings"
	"testing"
	"time"

	"valkey/sentinel/ledger"
)

// TestReturningSentinelFollowsStock starts a sentinel whose primary was replaced, by stock sentinels, with a server
// that it does not know.
func TestReturningSentinelFollowsStock(t *testing.T) {
	const stock, successor, unrelated = "10.0.1.9:26379", "10.0.0.7:6379", "10.0.9.9:6379"
	for name, c := range map[string]struct {
		templated, peersLogIn, viaServer bool
		// replicaOf is the host that the known replica follows; "" means that the replica is gone.
		replicaOf string
		// agreedHistory is the replication id that the sentinels' Raft state holds, if their whole group has restarted.
		agreedHistory string
		want          string
	}{
		"all servers are new":             {peersLogIn: true, want: successor},
		"sentinels have no password":      {want: successor},
		"the file is from a template":     {templated: true, want: successor},
		"a replica has moved along":       {replicaOf: "10.0.0.7", want: successor},
		"a replica contradicts":           {replicaOf: "10.0.0.1", want: first},
		"a client has forged the hello":   {viaServer: true, want: first},
		"the group knows the history":     {agreedHistory: "h1", peersLogIn: true, want: successor},
		"the group knows another history": {agreedHistory: "h9", peersLogIn: true, want: first},
	} {
		t.Run(name, func(t *testing.T) {
			e := &stage{t: t, now: time.Second, book: ledger.New(), at: map[LinkID]string{}}
			e.live = map[string]string{stock: "PONG", successor: "PONG", unrelated: "PONG"}
			e.infos = map[string]string{
				"probe " + stock: "-ERR unknown subcommand",
				"view " + stock:  "ip:10.0.0.7\r\nport:6379\r\nquorum:2\r\nconfig-epoch:1",
				successor:        "role:master\r\nmaster_replid:h2\r\nmaster_replid2:h1\r\nsecond_repl_offset:9",
				unrelated:        "role:master\r\nmaster_replid:u1",
			}
			if c.replicaOf != "" {
				e.live[second] = "PONG"
				e.infos[second] = "role:slave\r\nmaster_port:6379\r\nmaster_host:" + c.replicaOf
			}
			file := Settings{Name: "m", Addr: address(first), Quorum: 2, DownAfter: time.Second, Pass: "secret"}
			if !c.templated {
				file.Replicas = []ledger.Addr{address(second)}
				file.Sentinels = []KnownSentinel{{ID: "S9", Addr: address(stock)}}
			}
			e.mon = New(Config{ID: "S1", Level: ledger.LevelMax, Primaries: []Settings{file}}, e.now)
			e.step(Standing{PeersLogIn: c.peersLogIn})
			if c.agreedHistory != "" {
				e.leader = "S1"
				e.step(Standing{Formed: true, Leader: "S1", InContact: true, Members: []string{"S1"}, PeersLogIn: true})
				e.advance(100 * time.Millisecond)
				w := e.mon.watches["m"]
				w.proposer.Offer(&ledger.Lineage{Ref: w.fleet.Agreed.Ref, Addr: address(first), ID: c.agreedHistory})
			}
			hello := HelloHeard{Payload: "10.0.1.9,26379,S9,1,m,10.0.0.7,6379,1"}
			if c.viaServer {
				e.step(WatchPrimary{Name: "other", Addr: address(unrelated), Quorum: 2})
				hello.Link = e.link(unrelated)
			}
			for range 10 {
				e.step(hello)
				e.advance(2 * time.Second)
			}
			if got := e.mon.watches["m"].fleet.Address().String(); got != c.want {
				t.Errorf("it names %s, want %s\n%s", got, c.want, strings.Join(e.out, "\n"))
			}
			if c.want == first && !c.peersLogIn {
				e.expect("no connect " + successor)
			}
		})
	}
}
