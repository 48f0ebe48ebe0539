package search_test

import (
	"fmt"
	"hash/crc32"
	"strings"
	"testing"

	"valkey/frontend/resp"
	"valkey/internal/slot"
	"valkey/server/cluster/routing"
	"valkey/server/cluster/topology"
	"valkey/server/commands/families"
	"valkey/server/engine/enginetest"
	"valkey/store"
	"valkey/store/kinds"
)

// viewWithout gives this node all slots but the given ones. The other node has failed, so nothing is sent to it.
func viewWithout(given *slot.Set) *topology.View {
	own := &topology.Node{ID: "a", ShardID: "a", Slots: *slot.Every().Without(given)}
	other := &topology.Node{ID: "b", ShardID: "b", Slots: *given, Failed: true}
	v := &topology.View{OK: true, Myself: own, Nodes: []*topology.Node{own, other}}
	v.IndexSlots(nil)
	return v
}

func TestSlotThatLeavesDuringAQuery(t *testing.T) {
	const (
		plain, tagged = "idx SCHEMA n NUMERIC", "{k}idx PREFIX 1 {k} SCHEMA n NUMERIC"
		asksNewOwner  = "-CLUSTERDOWN No result from the node"
	)
	moved := slot.Of([]byte("k"))
	part := fmt.Sprintf("FT._SHARD ROWS idx * %x 10",
		crc32.ChecksumIEEE(resp.AppendCommand(nil, strings.Fields(plain)...)))
	for _, c := range []struct {
		name, index, query, want string
		isKeyByKey               bool
	}{
		{name: "a search", index: plain, query: "FT.SEARCH idx *", want: asksNewOwner},
		{name: "an aggregation", index: plain, query: "FT.AGGREGATE idx * LOAD 1 n", want: asksNewOwner},
		{name: "a search of one slot", index: tagged, query: "FT.SEARCH {k}idx *", want: asksNewOwner},
		{name: "an aggregation of one slot", index: tagged, query: "FT.AGGREGATE {k}idx * LOAD 1 n", want: asksNewOwner},
		{
			name: "a shard's part", index: plain, want: "-TRYAGAIN",
			query: fmt.Sprintf("%s SLOTS %x", part, crc32.ChecksumIEEE(slot.Every()[:])),
		},
		{name: "a shard's part of an inconsistent query", index: plain, query: part, want: "*"},
		{name: "an inconsistent search", index: plain, query: "FT.SEARCH idx * INCONSISTENT", want: "*"},
		{name: "a local search", index: plain, query: "FT.SEARCH idx * LOCALONLY", want: "*"},
		{name: "a move key by key", index: plain, query: "FT.SEARCH idx *", want: "*", isKeyByKey: true},
	} {
		t.Run(c.name, func(t *testing.T) {
			options := store.Options{Kinds: kinds.All(), Slots: true}
			server := enginetest.NewModulesOver(t, options, families.AllModules(), families.All()...)
			server.Config.ClusterEnabled = true
			router := routing.Attach(server.Engine)
			sole := viewWithout(new(slot.Set))
			sole.Nodes = sole.Nodes[:1]
			router.SetTopology(sole)
			s := stageOf(t, server, "FT.CREATE "+c.index, "HSET {k}1 n 1", "HSET other n 2")
			before := viewWithout(new(slot.Set))
			if c.isKeyByKey {
				before.Migrating = map[int]*topology.Node{moved: before.Nodes[1]}
			}
			router.SetTopology(before)
			s.during = func() { router.SetTopology(viewWithout(slot.SetOf(slot.Range{First: moved, Last: moved}))) }
			if got := s.query(c.query); !strings.HasPrefix(got, c.want) {
				t.Errorf("got  %s\nwant %s", got, c.want)
			}
		})
	}
}
