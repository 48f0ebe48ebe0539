package shardlist

import (
	"net/netip"
	"reflect"
	"strings"
	"testing"

	"valkey/internal/golden"
)

var (
	sampleID    = strings.Repeat("a", idBytes)
	sampleShard = Shard{
		Identity: Identity{ID: "s" + sampleID[1:], Sole: true},
		Servers:  []Server{{NodeID: sampleID, Address: "db.example:6379"}},
	}
	sampleOrder = Order{
		Identity: sampleShard.Identity, Taken: sampleID,
		Nodes: []Node{{ID: sampleID, Client: netip.MustParseAddrPort("[fd00::1]:6379"), BusPort: 16379}},
	}
)

func TestTextsStayTheSame(t *testing.T) {
	golden.Check(t, "shardlist/shard", 1, []byte(sampleShard.String()))
	golden.Check(t, "shardlist/order", 1, []byte(sampleOrder.String()))
	if got, err := ParseShard(sampleShard.String()); !got.Equal(sampleShard) {
		t.Errorf("the shard is read as %v, %v", got, err)
	}
	if got, err := ParseOrder(sampleOrder.String()); !reflect.DeepEqual(got, sampleOrder) {
		t.Errorf("the order is read as %v, %v", got, err)
	}
}

func TestMalformedOrders(t *testing.T) {
	for _, tail := range []string{"x", " ", " taken=a", " a@10.0.0.1:1@2", " " + sampleID + "@host:1@2",
		" " + sampleID + "@10.0.0.1:1@65536", strings.Repeat(" "+sampleID+"@10.0.0.1:1@2", nodesMax)} {
		if _, err := ParseOrder(orderPrefix + sampleShard.ID + tail); err == nil {
			t.Errorf("%.80q is accepted", tail)
		}
	}
}

func FuzzLists(f *testing.F) {
	f.Add(sampleShard.String())
	f.Add(sampleOrder.String())
	f.Fuzz(func(t *testing.T, text string) {
		if s, err := ParseShard(text); err == nil && s.String() != text {
			t.Errorf("the shard is written as %q", s)
		}
		if o, err := ParseOrder(text); err == nil {
			if again, err := ParseOrder(o.String()); !reflect.DeepEqual(again, o) {
				t.Errorf("the order is read again as %v, %v", again, err)
			}
		}
	})
}
