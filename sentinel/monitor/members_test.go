package monitor

import (
	"strings"
	"testing"
	"time"

	"valkey/protocol/shardlist"
	"valkey/sentinel/ledger"
	"valkey/sentinel/monitor/members"
)

var (
	stagedShard  = shardlist.Identity{ID: "s" + strings.Repeat("5", 39)}
	nodeA, nodeB = strings.Repeat("a", 40), strings.Repeat("b", 40)
)

func asNode(id string) string {
	return "\r\naof_enabled:1\r\nshard_state:shard\r\nshard_bus_port:16379\r\nshard_known_shards:2\r\nshard_cluster:" +
		stagedShard.Cluster() + "\r\nshard_id:" + stagedShard.ID + "\r\nshard_node_id:" + id
}

// recorded stages a shard whose record has the servers A and B. ofC is added to the INFO of C, which it lacks.
func recorded(t *testing.T, shard shardlist.Identity, ofC string) (*stage, *watch) {
	t.Helper()
	e, w := staged(t, "m", []string{"10.0.0.2", "10.0.0.3"}, func(n int) string { return []string{asNode(nodeB), ofC}[n] })
	e.infos[serverA] += asNode(nodeA)
	e.advance(15 * time.Second)
	servers := []shardlist.Server{{NodeID: nodeA, Address: serverA}, {NodeID: nodeB, Address: serverB}}
	w.proposer.Offer(&ledger.Members{Ref: w.fleet.Agreed.Ref, Shard: shardlist.Shard{Identity: shard, Servers: servers}})
	e.advance(15 * time.Second)
	return e, w
}

// takeOrder returns the last list of members that a server has got since the last call, or "".
func (e *stage) takeOrder(server string) string {
	defer delete(e.infos, "members "+server)
	return e.infos["members "+server]
}

func TestMembersAreSentOnlyAfterAChange(t *testing.T) {
	e, _ := recorded(t, stagedShard, asNode(strings.Repeat("c", 40)))
	if got := e.takeOrder(serverC); !strings.HasSuffix(got, nodeB+"@"+serverB+"@16379") {
		t.Errorf("the first order is %q", got)
	}
	e.advance(time.Minute)
	if e.takeOrder(serverC) != "" {
		t.Error("a server that reaches all nodes gets further orders")
	}
	e.infos[serverC] += "\r\nshard_links_digest:7"
	e.infos["unreached "+serverC] = nodeB
	e.advance(30 * time.Second)
	if got := e.field("cluster-warnings"); !strings.Contains(got, serverC+" of m has no link with "+serverB) {
		t.Errorf("the warnings are %q", got)
	}
	delete(e.infos, "unreached "+serverC)
	e.advance(3 * time.Second)
	if e.field("cluster-warnings") != "" {
		t.Error(e.field("cluster-warnings"))
	}
}

func TestOnlyTheCopyLosesItsNodeID(t *testing.T) {
	e, _ := recorded(t, stagedShard, asNode(nodeB))
	original, clone := e.takeOrder(serverB), e.takeOrder(serverC)
	if strings.Contains(original, "taken=") || !strings.Contains(clone, "taken="+nodeB) {
		t.Errorf("the original gets %q, and the copy %q", original, clone)
	}
}

func TestServerThatMayStandAlone(t *testing.T) {
	current := "\r\nshard_node_id:" + strings.Repeat("c", 40)
	for _, c := range []struct {
		info       string
		sole, want bool
	}{
		{info: "shard_state:fleet" + current, want: true},
		{info: "shard_state:fleet" + current, sole: true, want: true},
		{info: "shard_state:shard\r\nloading:1" + current, want: true},
		{info: "shard_state:shard" + current},
		{info: "shard_state:fleet", want: true},
		{info: "shard_state:fleet", sole: true},
		{info: "", want: true},
		{info: "", sole: true},
	} {
		e, w := recorded(t, shardlist.Identity{ID: stagedShard.ID, Sole: c.sole}, c.info)
		if members.MayStandAlone(w.fleet.Replica(address(serverC))) != c.want || members.MayStandAlone(w.fleet.Primary) {
			t.Errorf("%+v is misjudged", c)
		}
		if e.takeOrder(serverC) != "" {
			t.Errorf("%+v is made part of the shard, although no in-sync set names it", c)
		}
	}
}
