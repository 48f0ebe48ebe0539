package frontports

import (
	"strings"
	"testing"

	"valkey/protocol/checkin"
	"valkey/protocol/shardlist"
)

func TestShardIsServedOnlyOnceTheFrontPortHasSaidSo(t *testing.T) {
	shards := []shardlist.Named{{ID: "1", Name: "a"}, {ID: "2", Name: "b"}}
	both, first := &shardlist.Ports{Version: 2, Shards: shards}, &shardlist.Ports{Version: 1, Shards: shards[:1]}
	reporting := func(c checkin.Cluster) Port { return Port{Report: checkin.Report{Cluster: &c}} }
	for name, c := range map[string]struct {
		port   Port
		agreed *shardlist.Ports
		want   string
	}{
		"it serves both":             {reporting(checkin.Cluster{Version: 2}), both, ""},
		"it lacks one":               {reporting(checkin.Cluster{Version: 2, Unserved: []uint16{1}}), both, "b"},
		"it has an older list":       {reporting(checkin.Cluster{Version: 1}), both, "a b"},
		"the list lacks a new shard": {reporting(checkin.Cluster{Version: 1}), first, "b"},
		"there is no list yet":       {reporting(checkin.Cluster{}), nil, "a b"},
		"it is a plain front port":   {Port{}, both, ""},
		"it is stranded":             {strandedAt(from), both, "a b"},
		"none has ever had the list": {strandedAt(from), nil, ""},
	} {
		if got := strings.Join(c.port.UnservedShards(shards, c.agreed, nil), " "); got != c.want {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}

func TestShardWithAnOldServerIsUnservedOnlyForAClustersFrontPort(t *testing.T) {
	shards := []shardlist.Named{{ID: "1", Name: "a"}, {ID: "2", Name: "b"}}
	agreed := &shardlist.Ports{Version: 1, Shards: shards}
	for want, cluster := range map[string]*checkin.Cluster{"b": {Version: 1}, "": nil} {
		p := Port{Report: checkin.Report{Cluster: cluster}}
		if got := strings.Join(p.UnservedShards(shards, agreed, map[string]bool{"b": true}), " "); got != want {
			t.Errorf("%+v: %q, want %q", cluster, got, want)
		}
	}
}
